import { unreachable } from '@env-cli/support';

import type { FederationEvent } from './event.ts';
import { allPlaced, type Federation, isHome, manages, ownRegion, type Placed, regionNumbered } from './federation.ts';
import { allNames, containedIn, type Copy, isExact, isInEffect, lineageAt, withRepair } from './holding.ts';
import { commonLineage, extendLineage, includesWrite } from './mark.ts';
import { isInside, mayHold, overlaps } from './placement.ts';
import { emptyCopy, firstLineage, heldFrom, type Moment } from './settle.ts';
import { isMerging, newSharing } from './shared/sharing.ts';
import { isSlot } from './spread/slots.ts';

type PlacementEvent = Exclude<
  FederationEvent,
  { kind: 'join' | 'rejoin' | 'learn' | 'reserve' | 'abandon' | 'steps' | `${string}-reservation` }
>;
type EventOf<Kind> = Extract<FederationEvent, { kind: Kind }>;

/** Returns the parts of a placement that an event changes, or null if the event does not fit. */
export function placementAfter(
  federation: Federation,
  placed: Placed,
  event: PlacementEvent,
  now: Moment,
  isCorrected = false,
): Partial<Placed> | null {
  const { placement, holding } = placed;
  const { settings, tenure } = placement;
  const version = federation.version + 1;
  const copy = holding.kind === 'copy' ? holding : null;
  const isOverlapped = (): boolean =>
    allPlaced(federation).some((other) => isInEffect(other.holding) && overlaps(other.placement, placement));
  switch (event.kind) {
    case 'confirm':
      if (holding.kind !== 'reserved' || isOverlapped()) return null;
      return {
        placement: { ...heldFrom(placement, now), tenure: { ...tenure, start: now } },
        holding:
          settings.merge === null
            ? { kind: 'home', epoch: tenure.epoch, lineage: tenure.lineage }
            : { ...newSharing({ ...federation, version }, 'open'), hasOlderNames: true },
      };
    case 'configure':
      return manages(federation, placed) && settings.stamp === event.replaces
        ? { placement: { ...placement, settings: event.settings } }
        : null;
    case 'hand-home':
      return (settings.merge === null ? handedOver : movedShared)(federation, placed, event, now);
    case 'take-home':
      // A fill can have begun after the proposer checked the copy.
      if (isCorrected && copy !== null && !isExact(copy) && !event.acceptsIncomplete) return null;
      return (settings.merge === null ? taken : movedShared)(federation, placed, event, now);
    case 'checked':
      return holding.kind === 'checking'
        ? { holding: event.isFree ? { kind: 'remote' } : { kind: 'blocked', by: 'environments' } }
        : null;
    case 'unblock':
      return holding.kind === 'blocked' ? { holding: { kind: 'blocked', by: 'placement' } } : null;
    case 'adopt':
      // A slot that belongs elsewhere is dropped, which lists the environments too.
      if (holding.kind === 'blocked' && isSlot(placement) && !isOverlapped())
        return { placement: heldFrom(placement, now), holding: emptyCopy(version) };
      if (holding.kind !== 'blocked' || isOverlapped() || !mayHold(settings, ownRegion(federation))) return null;
      if (settings.merge === null) return { holding: { kind: 'remote' } };
      // A merge could bring back deleted variables, for example those of a backup.
      return { placement: heldFrom(placement, now), holding: { kind: 'dropping', token: version, after: '' } };
    case 'fill':
      return copy?.token === event.token ? filling(copy, event, version, isCorrected) : null;
    case 'repair':
      return copy?.fill === null ? { holding: withRepair(copy, event.range, version) } : null;
    case 'counted':
      return copy?.fill ? { holding: { ...copy, fill: { ...copy.fill, totalCount: event.totalCount } } } : null;
    case 'stopped':
      return copy?.token === event.token ? { holding: { ...copy, problem: event.problem } } : null;
    default:
      return unreachable(event);
  }
}

function handedOver(
  federation: Federation,
  { placement, holding }: Placed,
  { to, epoch }: EventOf<'hand-home'>,
  { revision }: Moment,
): Partial<Placed> | null {
  const target = regionNumbered(federation, to);
  if (holding.kind !== 'home' || epoch <= holding.epoch || target === null || !mayHold(placement.settings, target)) return null;
  const tenure = {
    epoch,
    home: to,
    homeName: target.name,
    start: null,
    lineage: extendLineage(holding.lineage, { region: federation.number, revision }),
    previous: { epoch: holding.epoch, home: federation.number, from: revision, to: revision, lineage: holding.lineage },
    ...(placement.tenure.policies && { policies: placement.tenure.policies }),
  };
  return { placement: { ...placement, tenure, movedVersion: federation.version + 1 } };
}

/** The new tenure begins with the writes that this region has. Every region that has others lists them as conflicts. */
function taken(
  federation: Federation,
  { placement, holding }: Placed,
  event: EventOf<'take-home'>,
  now: Moment,
): Partial<Placed> | null {
  const { epoch, replaces, acceptsIncomplete } = event;
  if (holding.kind !== 'copy' && holding.kind !== 'remote') return null;
  if (placement.tenure.epoch !== replaces || epoch <= replaces || !isInside(placement.settings, ownRegion(federation)))
    return null;
  const copy = holding.kind === 'copy' ? holding : null;
  const contained = copy && containedIn(copy);
  if (contained === null && !acceptsIncomplete) return null;
  const lineage = firstLineage(federation, placement, contained ?? []);
  const previous =
    copy !== null && isExact(copy)
      ? { epoch: copy.epoch, home: copy.source, from: copy.changed, to: copy.position, lineage: copy.lineage }
      : null;
  const tenure = { epoch, home: federation.number, homeName: federation.name, start: now, lineage, previous };
  return {
    placement: { ...(copy === null ? heldFrom(placement, now) : placement), tenure, movedVersion: federation.version + 1 },
    holding: { kind: 'home', epoch, lineage },
  };
}

/** The home of a shared placement only manages its settings, so a move waits for no write. */
function movedShared(
  federation: Federation,
  placed: Placed,
  event: EventOf<'hand-home' | 'take-home'>,
  now: Moment,
): Partial<Placed> | null {
  const { placement, holding } = placed;
  const version = federation.version + 1;
  const home = event.kind === 'hand-home' ? regionNumbered(federation, event.to) : ownRegion(federation);
  if (home === null || event.epoch <= placement.tenure.epoch || !isInside(placement.settings, home)) return null;
  // Mirrors delete at their targets only if the tenure has begun with the writes of another home.
  const lineage = isHome(federation, placed) ? [{ region: placement.tenure.home, revision: 0 }] : [];
  const tenure = { epoch: event.epoch, home: home.number, homeName: home.name, start: now, lineage, previous: null };
  const moved = { ...placement, tenure, movedVersion: version };
  if (event.kind === 'hand-home')
    return manages(federation, placed) && mayHold(placement.settings, home) ? { placement: moved } : null;
  if (event.replaces !== placement.tenure.epoch || !(event.acceptsIncomplete || isHome(federation, placed))) return null;
  if (holding.kind === 'remote')
    return { placement: heldFrom(moved, now), holding: newSharing({ ...federation, version }, 'open') };
  return holding.kind === 'shared' && isMerging(holding) ? { placement: moved, holding: { ...holding, phase: 'open' } } : null;
}

function filling(copy: Copy, { point, relay }: EventOf<'fill'>, version: number, isCorrected: boolean): Partial<Placed> | null {
  // A copy never returns to an earlier state of a tenure.
  if (point.epoch < copy.epoch || (point.epoch === copy.epoch && point.position < Math.max(copy.position, copy.changed)))
    return null;
  const before = containedIn(copy);
  const contained = before && commonLineage(before, lineageAt(point));
  const last = { region: copy.source, revision: copy.changed };
  const isForked = isCorrected && before !== null && !includesWrite(lineageAt(point), last);
  const lost = copy.fill?.lost ?? (isForked ? last : null);
  const fill = { range: allNames, version, relay, contained, takenCount: 0, totalCount: null, ...(lost && { lost }) };
  return { holding: { ...copy, ...point, token: version, fill, problem: null } };
}
