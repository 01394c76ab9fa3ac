import { ChangeReader } from './change-row.ts';
import type { Revision } from './revision.ts';
import { changeKey, changePosition } from './row-keys.ts';
import type { StateProgress } from './state-progress.ts';
import type { ReadTables } from './tables.ts';

/**
 * Returns the revision of the newest change at or before a time, in milliseconds since 1970. Returns the floor if the history has no
 * such change. The result is always readable: it is never in the gap of a restore.
 *
 * Reads O(log n) rows, because the times of changes never decrease.
 */
export function revisionAtTime(
  tables: ReadTables,
  progress: Pick<StateProgress, 'floor' | 'revision'>,
  timeMs: number,
): Revision {
  let low = progress.floor;
  let high: number = progress.revision;
  while (low < high) {
    const middle = low + Math.ceil((high - low) / 2);
    // A revision in a gap has no row, so read the next one that exists.
    const [row] = tables.range('changes', { from: changeKey(middle, 0), limit: 1 });
    const change = row === undefined ? null : new ChangeReader(changePosition(row.key), row.value);
    if (change !== null && change.head.modifyTimeMs <= timeMs) low = change.revision;
    else high = middle - 1;
  }
  return low;
}
