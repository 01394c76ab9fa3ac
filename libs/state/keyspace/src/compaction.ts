import { ChangeReader } from './change-row.ts';
import type { EnvironmentRows } from './environment-rows.ts';
import type { HashedTables } from './hashed-tables.ts';
import { changeKey, changePosition } from './row-keys.ts';
import type { StateProgress } from './state-progress.ts';
import { sizeOfRow } from './state-size.ts';

/** Number of changes per read. */
const rowsAtOnce = 16;
/** Maximum size of the changes that one entry deletes. A change may have megabytes. */
const sweptBytesMax = 4 * 1024 * 1024;

/**
 * Deletes the next rows at or below the compaction floor: changes, and the tombstones of deletions. Returns the number of deleted
 * rows, at most `rowsMax`.
 *
 * `compact` moves the floor immediately, and reads respect it. This function frees the space later. It runs as part of log
 * entries, so that all members hold the same rows.
 */
export function sweepChanges(tables: HashedTables, rows: EnvironmentRows, progress: StateProgress, rowsMax: number): number {
  if (progress.sweptRevision >= progress.floor) return 0;
  let removed = 0;
  // A change may also delete its tombstone, so it counts as two rows.
  for (let changes = Math.floor(rowsMax / 2), bytes = 0; changes > 0 && bytes < sweptBytesMax;) {
    const limit = Math.min(changes, rowsAtOnce);
    const found = tables.range('changes', { to: changeKey(progress.floor + 1, 0), limit });
    for (const { key, value } of found) {
      tables.remove('changes', key, value);
      progress.stateBytes -= sizeOfRow('changes', key, value);
      bytes += value.length;
      removed += 1 + removeTombstone(rows, new ChangeReader(changePosition(key), value));
    }
    if (found.length < limit) {
      progress.sweptRevision = progress.floor;
      break;
    }
    changes -= limit;
  }
  return removed;
}

/** Deletes the tombstone of a deletion, unless the name exists again or was deleted again. Returns the number of deleted rows. */
function removeTombstone(rows: EnvironmentRows, change: ChangeReader): number {
  if (change.kind !== 'deleted') return 0;
  if (rows.get(change.namespace, change.name)?.tombstone?.deleteRevision !== change.revision) return 0;
  rows.removeTombstone(change.namespace, change.name);
  return 1;
}
