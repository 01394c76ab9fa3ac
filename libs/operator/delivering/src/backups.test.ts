import { expect, test } from '@jest/globals';

import { planBackup } from './backups.ts';

const backups = [
  { slot: 1, hash: 'new', atMs: 200 },
  { slot: 2, hash: 'old', atMs: 100 },
];

test.each([
  ['unchanged content needs no backup at any time', 2, 'new', 9_000, { kind: 'current', slot: 1 }],
  ['changed content waits for the interval', 2, 'next', 249, { kind: 'wait', untilMs: 250 }],
  ['a backup replaces the oldest one', 2, 'next', 250, { kind: 'write', slot: 2 }],
  ['a backup prefers a free slot', 3, 'next', 250, { kind: 'write', slot: 3 }],
  ['content that returns becomes the newest backup', 3, 'old', 250, { kind: 'write', slot: 3 }],
  ['slots above a lowered count are not used', 1, 'next', 250, { kind: 'write', slot: 1 }],
])('%s', (_rule, keepCount, hash, nowMs, plan) => {
  expect(planBackup({ intervalMs: 50, keepCount }, backups, hash, nowMs)).toEqual(plan);
});
