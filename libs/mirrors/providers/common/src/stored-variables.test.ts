import { decodeUtf8, encodeUtf8 } from '@env-cli/support';
import { expect, test } from '@jest/globals';

import { type BrowsableTarget, storedValueOf } from './stored-variables.ts';

const target = { layout: 'blob' } as BrowsableTarget;

test.each([
  ['{"username":"shop","port":5432}', { username: 'shop', port: '5432' }],
  ['{"id":12345678901234567890,"ratio":1.50,"big":1e3}', { id: '12345678901234567890', ratio: '1.50', big: '1e3' }],
  ['\uFEFF{"ssl":true,"debug":false}', { ssl: 'true', debug: 'false' }],
])('the numbers and booleans of %s become strings as they are written', (text, expected) => {
  const { variables } = storedValueOf(target, 'db', encodeUtf8(text));
  expect(Object.fromEntries(variables!.map(({ name, value }) => [name, decodeUtf8(value)]))).toEqual(expected);
});

test.each([
  ['a nested object', encodeUtf8('{"db":{"password":"s3cret"}}'), 'has an object in the field db'],
  ['a list', encodeUtf8('{"hosts":["s3cret"]}'), 'has a list in the field hosts'],
  ['null', encodeUtf8('{"port":null}'), 'has null in the field port'],
  ['a field with any text as its name', encodeUtf8('{"s3cret\\n":null}'), 'has null in a field'],
  ['plain text', encodeUtf8('s3cret'), 'is not a JSON object'],
  ['a number', encodeUtf8('5432'), 'is not a JSON object'],
  ['very deep JSON', encodeUtf8(`${'['.repeat(100_000)}${']'.repeat(100_000)}`), 'is not a JSON object'],
  ['binary data', Uint8Array.of(0xff, 0xfe), 'contains binary data'],
])('an object with %s has no variables, and the reason contains no value', (_what, bytes, problem) => {
  const stored = storedValueOf(target, 'db', bytes);
  expect(stored).toEqual({ variables: null, problem: expect.stringContaining(problem) });
  expect(stored.problem).not.toContain('s3cret');
});
