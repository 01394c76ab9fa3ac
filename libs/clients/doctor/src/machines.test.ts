// oxlint-disable no-restricted-globals -- The dates are fixed.
import { expect, test } from '@jest/globals';

import type { Facts } from './facts.ts';
import { keys } from './machines.ts';

test.each([
  ['a new cluster before its first scan', [10], 0, []],
  ['a secret that has returned without a key', [600], 0, ['secrets-resealing']],
  ['a finished first scan', [600], 1, []],
  ['a rotation that has just begun', [20, 10], 1, ['secrets-resealing']],
  ['a secret that has returned with a retired key', [900, 600], 1, ['secrets-resealing']],
  ['a finished rotation', [900, 600], 2, []],
])('the check of the keys reports whether secrets need another key for %s', (_what, agesSeconds, resealedDataKeyId, ids) => {
  const now = new Date('2027-03-15T23:00Z');
  const dataKeys = agesSeconds.map((seconds) => ({ createdTime: new Date(now.getTime() - seconds * 1_000) }));
  const value = { masterKey: 'a', masterKeysHere: ['a'], keyHolders: [], dataKeys, resealedDataKeyId };
  const facts = { now, members: { value: { reports: [] } }, keys: { value } };
  expect([...keys(facts as unknown as Facts)].map(({ id }) => id)).toEqual(ids);
});
