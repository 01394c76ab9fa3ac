import type { PlanItem } from './plan.ts';

/** The numbers of keys that the delete brake compares. */
export interface DeletionCounts {
  /** Keys with this mirror's stamp in the whole target. */
  readonly ownedKeys: number;
  /** Keys that other pending withdrawals will delete. */
  readonly pendingKeys: number;
  /** Keys that this mirror deleted within the last {@link brakeWindowMs}. */
  readonly recentlyDeletedKeys: number;
  /** `deleteShareMaxPercent` of the mirror. 100 disables the brake, 0 forbids all deletions. */
  readonly shareMaxPercent: number;
}

/**
 * The period in which deletions are added up: 1 hour. A mistake in a selector causes many small deliveries, not one large one.
 */
export const brakeWindowMs = 3_600_000;

/**
 * Keys that may be deleted within the period regardless of their share. Otherwise the last key of a target could never be
 * deleted.
 */
const freeKeys = 1;

/** Whether the brake can stop the step of an item. */
function isBrakable({ step }: PlanItem): boolean {
  return step?.kind === 'delete' && !step.isUrgent;
}

/** The number of deletions in a plan that the brake can stop. */
export function deletesOf(items: readonly PlanItem[]): number {
  return items.filter(isBrakable).length;
}

/**
 * Removes the deletions from a plan if they and the other recent and pending deletions exceed the limit of the mirror. Writes
 * remain in the plan. `advice` is a further sentence for the reason.
 */
export function applyDeleteBrake(
  items: readonly PlanItem[],
  counts: DeletionCounts,
  advice: string | null = null,
): readonly PlanItem[] {
  const reason = brakeReason(deletesOf(items), counts);
  if (reason === null) return items;
  const hold = {
    state: 'BLOCKED_BY_POLICY',
    reason: advice === null ? reason : `${reason}. ${advice}`,
    refusals: [],
    skipped: false,
  } as const;
  return items.map((item) => (isBrakable(item) ? { ...item, step: null, hold } : item));
}

/** Null if the brake allows the deletions. */
export function brakeReason(deletingKeys: number, counts: DeletionCounts): string | null {
  const { ownedKeys, pendingKeys, recentlyDeletedKeys, shareMaxPercent } = counts;
  if (deletingKeys === 0 || shareMaxPercent >= 100) return null;
  const removedKeys = deletingKeys + pendingKeys + recentlyDeletedKeys;
  const all = Math.max(ownedKeys + recentlyDeletedKeys, removedKeys);
  if (shareMaxPercent > 0 && (removedKeys <= freeKeys || removedKeys * 100 <= all * shareMaxPercent)) return null;
  return (
    `the delete brake stopped this deletion: within an hour, ${removedKeys} of ${all} keys of the mirror would be deleted, and the limit is ` +
    `${shareMaxPercent} %. To allow the deletions, raise the delete brake of the mirror`
  );
}
