import type { ChangeReader } from '@env-cli/keyspace';
import { decodeUtf8 } from '@env-cli/support';

/** The reason of a change by which a fill replaces an environment. Stored changes contain it, so it must stay as it is. */
export const refillReason = 'copied again from another region';

/**
 * Whether a copied change can stand for writes that this region has not seen, because it comes from a fill or ends a copy. A writer
 * that imitates these signs only hides more values.
 */
export function followsGap({ kind, head, before, reason, propertiesAfter }: ChangeReader): boolean {
  if (propertiesAfter.get('origin') === null) return false;
  if (kind === 'deleted') return head.modifiedBy.startsWith('region ');
  // The fills of 0.4.0 have no reason. The version alone can also fit by chance, after a new creation or a forced move.
  return head.version !== (kind === 'updated' ? before!.version + 1 : 1) || decodeUtf8(reason) === refillReason;
}
