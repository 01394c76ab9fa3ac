import { expect, test } from '@jest/globals';

import { mirrors } from './data.ts';
import type { Facts, MirrorFacts } from './facts.ts';
import { lostChangesIn } from './kept-objects.ts';
import { mirrorErrorsIn } from './mirror-errors.ts';

const idle = { name: 'ci', namespace: 'default', missingRight: '', paused: false, pendingCount: 0, failedCount: 0 };
const expired = 'the token has expired';
const failed = { environment: 'shop/ci', error: expired, attempts: 1, pendingRevision: 2, nextAttemptTime: null };

function findingsOf(fields: Partial<MirrorFacts>, deliveries: Parameters<typeof mirrorErrorsIn>[1], scanError = '') {
  const mirror = { ...idle, ...fields };
  const items = [{ ...mirror, ...mirrorErrorsIn(mirror, deliveries, scanError) }];
  return [...mirrors({ namespace: 'default', readsAll: { value: true }, members: {}, mirrors: { items } } as unknown as Facts)];
}

test.each([
  ['mirror-scan-failed', {}, [], `The last scan of ci failed: ${expired}`],
  ['mirror-failed', { failedCount: 1 }, [failed], `ci could not deliver 1 environment. shop/ci: ${expired}`],
  [
    'mirror-retrying',
    { pendingCount: 1 },
    [{ ...failed, nextAttemptTime: {} }],
    `ci repeats a delivery after 1 failed attempt: ${expired}`,
  ],
  [
    'mirror-deletion-stuck',
    { failedCount: 1, deletionNote: 'A note.' },
    [failed],
    `A note. The deletion is stuck: shop/ci: ${expired}`,
  ],
])('the finding %s names a cause that scans also have, and is the only one', (id, fields, deliveries, message) => {
  expect(findingsOf(fields, deliveries, expired)).toMatchObject([{ id, message }]);
});

test('the advice for a hidden value after a restore has no pull', () => {
  const changes = lostChangesIn({
    environment: 'shop/ci',
    kept: 'hidden',
    variables: [{ name: 'KEY', error: '', kept: 'hidden' }],
  });
  const findings = findingsOf({ failedCount: 1, lostChanges: [changes!] }, []);
  expect(findings).toMatchObject([
    { id: 'mirror-newer-hidden', message: expect.stringMatching(/of KEY in shop\/ci .* Set each variable again/) },
  ]);
  expect(JSON.stringify(findings)).not.toContain('pull');
});
