import { getEnvironment } from '@env-cli/environments';
import {
  environmentKeyBytes,
  type EnvironmentReader,
  EnvironmentRow,
  readProgress,
  type ReadTables,
  toRevision,
} from '@env-cli/keyspace';
import { type MirrorRow, readDelivery, selects } from '@env-cli/mirroring';

/** Maximum number of states of an environment that are read, besides the delivered one. */
const recentStatesMax = 32;

/** Whether a client has deleted an environment that the mirror would otherwise select. False if the history no longer shows this. */
export function isDeletedByClient(tables: ReadTables, mirror: MirrorRow, name: string): boolean {
  const tombstone = rowOf(tables, mirror, name)?.tombstone;
  // A region deletes environments under this name when it drops or refills its copy.
  if (tombstone == null || tombstone.deletedBy.startsWith('region ')) return false;
  return selects(mirror, name, stateAt(tables, mirror, name, tombstone.deleteRevision - 1)?.labels() ?? null);
}

/** See `OutboxSource.recentNames`. */
export function recentNamesOf(tables: ReadTables, mirror: MirrorRow, name: string): readonly string[] | null {
  const row = rowOf(tables, mirror, name);
  if (row === null) return null;
  const delivered = readDelivery(tables, mirror.id, name)?.delivered?.revision ?? 0;
  const since = Math.max(delivered, mirror.createRevision, readProgress(tables).floor);
  const names = new Set<string>();
  const collect = (revision: number): EnvironmentReader | null => {
    const state = stateAt(tables, mirror, name, revision);
    for (const cursor = state?.variables(); cursor?.next();) names.add(cursor.name);
    return state;
  };
  let hasState = collect(since) !== null;
  let revision = row.live?.modifyRevision ?? row.tombstone!.deleteRevision - 1;
  for (let count = 0; revision > since && count < recentStatesMax; count++) {
    const state = collect(revision);
    if (state === null) break;
    hasState = true;
    revision = state.modifyRevision - 1;
  }
  return hasState ? [...names] : null;
}

function rowOf(tables: ReadTables, { namespace }: MirrorRow, name: string): EnvironmentRow | null {
  const bytes = tables.get('environments', environmentKeyBytes(namespace, name));
  return bytes === undefined ? null : new EnvironmentRow(namespace, name, bytes);
}

function stateAt(tables: ReadTables, { namespace }: MirrorRow, name: string, revision: number): EnvironmentReader | null {
  const gap = readProgress(tables).gaps.find(({ below, above }) => revision > below && revision < above);
  const result = getEnvironment(tables, { namespace, name, revision: toRevision(gap?.below ?? revision) });
  return result.kind === 'found' ? result.environment : null;
}
