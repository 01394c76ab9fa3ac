import { expect, test } from '@jest/globals';

import { failureOf } from './machine.ts';

test.each([
  ['a refused key', 255, 'root@one: Permission denied (publickey).', 'one refuses the login', true],
  ['sudo with a password', 1, 'sudo: a password is required', 'sudo fails for bob on one', true],
  ['a missing Node.js', 127, 'sh: 1: exec: node: not found', 'the job cannot run on one', true],
  ['another host key', 255, 'Host key verification failed.', 'does not trust the key of one', false],
  ['a timeout', 255, 'ssh: connect to host one port 22: Connection timed out', 'cannot reach one', false],
])('the error of a session names %s, and whether the machine is known to be alive', (_what, code, messages, text, isAlive) => {
  expect(failureOf(code, messages, 'one', 'bob')).toMatchObject({ message: expect.stringContaining(text), isAlive, exitCode: 5 });
});
