import { resolve } from 'node:path';

import { expect, test } from '@jest/globals';

import { parseRotationFile } from './rotation-file.ts';

const file = `environment: payments/db
state: payments/db-rotation
every: 30d
users: [a, b]
postgres:
  host: db.internal
  database: payments
  owner: payments
  user: rotator
  passwordFile: db-password
`;

test('a rotation file checks certificates and drains for an hour by default, and its paths are relative to it', () => {
  expect(parseRotationFile('conf/r.yaml', file.replaceAll('\n', '\r\n'))).toMatchObject({
    drainMs: 3_600_000,
    variables: { user: 'DB_USER', password: 'DB_PASSWORD' },
    target: { port: 5432, tls: true, caFile: null, passwordFile: { path: resolve('conf/db-password') } },
  });
});

test.each([
  ['every:', 'evry:', 'line 3: unknown field. A similar field is every'],
  ['passwordFile: db-password', 'password: hush', 'line 10: unknown field in postgres'],
  ['30d', '30', 'line 3: every must be a duration'],
  ['30d', '0s', 'line 3: every must be a duration'],
  ['db-rotation', 'db', 'line 2: state must be an environment of its own'],
  ['[a, b]', '[a]', 'line 4: users must have two names'],
  ['[a, b]', '[a, a]', 'line 4: users[1] repeats'],
  ['[a, b]', `[a, 'b"hush']`, 'line 4: users[1] must be up to 63'],
  ['[a, b]', '[a, b', 'line '],
  ['[a, b]', '[a, payments]', 'line 8: postgres.owner must not be one of the users'],
  ['[a, b]', '[a, rotator]', 'line 9: postgres.user is the role of the rotator'],
  ['db.internal', 'postgres://a:hush@db', 'line 6: postgres.host must be a host name'],
  ['db.internal', 'db:5432', 'line 6: postgres.host must be a host name'],
  [/$/, '  port: 70000', 'line 11: postgres.port must be a number'],
  [/$/, '  tls: false\n  caFile: ca.pem', 'line 12: postgres.caFile has no effect'],
  [/$/, 'variables: { user: DB_PASSWORD }', 'line 11: variables must name two different'],
  [/$/, 'command: [x]', 'line 1: the document needs either'],
  [/$/, '---\nevery: 1d', 'line 12: the document is the second one'],
  [/postgres:.*/s, 'command: [x]', 'line 5: command needs the field consumers'],
  [/.*/s, '', 'line 1: the document must be a mapping'],
])('a rotation file with %s as %j is refused with its line, and is not quoted', (part, wrong, message) => {
  const parse = (): unknown => parseRotationFile('r.yaml', file.replace(part, wrong));
  expect(parse).toThrow(`r.yaml, ${message}`);
  expect(parse).not.toThrow('hush');
});
