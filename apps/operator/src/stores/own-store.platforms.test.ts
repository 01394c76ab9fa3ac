import { EnvCliError } from '@env-cli/client';
import { expect, test } from '@jest/globals';

import { attemptProblem } from './own-store.ts';

test('the status of a Store does not tell the administrator to start a new member', () => {
  const message = 'member 4 is not waiting to join. First start the new member with --join and an empty data directory.';
  expect(attemptProblem(new EnvCliError({ reason: 'MEMBER_UNREACHED', message }))).toBe(
    'The leader does not reach the new member yet.',
  );
});

test('the status of a Store shows any other failure of a step', () => {
  expect(attemptProblem(new Error('no response'))).toBe('The last attempt failed: no response');
});
