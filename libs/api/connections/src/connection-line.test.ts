import { readFileSync } from 'node:fs';

import { expect, test } from '@jest/globals';

import { type Connection, formatConnection, InvalidConnection, parseConnection } from './connection-line.ts';

const { valid, invalid } = JSON.parse(readFileSync('sdk/connection-vectors.json', 'utf8')) as {
  valid: { title: string; line: string; connection: Connection }[];
  invalid: { title: string; line: string; message: string }[];
};

test.each(valid)('a connection is read and written: $title', ({ line, connection }) => {
  expect(parseConnection(line, 'it')).toEqual(connection);
  const written = formatConnection(connection);
  expect(written).toMatch(/^[\w.-]{1,1999}$/);
  expect(parseConnection(written, 'it')).toEqual(connection);
});

test.each(invalid)('a connection is refused with its cause: $title', ({ line, message }) => {
  expect(() => parseConnection(line, 'it')).toThrow(message);
});

test('a connection is refused after a cut or a change at any position', () => {
  const { line } = valid[0]!;
  for (let at = 0; at < line.length; at++)
    for (const rest of ['', (line[at] === 'A' ? 'B' : 'A') + line.slice(at + 1)])
      expect(() => parseConnection(line.slice(0, at) + rest, 'it')).toThrow(InvalidConnection);
});

test('a private key in the file of the CA stays out of a connection', () => {
  const { connection } = valid[0]!;
  const ca = `-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n${connection.ca.replaceAll('\n', '\r\n')}`;
  expect(formatConnection({ ...connection, ca })).toBe(formatConnection(connection));
});
