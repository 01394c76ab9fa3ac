import { getEnvironment, refusalOfHome } from '@env-cli/environments';
import { readClusterIdentity, readProgress, type ReadTables } from '@env-cli/keyspace';
import { type MirrorRow, readDelivery, type RestoreFacts } from '@env-cli/mirroring';
import type { Federation } from '@env-cli/regions';

import { recentNamesOf, unbrokenSince } from './removals.ts';

/** Null unless the target of a mirror can have the only copy of values that a restore has lost. */
export function restoreFactsOf(
  tables: ReadTables,
  federation: Federation | null,
  mirror: MirrorRow,
  name: string,
): RestoreFacts | null {
  const { gaps } = readProgress(tables);
  const last = gaps.at(-1);
  const { id, namespace, definition } = mirror;
  // The stamps of a followed home can have the revisions of any region. Such a region gets lost values back from its copies.
  if (last === undefined || definition.regions === 'follow-home') return null;
  if (federation !== null && refusalOfHome(federation, namespace, name) !== null) return null;
  if ((readDelivery(tables, id, name)?.delivered?.revision ?? 0) > last.below) return null;
  const changed = new Set(recentNamesOf(tables, mirror, name, { first: unbrokenSince(tables, federation, mirror, name) }));
  const found = getEnvironment(tables, { namespace, name, revision: null });
  for (const cursor = found.kind === 'found' ? found.environment.variables() : null; cursor?.next();) {
    if (cursor.changedRevision > last.below) changed.add(cursor.name);
    else changed.delete(cursor.name);
  }
  return { epoch: readClusterIdentity(tables)!.epoch, gaps, changed };
}
