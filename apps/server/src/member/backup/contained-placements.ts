import { readProgress, type ReadTables } from '@env-cli/keyspace';
import { allPlaced, conflictsIn, type Federation, type Placed } from '@env-cli/regions';

/** The placements of which a backup of this state contains data. */
export function containedPlacements(tables: ReadTables, federation: Federation): Placed[] {
  return allPlaced(federation).filter((placed) => isContained(tables, placed));
}

/** A deleted copy stays in the history until that is compacted. The last home of a removed placement has its names as local ones. */
function isContained(tables: ReadTables, { placement, holding }: Placed): boolean {
  const { held } = placement;
  if (held === null) return false;
  if (held.until === null) return holding.kind !== 'ended';
  return held.until.revision > readProgress(tables).sweptRevision || !conflictsIn(tables, placement).next().done;
}
