import type { NamedBackup } from './backup-name.ts';

/** Retention of the backups in a store. */
export interface Retention {
  /** Maximum number of regular backups; 0: no limit. */
  readonly keepCount: number;
  /** Maximum age in milliseconds; 0: no limit. */
  readonly keepMs: number;
  /** Interval between two regular backups in milliseconds. */
  readonly intervalMs: number;
}

/** The resolution of the time in a name. */
const nameResolutionMs = 1_000;

/**
 * Returns the backups to delete. Both lists begin with the newest backup, which is always kept.
 *
 * A backup is regular if it is at least one interval newer than the regular one before it. The others were requested, or follow a
 * restore or a new master key. They displace only each other, so that repeated requests cannot delete the last good backup.
 */
export function expiredBackups(
  backups: readonly NamedBackup[],
  { keepCount, keepMs, intervalMs }: Retention,
  nowMs: number,
): NamedBackup[] {
  const regular: NamedBackup[] = [];
  for (const backup of backups.toReversed())
    if (backup.takenAtMs - (regular.at(-1)?.takenAtMs ?? -Infinity) > intervalMs - nameResolutionMs) regular.push(backup);
  const regularPlaces = new Map(regular.toReversed().map((backup, place) => [backup, place]));
  const isNewestRegular = regular.at(-1) === backups[0];
  // After an outage or a jump of the clock, the first new backup must not expire all others.
  const agedUntilMs = Math.min(nowMs, (regular.at(-2)?.takenAtMs ?? Infinity) + 2 * intervalMs);
  return backups.filter((backup, place) => {
    if (place === 0 || (regularPlaces.has(backup) && !isNewestRegular)) return false;
    const isTooOld = keepMs > 0 && agedUntilMs - backup.takenAtMs > keepMs;
    return isTooOld || (keepCount > 0 && (regularPlaces.get(backup) ?? place) >= keepCount);
  });
}
