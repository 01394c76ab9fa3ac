import { decodeMirror, encodeMirror, withPhases } from './mirror-row.ts';
import { namespaceOfKey } from './mirror-rows.ts';

/**
 * Adapts a row of `mirrors` to a restored cluster. The target can hold revisions that are newer than the backup, so all selected
 * environments and all dead letters become pending.
 */
export function mirrorRowAfterRestore(key: Uint8Array, value: Uint8Array): Uint8Array {
  const mirror = decodeMirror(namespaceOfKey(key), value);
  return mirror.deleting ? value : encodeMirror(withPhases(mirror, ['redeliver', 'retry']));
}
