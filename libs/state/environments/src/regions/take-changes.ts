import type { NetChange } from '@env-cli/keyspace';
import {
  type Copy,
  type Federation,
  isInRange,
  isSameMark,
  isStartOf,
  mayHold,
  type Moment,
  ownRegion,
  type Placed,
  placedById,
  selects,
  settle,
  withPlaced,
  withRepair,
} from '@env-cli/regions';

import type { TakeChangesBody } from './region-bodies.ts';
import { commitTaken, draftOf, editDraft, netOf, originOfRow, type TakeContext } from './taken-environment.ts';
import { takeStates } from './taken-states.ts';

/** Applies a batch together with the progress of its holdings. Returns null, and changes nothing, if the batch is outdated. */
export function takeChanges(context: TakeContext, body: TakeChangesBody): Federation | null {
  const { federation } = context;
  const targets = new Map<number, Placed>();
  for (const { id, token } of body.placements) {
    const placed = placedById(federation, id);
    if (placed === null || !('token' in placed.holding) || placed.holding.token !== token) return null;
    if (!accepts(federation, placed, body)) return null;
    targets.set(id, placed);
  }
  // Another region can change only the names of the placements that this one follows.
  if (!body.changes.every(({ placement, name }) => targets.has(placement) && selects(targets.get(placement)!.placement, name)))
    return null;
  if ('position' in body.reaches) return takeRevisions(context, body, body.reaches.position);
  return takeRange(context, targets.get(body.placements[0]!.id)!, body, body.reaches.name);
}

function accepts(federation: Federation, { placement, holding }: Placed, { reaches, changes }: TakeChangesBody): boolean {
  if (federation.restoredRevision !== null) return false;
  if (holding.kind !== 'copy') return 'name' in reaches && changes.every(({ kind }) => kind === 'deleted');
  // The source has checked the residency too, but can have older settings.
  return mayHold(placement.settings, ownRegion(federation)) && ('position' in reaches || holding.fill !== null);
}

/** One revision of the source becomes one revision of this region, so that watchers see a write as a whole. */
function takeRevisions(context: TakeContext, { placements, token, changes }: TakeChangesBody, position: number): Federation {
  const { transaction, federation } = context;
  const copies = new Map(placements.map(({ id }): [number, Copy] => [id, { ...(federation.holdings.get(id) as Copy), token }]));
  let needsVersion = false;
  for (let at = 0; at < changes.length;) {
    const { revision } = changes[at]!.origin;
    const changed = new Map<string, NetChange>();
    transaction.beginWrite();
    for (; changes[at]?.origin.revision === revision; at++) {
      const change = changes[at]!;
      const { placement } = placedById(federation, change.placement)!;
      const known = copies.get(placement.id)!;
      if (revision <= known.position) continue;
      const copy = { ...known, changed: Math.max(known.changed, revision) };
      copies.set(placement.id, copy);
      // The fill takes this name later, with this change.
      if (copy.fill !== null && isInRange(copy.fill.range, change.name)) continue;
      const draft = draftOf(context, placement, change);
      const present = originOfRow(federation, placement, draft.row);
      // An earlier attempt has taken this part of the revision.
      if (isSameMark(present, change.origin)) continue;
      if (isSameMark(draft.exists ? present : null, change.replaces)) {
        editDraft(draft, change);
        const net = netOf(draft, change.origin);
        if (net !== null) changed.set(`${net.namespace} ${net.name}`, net);
      } else {
        copies.set(
          placement.id,
          withRepair(copy, { after: change.name.slice(0, -1), upTo: change.name }, federation.version + 1),
        );
        needsVersion = true;
      }
    }
    if (changed.size > 0) commitTaken(context, [...changed.values()]);
  }
  const holdings = new Map(federation.holdings);
  for (const [id, copy] of copies) {
    // A relay has only the states of the position at which the fill began.
    const after = {
      ...copy,
      position: Math.max(copy.position, position),
      fill: copy.fill && { ...copy.fill, relay: null },
      problem: null,
    };
    holdings.set(id, after);
    needsVersion ||= copy.problem !== null || isStartOf(after, placedById(federation, id)!.placement.tenure);
  }
  return needsVersion ? settle({ ...federation, holdings }, momentOf(context)) : { ...federation, holdings };
}

function takeRange(
  context: TakeContext,
  { placement, holding }: Placed,
  { token, changes }: TakeChangesBody,
  upTo: string | null,
): Federation {
  const { federation } = context;
  const copy = holding.kind === 'copy' ? holding : null;
  takeStates(context, placement, copy, changes);
  const now = momentOf(context);
  if (upTo === null) {
    const ended: Placed =
      copy === null
        ? { placement: { ...placement, held: { ...placement.held!, until: now } }, holding: { kind: 'remote' } }
        : { placement, holding: { ...copy, token, fill: null, problem: null } };
    return settle(withPlaced(federation, ended), now);
  }
  const holdings = new Map(federation.holdings);
  if (copy?.fill) {
    const takenCount = copy.fill.takenCount + changes.filter(({ kind }) => kind !== 'deleted').length;
    const fill = { ...copy.fill, range: { ...copy.fill.range, after: upTo }, takenCount };
    holdings.set(placement.id, { ...copy, token, fill, problem: null });
  } else holdings.set(placement.id, { kind: 'dropping', token, after: upTo });
  return { ...federation, holdings };
}

function momentOf({ transaction: { progress } }: TakeContext): Moment {
  return { revision: progress.revision, timeMs: progress.peopleTimeMs };
}
