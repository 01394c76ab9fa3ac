import type { NetChange, Revision } from '@env-cli/keyspace';
import {
  byStamp,
  type CrdtEnvironment,
  hasAll,
  hasWrite,
  isSameValue,
  mayHold,
  merge,
  ownRegion,
  partnersOf,
  partsOf,
  type RegisterValues,
  type SharedStep,
  type Sharing,
  unionOf,
  unseenWrites,
  type WriteHead,
} from '@env-cli/regions';
import { encodeUtf8 } from '@env-cli/support';

import type { ChangeGate } from '../../changes/commit-changes.ts';
import type { SharedState } from '../region-bodies.ts';
import { editDraft, netOf } from '../taken-environment.ts';
import type { Loaded, SharedPlacement } from './shared-placement.ts';

/** What the history shows for a change. */
type Cause = Pick<WriteHead, 'origin' | 'principal' | 'reason'>;

/** Merges a batch of another region. Returns null, and changes nothing, if the batch is outdated. */
export function mergeStates(
  shared: SharedPlacement,
  gate: ChangeGate,
  { source, writer, afterToken, token, position, swept, reached }: Extract<SharedStep, { kind: 'merge' }>,
  states: readonly SharedState[],
): Sharing | null {
  const { placement, holding, context } = shared;
  const partners = partnersOf(context.federation, placement);
  const partner = partners.find(({ number }) => number === source);
  const known = shared.progress.sources.find(({ region }) => region === source);
  if (partner === undefined || (known?.token ?? 0) !== afterToken) return null;
  if (!mayHold(placement.settings, ownRegion(context.federation))) return null;
  if (reached !== null && !hasAll(unionOf(shared.progress.has, swept), reached.forgotten)) return null;

  // Revision 0 would stand for the deletion of a copy.
  const origin = {
    region: source,
    revision: reached?.revision || 1,
    regionName: partner.name,
    timeMs: context.transaction.entryStampMs,
  };
  const fallback = { origin, principal: `region ${partner.name}`, reason: 'this region had missed a deletion' };
  const added = [...new Set(states.map(({ sequence }) => sequence))].flatMap((sequence) =>
    mergeTogether(
      shared,
      gate,
      states.filter((state) => state.sequence === sequence),
      fallback,
    ),
  );

  const isOther = ({ region }: { readonly region: number }): boolean =>
    region !== source && partners.some(({ number }) => number === region);
  const { sequence, has, forgotten, sources } = shared.progress;
  const hadBefore = known?.writer === writer ? known.has : [];
  shared.progress = {
    sequence,
    has: unionOf(has, reached?.has ?? []),
    forgotten: unionOf(forgotten, reached?.forgotten ?? []),
    sources: [
      // The sweep of another source can have passed these names. Another token makes it begin again.
      ...sources
        .filter(isOther)
        .map((other) => (added.some((write) => hasWrite(other.swept, write)) ? { ...other, token } : other)),
      { region: source, writer, token, position, swept: reached === null ? swept : [], has: reached?.has ?? hadBefore },
    ],
  };
  if (reached === null) return holding;
  const marks = [...holding.sources, ...reached.merged, { region: source, revision: reached.revision }];
  const merged = partners.map(({ number: region }) => ({
    region,
    revision: Math.max(0, ...marks.filter((mark) => mark.region === region).map(({ revision }) => revision)),
    problem: holding.sources.filter(isOther).find((other) => other.region === region)?.problem ?? null,
  }));
  return { ...holding, phase: reached.isComplete ? 'open' : holding.phase, sources: merged };
}

/** Gives one revision to the environments of one write, so that watchers see it as a whole. Returns the new writes. */
function mergeTogether(shared: SharedPlacement, gate: ChangeGate, states: readonly SharedState[], fallback: Cause): WriteHead[] {
  const added: WriteHead[] = [];
  const changed: Loaded[] = [];
  const nets: NetChange[] = [];
  shared.context.transaction.beginWrite();
  for (const { name, state: other } of states) {
    const before = shared.load(name);
    const state = merge(before.state, other);
    if (state === before.state && (before.row !== null || state.writes.length === 0)) continue;
    const unseen = unseenWrites(before.state, other).toSorted(byStamp);
    const net = changeTo(shared, name, valuesAfter(shared, before, state), unseen.at(-1) ?? fallback);
    if (net !== null) nets.push(net);
    changed.push({ ...before, state });
    for (const write of unseen) added.push(write);
  }
  if (nets.length > 0) gate.commitUnchecked('merge', nets);
  shared.store(changed);
  return added;
}

/** A variable that the merge does not change keeps its stored form, which a rotation of keys can have encrypted. */
function valuesAfter(shared: SharedPlacement, before: Loaded, state: CrdtEnvironment): RegisterValues {
  const earlier = shared.resolve(before.state).values();
  const values = [...shared.resolve(state).values()];
  return new Map(
    values.map(([key, value]) => [key, isSameValue(value, earlier.get(key)) ? (before.values.get(key) ?? value) : value]),
  );
}

/** The change that gives an environment these values. Null if it has them. */
export function changeTo(
  shared: SharedPlacement,
  name: string,
  values: RegisterValues,
  { origin, principal, reason }: Cause,
): NetChange | null {
  const { transaction } = shared.context;
  const { revision, peopleTimeMs: timeMs } = transaction.progress;
  const stamp = { revision: (revision + 1) as Revision, timeMs, principal, reason: encodeUtf8(reason) };
  const draft = transaction.draft(shared.placement.namespace, name, stamp);
  const { variables, ...parts } = partsOf(values);
  editDraft(draft, {
    ...parts,
    kind: values.size === 0 ? 'deleted' : 'whole',
    variables: variables.map((each) => each.variable()),
    removed: [],
  });
  return draft.net() && netOf(draft, origin);
}
