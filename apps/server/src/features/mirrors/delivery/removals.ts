import { followsGap, getEnvironment } from '@env-cli/environments';
import {
  environmentKeyBytes,
  type EnvironmentReader,
  EnvironmentRow,
  readChange,
  readProgress,
  type ReadTables,
  toRevision,
} from '@env-cli/keyspace';
import { followedHome, type MirrorRow, readDelivery, selects, selectsVariable } from '@env-cli/mirroring';
import { type Federation, selects as places } from '@env-cli/regions';

/** Maximum number of states of an environment that are read, besides the delivered one. */
const recentStatesMax = 32;

/** Maximum number of changes of an environment that are searched for a fill. */
const searchedChangesMax = 1_000;

/** Whether a client has deleted an environment that the mirror would otherwise select. False if the history no longer shows this. */
export function isDeletedByClient(tables: ReadTables, mirror: MirrorRow, name: string): boolean {
  const tombstone = rowOf(tables, mirror, name)?.tombstone;
  // A region deletes environments under this name when it drops or refills its copy.
  if (tombstone == null || tombstone.deletedBy.startsWith('region ')) return false;
  return selects(mirror, name, stateAt(tables, mirror, name, tombstone.deleteRevision - 1)?.labels() ?? null);
}

/** Whether another region can have replaced the environment, so that a missing variable is no proof of a removal. */
export function wasEverPlaced(federation: Federation | null, { namespace }: MirrorRow, name: string): boolean {
  return federation?.placements.some((placement) => placement.namespace === namespace && places(placement, name)) ?? false;
}

/**
 * The revision from which the history has all that happened to an environment and its keys. A restore, a fill and the start of a
 * followed home can each hide the write that led to an adoption.
 */
export function unbrokenSince(tables: ReadTables, federation: Federation | null, mirror: MirrorRow, name: string): number {
  const { floor, gaps } = readProgress(tables);
  const since = Math.max(floor, gaps.at(-1)?.below ?? 0, followedHome(mirror, federation)?.tenure.start?.revision ?? 0);
  let position = wasEverPlaced(federation, mirror, name) ? rowOf(tables, mirror, name)?.newestChange : undefined;
  for (let count = 0; position !== undefined && position.revision > since; count++) {
    const change = readChange(tables, position);
    if (change === null || followsGap(change) || count === searchedChangesMax) return position.revision;
    position = change.previous;
  }
  return since;
}

/** See `OutboxSource.recentNames`. Reads only the states at the revisions from `first` to `last`. */
export function recentNamesOf(
  tables: ReadTables,
  mirror: MirrorRow,
  name: string,
  { first = 0, last = Infinity } = {},
): readonly string[] | null {
  const row = rowOf(tables, mirror, name);
  if (row === null) return null;
  const delivered = readDelivery(tables, mirror.id, name)?.delivered?.revision ?? 0;
  const since = Math.max(first, delivered, mirror.createRevision, readProgress(tables).floor);
  if (since > last) return null;
  const names = new Set<string>();
  const collect = (revision: number): EnvironmentReader | null => {
    const state = stateAt(tables, mirror, name, revision);
    for (const cursor = state?.variables(); cursor?.next();)
      if (selectsVariable(mirror.definition, cursor)) names.add(cursor.name);
    return state;
  };
  let hasState = collect(since) !== null;
  let revision = Math.min(last, row.live?.modifyRevision ?? row.tombstone!.deleteRevision - 1);
  for (let count = 0; revision > since && count < recentStatesMax; count++) {
    const state = collect(revision);
    if (state === null) break;
    hasState = true;
    revision = state.modifyRevision - 1;
  }
  return hasState ? [...names] : null;
}

/** The revisions of the states before one, newest first, as far as the history has them. */
export function revisionsBefore(tables: ReadTables, mirror: MirrorRow, name: string, revision: number): readonly number[] {
  const revisions: number[] = [];
  while (revisions.length < recentStatesMax) {
    const state = stateAt(tables, mirror, name, (revisions.at(-1) ?? revision) - 1);
    if (state === null) break;
    revisions.push(state.modifyRevision);
  }
  return revisions;
}

export function rowOf(tables: ReadTables, { namespace }: MirrorRow, name: string): EnvironmentRow | null {
  const bytes = tables.get('environments', environmentKeyBytes(namespace, name));
  return bytes === undefined ? null : new EnvironmentRow(namespace, name, bytes);
}

export function stateAt(tables: ReadTables, { namespace }: MirrorRow, name: string, revision: number): EnvironmentReader | null {
  const gap = readProgress(tables).gaps.find(({ below, above }) => revision > below && revision < above);
  const result = getEnvironment(tables, { namespace, name, revision: toRevision(gap?.below ?? revision) });
  return result.kind === 'found' ? result.environment : null;
}
