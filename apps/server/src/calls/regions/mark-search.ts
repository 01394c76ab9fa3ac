import {
  type ChangePosition,
  environmentKeyBytes,
  EnvironmentRow,
  readChange,
  readProgress,
  type ReadTables,
} from '@env-cli/keyspace';
import { type Federation, type Mark, originOf, placedAt } from '@env-cli/regions';

/** Changes that one search reads. */
const changesMax = 2_048;
const environmentsMax = 1_024;

/** One namespace in one state. */
export interface PlacedState {
  readonly tables: ReadTables;
  readonly federation: Federation;
  readonly namespace: string;
}

export function rowOf({ tables, namespace }: Pick<PlacedState, 'tables' | 'namespace'>, name: string): EnvironmentRow | null {
  const bytes = tables.get('environments', environmentKeyBytes(namespace, name));
  return bytes === undefined ? null : new EnvironmentRow(namespace, name, bytes);
}

/** The mark of a state of a placed environment. */
export function markOf({ federation, namespace }: PlacedState, name: string, state: Parameters<typeof originOf>[2]): Mark {
  const { region, revision } = originOf(federation, placedAt(federation, namespace, name)!.placement, state);
  return { region, revision };
}

/** The part of a history that was read, from its newest change backwards. */
interface Walk {
  readonly revisions: Map<string, number>;
  oldest: Mark | null;
  next: ChangePosition;
}

/** Finds the revisions at which this region took writes. Searches in one state share their work: a batch ends many waits at once. */
export class MarkSearch {
  readonly #walks = new Map<string, Walk>();
  #revision = 0;

  /** Null if the recent history of the environment has no state with this mark. `searches` is their number in the call. */
  revisionOf(state: PlacedState, name: string, mark: Mark, searches: number): number | null {
    if (mark.region === state.federation.number) return mark.revision;
    const { revision, floor } = readProgress(state.tables);
    if (revision !== this.#revision || this.#walks.size >= environmentsMax) this.#walks.clear();
    this.#revision = revision;
    const walk = this.#walkOf(state, name);
    if (walk === null) return null;
    for (let left = changesMax / searches; left > 0 && walk.next.revision > floor && !walk.revisions.has(keyOf(mark)); left--) {
      if (walk.oldest?.region === mark.region && walk.oldest.revision < mark.revision) break;
      const change = readChange(state.tables, walk.next)!;
      note(walk, state, name, { ...change.head, properties: change.propertiesAfter });
      // The change that made the previous state can be compacted.
      if (change.before !== null) note(walk, state, name, { ...change.before, properties: change.propertiesBefore });
      walk.next = change.previous;
    }
    return walk.revisions.get(keyOf(mark)) ?? null;
  }

  #walkOf(state: PlacedState, name: string): Walk | null {
    const key = `${state.namespace} ${name}`;
    const known = this.#walks.get(key);
    if (known !== undefined) return known;
    const row = rowOf(state, name);
    if (row === null) return null;
    const walk: Walk = { revisions: new Map(), oldest: null, next: row.newestChange };
    if (row.live !== null) note(walk, state, name, row.live);
    this.#walks.set(key, walk);
    return walk;
  }
}

function note(walk: Walk, state: PlacedState, name: string, last: Parameters<typeof markOf>[2]): void {
  walk.oldest = markOf(state, name, last);
  if (!walk.revisions.has(keyOf(walk.oldest))) walk.revisions.set(keyOf(walk.oldest), last.modifyRevision);
}

function keyOf({ region, revision }: Mark): string {
  return `${region} ${revision}`;
}
