// A copy turns the revisions in a write into marks, and the home turns these into its own revisions. Neither refuses a write whose
// revision has no counterpart: only the session at the home knows whether an earlier attempt was executed.

import { getEnvironment } from '@env-cli/environments';
import { readProgress, toRevision } from '@env-cli/keyspace';
import { isSameMark, type Mark } from '@env-cli/regions';
import type { WriteRequest } from '@env-cli/wire';

import { invalid, Refused } from '../errors/refusal.ts';
import { natural } from '../requests/integers.ts';
import { markOf, type MarkSearch, type PlacedState, rowOf } from './mark-search.ts';

/** No condition holds at this revision, and no restore finds it. */
const impossibleRevision = Number.MAX_SAFE_INTEGER;

/** A revision in a request. */
export type NamedRevision = {
  readonly environment: string;
  readonly field: string;
  readonly revision: number;
  /** Changes the request. */
  readonly replace: (revision: bigint) => void;
} & ({ readonly kind: 'environment' | 'restore' } | { readonly kind: 'variable'; readonly variable: string });

/** 0 means the same in all regions, and is left out. */
export function revisionsIn({ conditions, operations }: WriteRequest): NamedRevision[] {
  const named: NamedRevision[] = [];
  for (const [at, { environment, demand }] of conditions.entries()) {
    const inner = demand.case === 'variable' ? demand.value.demand : demand;
    if (inner.case !== 'modifyRevision') continue;
    const field = `conditions[${at}]${demand.case === 'variable' ? '.variable' : ''}.modify_revision`;
    const common = {
      environment,
      field,
      revision: natural(inner.value, field),
      replace: (own: bigint) => void (inner.value = own),
    };
    named.push(
      demand.case === 'variable'
        ? { ...common, kind: 'variable', variable: demand.value.name }
        : { ...common, kind: 'environment' },
    );
  }
  for (const [at, { environment, action }] of operations.entries()) {
    if (action.case !== 'restore') continue;
    const field = `operations[${at}].revision`;
    const revision = natural(action.value.revision, field);
    named.push({ kind: 'restore', environment, field, revision, replace: (own) => void (action.value.revision = own) });
  }
  return named.filter(({ revision }) => revision !== 0);
}

/** At a copy: the state to restore, or the present one if the condition holds in it. Otherwise null. */
export function markFor(state: PlacedState, named: NamedRevision): Mark | null {
  const { environment, revision } = named;
  if (named.kind === 'restore') return markAt(state, environment, revision);
  const live = rowOf(state, environment)?.live ?? null;
  const present = named.kind === 'variable' ? live?.cursorAt(named.variable)?.changedRevision : live?.modifyRevision;
  return live !== null && present === revision ? markOf(state, environment, live) : null;
}

/** At the home: replaces the revisions of the request. */
export function useOwnRevisions(
  state: PlacedState,
  request: WriteRequest,
  marks: readonly (Mark | null)[],
  search: MarkSearch,
): void {
  const all = revisionsIn(request);
  for (const [at, named] of all.entries()) {
    const mark = marks[at] ?? null;
    const own = mark && ownRevisionOf(state, named, mark, () => search.revisionOf(state, named.environment, mark, all.length));
    named.replace(BigInt(own ?? impossibleRevision));
  }
}

/** At a copy: why the home has not found a state to restore. */
export function refusalOfRestore(
  { tables, namespace }: Pick<PlacedState, 'tables' | 'namespace'>,
  request: WriteRequest,
): Refused {
  for (const { kind, environment, revision, field } of revisionsIn(request)) {
    if (kind !== 'restore') continue;
    const past = getEnvironment(tables, { namespace, name: environment, revision: toRevision(revision) });
    if (past.kind !== 'found')
      return new Refused(past.kind === 'refused' ? past.refusal : { code: 'not-found', field, environment });
  }
  return invalid(
    'operations',
    'the history of the home does not contain the state to restore. Read it here, and write its variables',
  );
}

function ownRevisionOf(state: PlacedState, named: NamedRevision, mark: Mark, find: () => number | null): number | null {
  const { environment } = named;
  const live = rowOf(state, environment)?.live ?? null;
  const present = live !== null && isSameMark(markOf(state, environment, live), mark) ? live.modifyRevision : null;
  if (named.kind === 'environment') return present;
  const seen = present ?? find();
  if (seen === null) return null;
  if (named.kind === 'variable') {
    const changed = live?.cursorAt(named.variable)?.changedRevision ?? Infinity;
    return changed <= seen ? changed : null;
  }
  // A state that was written before the compaction can have lasted beyond it.
  const readable = Math.max(seen, readProgress(state.tables).floor);
  return isSameMark(markAt(state, environment, readable), mark) ? readable : null;
}

function markAt(state: PlacedState, name: string, revision: number): Mark | null {
  const past = getEnvironment(state.tables, { namespace: state.namespace, name, revision: toRevision(revision) });
  return past.kind === 'found' ? markOf(state, name, past.environment) : null;
}
