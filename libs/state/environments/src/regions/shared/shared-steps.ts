import {
  byStamp,
  type Conflict,
  conflictOf,
  existenceKey,
  type Federation,
  hasAll,
  hasWrite,
  type Holding,
  isMerging,
  type LostWrite,
  placedById,
  settle,
  sharedKeys,
  stableWrites,
  storeConflict,
  unionOf,
  withoutTombstones,
} from '@env-cli/regions';
import { unreachable } from '@env-cli/support';

import type { ChangeGate } from '../../changes/commit-changes.ts';
import type { MergeSharedBody } from '../region-bodies.ts';
import { changeTo, mergeStates } from './merge-states.ts';
import { type Loaded, type SharedContext, SharedPlacement } from './shared-placement.ts';

/** Applies the command `merge-shared`. Returns null, and changes nothing, if it is outdated. */
export function applySharedStep(context: SharedContext, gate: ChangeGate, body: MergeSharedBody): Federation | null {
  const { federation, transaction } = context;
  const placed = placedById(federation, body.placement);
  if (placed?.holding.kind !== 'shared' || placed.holding.writer !== body.writer || federation.restoredRevision !== null)
    return null;
  const { placement, holding } = placed;
  const names = 'names' in body.step ? body.step.names : body.states.map(({ name }) => name);
  if (!names.every((name) => name.startsWith(placement.prefix))) return null;

  const shared = new SharedPlacement(context, placement, holding);
  const after = holdingAfter(shared, gate, body);
  if (after === null) return null;
  if (after.kind === 'shared') shared.save();
  else transaction.shared.remove(sharedKeys.progress(placement.id));
  const changed = { ...federation, holdings: new Map(federation.holdings).set(placement.id, after) };
  const isSamePhase = after.kind === 'shared' && after.phase === holding.phase && after.hasOlderNames === holding.hasOlderNames;
  const { revision, peopleTimeMs: timeMs } = transaction.progress;
  return isSamePhase ? changed : settle(changed, { revision, timeMs });
}

function holdingAfter(shared: SharedPlacement, gate: ChangeGate, { step, states }: MergeSharedBody): Holding | null {
  const { holding } = shared;
  if (isMerging(holding) === (step.kind === 'release')) return null;
  switch (step.kind) {
    case 'merge':
      return mergeStates(shared, gate, step, states);
    case 'stop': {
      const revision = holding.sources.find(({ region }) => region === step.source)?.revision ?? 0;
      const others = holding.sources.filter(({ region }) => region !== step.source);
      return { ...holding, sources: [...others, { region: step.source, revision, problem: step.problem }] };
    }
    case 'enlist':
      for (const name of step.names) shared.store([shared.load(name)].filter(isNew));
      return step.isLast ? { ...holding, hasOlderNames: false } : holding;
    case 'forget':
      for (const name of step.names) forget(shared, shared.load(name));
      return holding;
    case 'release':
      for (const name of step.names) release(shared, gate, shared.load(name));
      if (!step.isLast) return holding;
      // Environments without registers can be left. Their deletion lists them as conflicts.
      return holding.phase === 'ending'
        ? { kind: 'ended' }
        : { kind: 'dropping', token: shared.context.federation.version + 1, after: '' };
    default:
      return unreachable(step);
  }
}

function isNew({ row, state }: Loaded): boolean {
  return row === null && state.writes.length > 0;
}

/** Each region does this by itself, so the row keeps its sequence. */
function forget(shared: SharedPlacement, loaded: Loaded): void {
  if (loaded.row === null) return;
  const stable = stableWrites(shared.context.federation, shared.placement, shared.progress);
  const state = withoutTombstones(loaded.row.state, stable);
  if (state.writes.length > 0 || !hasAll(stable, state.seen)) return shared.storeAt(loaded.row.sequence, { ...loaded, state });
  shared.remove(loaded);
  shared.progress = { ...shared.progress, forgotten: unionOf(shared.progress.forgotten, state.seen) };
}

/** The home keeps the environment and its conflicts. Another region deletes it, and keeps as conflicts what the home may lack. */
function release(shared: SharedPlacement, gate: ChangeGate, loaded: Loaded): void {
  const { name, row, state } = loaded;
  if (row === null) return;
  const { context, placement, holding, progress } = shared;
  const { transaction, federation } = context;
  const isLeaving = holding.phase === 'leaving';
  const atHome = (isLeaving && progress.sources.find(({ region }) => region === placement.tenure.home)?.has) || [];
  const place = { namespace: placement.namespace, name };
  const environment = shared.live(name);
  const resolver = shared.resolve(state);
  const revision = environment?.modifyRevision ?? Math.max(1, transaction.progress.revision);
  const keep = (conflict: Omit<Conflict, 'revision'>): void => storeConflict(transaction.conflicts, { ...conflict, revision });

  const lost = resolver.lostWrites().filter(({ write }) => !hasWrite(atHome, write));
  for (const group of new Set(lost.map(groupOf))) {
    const grouped = lost.filter((each) => groupOf(each) === group);
    keep(conflictOf(place, resolver, grouped, loaded.values));
  }
  shared.remove(loaded);
  if (!isLeaving) return;

  const last = state.writes
    .filter((write) => !hasWrite(atHome, write))
    .toSorted(byStamp)
    .at(-1);
  if (last !== undefined) keep({ ...place, origin: last.origin, principal: last.principal, environment });
  const origin = { region: federation.number, revision: 0, regionName: federation.name, timeMs: transaction.entryStampMs };
  transaction.beginWrite();
  const net = changeTo(shared, name, new Map(), {
    origin,
    principal: `region ${federation.name}`,
    reason: 'this region no longer has a copy',
  });
  if (net !== null) gate.commitUnchecked('merge', [net]);
}

/** One conflict for each writer limits the work, because each has the size of the environment. A deletion would hide the values. */
function groupOf({ write, keys }: LostWrite): string {
  return `${write.writer} ${keys.includes(existenceKey)}`;
}
