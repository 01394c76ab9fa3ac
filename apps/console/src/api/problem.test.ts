import { Code, ConnectError } from '@connectrpc/connect';
import { BadRequestSchema, ErrorInfoSchema } from '@env-cli/wire/messages';
import { expect, test } from '@jest/globals';

import { isTemporary, problemOf } from './problem.ts';

test.each([
  ['REQUEST_INCOMPLETE', true],
  ['REQUEST_TOO_LARGE', false],
  ['OF_A_LATER_VERSION', false],
])('the console repeats a call after the reason %s: %s', (reason, isRepeated) => {
  const error = new ConnectError('refused', Code.DeadlineExceeded, {}, [{ desc: ErrorInfoSchema, value: { reason } }]);
  expect(isTemporary(error)).toBe(isRepeated);
});

function invalidField(field: string, description: string, metadata: Record<string, string>): ConnectError {
  return new ConnectError(`${field}: ${description}`, Code.InvalidArgument, {}, [
    { desc: ErrorInfoSchema, value: { reason: 'INVALID_FIELD', metadata } },
    { desc: BadRequestSchema, value: { fieldViolations: [{ field, description }] } },
  ]);
}

test.each([
  ['has other words', { setting: 'region', short_problem: 'must be a name' }, 'region', 'Must be a name'],
  ['has other words', { setting: 'min' }, 'min', 'Has other words'],
])('a form finds the setting of the refusal "%s" with the metadata %j', (description, metadata, setting, atSetting) => {
  expect(problemOf(invalidField('a.b', description, metadata))).toMatchObject({ field: 'a.b', setting, atSetting });
});
