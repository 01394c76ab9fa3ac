import { Code, ConnectError } from '@connectrpc/connect';
import { ErrorInfoSchema } from '@env-cli/wire/messages';
import { expect, test } from '@jest/globals';

import { isTemporary } from './problem.ts';

test.each([
  ['REQUEST_INCOMPLETE', true],
  ['REQUEST_TOO_LARGE', false],
  ['OF_A_LATER_VERSION', false],
])('the console repeats a call after the reason %s: %s', (reason, isRepeated) => {
  const error = new ConnectError('refused', Code.DeadlineExceeded, {}, [{ desc: ErrorInfoSchema, value: { reason } }]);
  expect(isTemporary(error)).toBe(isRepeated);
});
