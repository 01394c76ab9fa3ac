import { unreachable } from '@env-cli/support';

import {
  allPlaced,
  type Federation,
  type KnownPlacement,
  lacksPolicies,
  ownRegion,
  type Placed,
  standingOf,
} from './federation.ts';
import { allNames, type Copy, type Holding, isExact, isInEffect, isStartOf } from './holding.ts';
import { regionLimits } from './limits.ts';
import { extendLineage, includesWrite, lastWriteOf, type Lineage, type Mark } from './mark.ts';
import { mayHold, overlaps } from './placement.ts';
import { isMerging, newSharing } from './shared/sharing.ts';
import { withExit } from './spread/log-stretch.ts';
import { withoutOrphans } from './spread/slots.ts';

/** The newest revision and the time of this region. */
export interface Moment {
  readonly revision: number;
  readonly timeMs: number;
}

/** Removed placements are forgotten above this number of records, so that there is always space for new ones. */
const keptPlacementsMax = (regionLimits.placementsMax + regionLimits.knownPlacementsMax) / 2;

/** Ends a change of the federation: gives it the next version, and lets each holding follow its placement. */
export function settle(changed: Federation, now: Moment): Federation {
  const federation = { ...changed, version: changed.version + 1, placements: withoutOrphans(changed.placements) };
  const all = allPlaced(federation);
  // A restored region does not know which of its records are outdated.
  for (let isChanging = federation.restoredRevision === null; isChanging;) {
    isChanging = false;
    for (const [at, placed] of all.entries()) {
      const next = nextStep(placed, { federation, all, now });
      if (next === null) continue;
      all[at] = { ...placed, ...next };
      isChanging = true;
    }
  }
  let surplus = all.length - keptPlacementsMax;
  const kept = all.filter(({ holding }) => holding.kind !== 'ended' || surplus-- <= 0);
  const holdings = new Map(kept.map(({ placement, holding }) => [placement.id, holding]));
  return { ...federation, placements: kept.map(({ placement }) => placement), holdings };
}

interface Context {
  readonly federation: Federation;
  readonly all: readonly Placed[];
  readonly now: Moment;
}

/** Returns the parts that change, or null if the holding matches its placement. */
function nextStep({ placement, holding }: Placed, context: Context): Partial<Placed> | null {
  const { federation, all, now } = context;
  const { settings, tenure } = placement;
  const ended = settings.isRemoved || standingOf(federation) === 'removed' ? ({ holding: { kind: 'ended' } } as const) : null;
  const isWanted = ended === null && mayHold(settings, ownRegion(federation));
  switch (holding.kind) {
    case 'reserved':
    case 'ended':
      return null;
    case 'dropping': {
      const dropped = lastWriteOf(tenure.lineage, federation.number);
      const isNoted = dropped === undefined || (placement.dropped !== undefined && includesWrite([placement.dropped], dropped));
      return isNoted ? null : { placement: { ...placement, dropped } };
    }
    case 'checking':
      return ended;
    case 'blocked': {
      if (ended !== null || holding.by === 'environments') return ended;
      return all.some((other) => isInEffect(other.holding) && overlaps(other.placement, placement))
        ? null
        : { holding: { kind: 'checking' } };
    }
    case 'remote':
      if (ended !== null) return { ...ended, placement: { ...placement, movedVersion: federation.version } };
      if (!isWanted) return null;
      if (settings.merge === null) return { placement: heldFrom(placement, now), holding: emptyCopy(federation.version) };
      // Another log executes the writes from now on, and lacks the results of earlier attempts.
      return {
        placement: { ...heldFrom(placement, now), movedVersion: federation.version },
        holding: newSharing(federation, 'filling'),
      };
    case 'shared': {
      const isOwn = standsForHome(federation, placement);
      if (!isMerging(holding) || isWanted || (isOwn && ended === null)) return null;
      return {
        placement: { ...placement, movedVersion: federation.version },
        holding: { ...holding, phase: isOwn ? 'ending' : 'leaving' },
      };
    }
    case 'home':
      // The home keeps its environments whatever the settings are, because no other region must have them.
      if (tenure.epoch === holding.epoch && tenure.home === federation.number) return ended;
      return { holding: copyOfHome(holding, { region: federation.number, revision: now.revision }, federation.version) };
    case 'copy': {
      const moved = isStartOf(holding, tenure) ? afterMove(placement, holding, context) : null;
      // The target of a planned move can still need this copy.
      if (moved !== null || isWanted || (ended === null && tenure.start === null)) return moved;
      if (standsForHome(federation, placement)) return ended;
      return {
        placement: withExit(federation, placement, holding, now.revision),
        holding: { kind: 'dropping', token: federation.version, after: '' },
      };
    }
    default:
      return unreachable(holding);
  }
}

/** Whether a copy can be the only one: its region is a restored home, or one side of a planned move that has not ended. */
function standsForHome({ name, number, formerNumbers }: Federation, { tenure }: KnownPlacement): boolean {
  const from = tenure.start === null ? tenure.previous?.home : undefined;
  return tenure.homeName === name || from === number || formerNumbers.some(({ region }) => region === from);
}

/** The lineage with which this region begins a tenure. Its new writes must not vouch for earlier ones that it no longer has. */
export function firstLineage({ number }: Federation, { dropped }: KnownPlacement, contained: Lineage): Lineage {
  if (dropped?.region !== number || includesWrite(contained, dropped)) return contained;
  return extendLineage(contained, {
    region: number,
    revision: lastWriteOf(contained, number)?.revision ?? 0,
    after: dropped.revision,
  });
}

/** A copy that has the first state of a tenure becomes its home, or continues in the log of that home. */
function afterMove(placement: KnownPlacement, copy: Copy, { federation, now }: Context): Partial<Placed> | null {
  const { epoch, home, start, lineage } = placement.tenure;
  if (start === null) {
    if (home !== federation.number || !isExact(copy) || lacksPolicies(placement)) return null;
    const tenure = { ...placement.tenure, start: now, lineage: firstLineage(federation, placement, lineage) };
    return { placement: { ...placement, tenure }, holding: { kind: 'home', epoch, lineage: tenure.lineage } };
  }
  const point = { epoch, source: home, lineage, position: start.revision, changed: start.revision };
  return { holding: { ...copy, ...point, token: federation.version, problem: null } };
}

/** What a home has when its tenure ends after the write `last`. */
export function copyOfHome({ epoch, lineage }: Extract<Holding, { kind: 'home' }>, last: Mark, token: number): Copy {
  const point = { epoch, source: last.region, lineage, position: last.revision, changed: last.revision };
  return { kind: 'copy', ...point, token, fill: null, problem: null };
}

export function heldFrom(placement: KnownPlacement, now: Moment): KnownPlacement {
  return { ...placement, held: { fromRevision: now.revision, fromMs: placement.held?.fromMs ?? now.timeMs, until: null } };
}

export function emptyCopy(version: number): Copy {
  const fill = { range: allNames, version, relay: null, contained: null, takenCount: 0, totalCount: null };
  return { kind: 'copy', epoch: 0, source: 0, lineage: [], position: 0, changed: 0, token: version, fill, problem: null };
}
