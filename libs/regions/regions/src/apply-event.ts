import { learn } from './directory.ts';
import type { FederationEvent } from './event.ts';
import { allPlaced, type Federation, otherRegions, overlapping, type Placed, placedById, standingOf } from './federation.ts';
import { isInEffect } from './holding.ts';
import { regionLimits } from './limits.ts';
import { extendLineage } from './mark.ts';
import { placementAfter } from './placement-events.ts';
import { withoutEndedReservations, withoutReservations, withReservation } from './reservations.ts';
import { copyOfHome, type Moment, settle } from './settle.ts';
import { writerOf } from './shared/sharing.ts';
import { withSlots } from './spread/slots.ts';

type EventOf<Kind> = Extract<FederationEvent, { kind: Kind }>;

/**
 * Returns the federation after an event: the same object if nothing changes, and null if the event does not fit the state. The
 * proposer has then read an outdated state. `isCorrected` selects the rules of feature level 5.
 */
export function applyEvent(
  federation: Federation | null,
  event: FederationEvent,
  now: Moment,
  isCorrected = false,
): Federation | null {
  const after = event.kind === 'join' ? joined(federation, event) : federation && changed(federation, event, now, isCorrected);
  return after === null || after === federation ? after : settle(withoutEndedReservations(after), now);
}

/** The federation of a cluster that was restored from a backup with this last revision. */
export function afterRestore(federation: Federation, revision: number): Federation {
  // A removed region has nothing to rejoin, and must stay able to join another federation.
  if (standingOf(federation) === 'removed') return federation;
  return { ...federation, version: federation.version + 1, restoredRevision: federation.restoredRevision ?? revision };
}

/** Whether a cluster can join a federation: no placement decides about its names, and it belongs to no other regions. */
export function canJoin(federation: Federation | null): boolean {
  if (federation === null) return true;
  const isAlone = standingOf(federation) === 'removed' || otherRegions(federation).length === 0;
  return isAlone && ![...federation.holdings.values()].some(isInEffect);
}

/** Replaces a placement and its holding. */
export function withPlaced(federation: Federation, { placement, holding }: Placed): Federation {
  const placements = federation.placements.map((known) => (known.id === placement.id ? placement : known));
  return { ...federation, placements, holdings: new Map(federation.holdings).set(placement.id, holding) };
}

function changed(
  federation: Federation,
  event: Exclude<FederationEvent, { kind: 'join' }>,
  now: Moment,
  isCorrected: boolean,
): Federation | null {
  if (event.kind === 'learn') return learn(federation, event.directory, event.sender);
  if (event.kind === 'rejoin') return rejoined(federation, event);
  if (standingOf(federation) !== 'active') return null;
  if (event.kind === 'steps') return stepped(federation, event, now);
  if (event.kind === 'reserve') return reserved(federation, event, now);
  if (event.kind === 'accept-reservation') return withReservation(federation, event);
  if (event.kind === 'end-reservation') return withoutReservations(federation, ({ id }) => id === event.id);
  const placed = placedById(federation, event.id);
  if (placed === null) return null;
  if (event.kind === 'abandon') {
    const placements = federation.placements.filter(({ id }) => id !== event.id);
    return placed.holding.kind === 'reserved' ? { ...federation, placements } : null;
  }
  const after = placementAfter(federation, placed, event, now, isCorrected);
  if (after === null) return null;
  const next = { ...placed, ...after };
  return withPlaced(event.kind === 'confirm' ? withSlots(federation, next) : federation, next);
}

function stepped(federation: Federation, { steps }: EventOf<'steps'>, now: Moment): Federation | null {
  const placements = new Map(federation.placements.map((placement) => [placement.id, placement]));
  const holdings = new Map(federation.holdings);
  for (const step of steps) {
    const placed = placedById(federation, step.id);
    const after = placed && placementAfter(federation, placed, step, now);
    if (after === null) return null;
    if (after.placement !== undefined) placements.set(step.id, after.placement);
    if (after.holding !== undefined) holdings.set(step.id, after.holding);
  }
  return { ...federation, placements: [...placements.values()], holdings };
}

function joined(before: Federation | null, { federation: id, region, directory }: EventOf<'join'>): Federation | null {
  if (!canJoin(before)) return null;
  const { name, number } = region;
  const own = { version: before?.version ?? 0, id, name, number, formerNumbers: [], restoredRevision: null };
  return learn({ ...own, regions: [region], placements: [], holdings: new Map() }, directory, region);
}

/** The placements of which the region was the home have none afterwards, until a forced move. */
function rejoined(federation: Federation, { region, refills }: EventOf<'rejoin'>): Federation | null {
  if (federation.restoredRevision === null || region.name !== federation.name) return null;
  const last = { region: federation.number, revision: federation.restoredRevision };
  const kept = allPlaced(federation).flatMap(({ placement, holding }): Placed[] => {
    if (holding.kind === 'home') return [{ placement, holding: copyOfHome(holding, last, federation.version + 1) }];
    if (holding.kind === 'shared') {
      const phase = holding.phase === 'open' && refills.includes(placement.id) ? 'filling' : holding.phase;
      return [{ placement, holding: { ...holding, writer: writerOf(region), phase } }];
    }
    if (holding.kind !== 'reserved') return [{ placement, holding }];
    // Other regions can have reported that the reservation was confirmed after the backup.
    const { start, previous } = placement.tenure;
    return start === null && previous === null ? [] : [{ placement, holding: { kind: 'blocked', by: 'placement' } }];
  });
  return {
    ...federation,
    number: region.number,
    formerNumbers: extendLineage(federation.formerNumbers, last),
    restoredRevision: null,
    regions: federation.regions.map((known) => (known.name === region.name ? region : known)),
    placements: kept.map(({ placement }) => placement),
    holdings: new Map(kept.map(({ placement, holding }) => [placement.id, holding])),
  };
}

function reserved(federation: Federation, event: EventOf<'reserve'>, now: Moment): Federation | null {
  const { id, namespace, prefix, settings, epoch } = event;
  const { placements, holdings, number: home, name: homeName, formerNumbers: lineage } = federation;
  const slot = settings.spread && { head: id, index: null, count: settings.spread.table.length };
  const isFull = placements.length + (slot?.count ?? 0) >= regionLimits.knownPlacementsMax;
  if (isFull || prefix === '' || holdings.has(id) || overlapping(federation, event) !== null) return null;
  const tenure = { epoch, home, homeName, start: null, lineage, previous: null };
  return {
    ...federation,
    placements: [...placements, { id, namespace, prefix, ...(slot && { slot }), settings, tenure, movedVersion: 0, held: null }],
    holdings: new Map(holdings).set(id, { kind: 'reserved', timeMs: now.timeMs }),
  };
}
