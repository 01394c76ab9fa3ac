import { setImmediate, setTimeout } from 'node:timers/promises';

import { beforeAll, expect, test } from '@jest/globals';

let hasEnded = false;

// Jest starts its timer first, so without the minimum it would end this hook before the second timer fires.
beforeAll(async () => {
  await setTimeout(2);
  await setImmediate();
  hasEnded = true;
});

test('a hook may take longer than its own time limit, so that a busy machine does not fail it', () => {
  expect(hasEnded).toBe(true);
});

test('a test may take longer than its own short time limit', async () => {
  await expect(setTimeout(2, 'ended')).resolves.toBe('ended');
});
