import { expect, test } from '@jest/globals';
import { bucketError } from '@env-cli/provider-common';

import { callStore } from './store-call.ts';

test.each([
  [400, 'RequestTimeout', 2],
  [503, 'SlowDown', 2],
  [403, 'AccessDenied', 1],
])('a call that gets HTTP %i %s has %i attempts', async (status, code, expected) => {
  let attempts = 0;
  const call = () => Promise.reject(bucketError(`attempt ${++attempts}`, status, code));
  await expect(callStore(call, { timeoutMs: 60_000, retryDelaysMs: [0] }, new AbortController().signal)).rejects.toThrow(
    `attempt ${expected}`,
  );
});
