import type { ReadTables } from '@env-cli/keyspace';
import { FederationReader, isInside } from '@env-cli/regions';

import { readHeldKeyring } from '../../../calls/secrets/keyring-proposals.ts';
import { containedPlacements } from '../../../member/backup/contained-placements.ts';

/** Why this state must not go to an object store in these jurisdictions, with the next step. Null if it may. */
export function uploadObstacle(
  tables: ReadTables,
  jurisdictions: readonly string[],
  reader = new FederationReader(),
): string | null {
  const federation = reader.read(tables);
  const store = { name: '', jurisdictions: [...jurisdictions] };
  const excluded =
    federation && containedPlacements(tables, federation).find(({ placement }) => !isInside(placement.settings, store));
  if (excluded) {
    const { prefix, settings } = excluded.placement;
    return `${prefix} must stay in ${settings.stay.join(' or ')}. If the object store is there, state that in backup.jurisdictions`;
  }
  if (readHeldKeyring(tables) !== null) return null;
  return 'the cluster does not encrypt its secrets yet. All members need a master key: see docs/security/encryption.md';
}
