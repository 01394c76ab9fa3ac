import { describe, expect, test } from '@jest/globals';

import { applyDeleteBrake, deletesOf } from './brake.ts';
import type { PlanItem } from './plan.ts';

const found = { key: 'K', stamps: [], landed: true, valueHash: 'h', version: '' };
const common = { key: 'K', variables: [], found, valueBytes: 0, hold: null };
const deletion: PlanItem = { ...common, action: 'orphan', step: { kind: 'delete', key: 'K', found } };
const writing: PlanItem = { ...common, action: 'unchanged', step: null };

describe('the delete brake limits the share of keys that a mirror deletes', () => {
  const cases = [
    // why                                                            deletes owned pending recent max stopped
    ['half of the keys can be deleted at a limit of 50 %', 5, 10, 0, 0, 50, false],
    ['more than half of the keys cannot be deleted at a limit of 50 %', 6, 10, 0, 0, 50, true],
    ['keys of other pending withdrawals count', 1, 10, 5, 0, 50, true],
    ['keys that were deleted within the last hour count', 1, 5, 0, 5, 50, true],
    ['the last key of a target can be deleted', 1, 1, 0, 0, 50, false],
    ['the last two keys of a target cannot be deleted at once', 2, 2, 0, 0, 50, true],
    ['a limit of 100 % allows all deletions', 10, 10, 90, 90, 100, false],
    ['a limit of 0 % allows no deletion', 1, 1000, 0, 0, 0, true],
    ['an outdated count of the keys does not allow more deletions', 3, 0, 0, 0, 50, true],
  ] as const;
  test.each(cases)(
    'the delete brake: %s',
    (_why, deletes, ownedKeys, pendingKeys, recentlyDeletedKeys, shareMaxPercent, held) => {
      const items = [writing, ...Array.from({ length: deletes }, () => deletion)];
      const braked = applyDeleteBrake(items, { ownedKeys, pendingKeys, recentlyDeletedKeys, shareMaxPercent });
      expect(deletesOf(braked)).toBe(held ? 0 : deletes);
      expect(braked.filter(({ hold }) => hold?.state === 'BLOCKED_BY_POLICY')).toHaveLength(held ? deletes : 0);
    },
  );
});
