import { withNewestFailover } from './failover.ts';
import { type Federation, type KnownPlacement, ownRegion, regionNumbered } from './federation.ts';
import { regionLimits } from './limits.ts';
import { isInside, mayHold, maySee, type Placement, type PlacementSettings, placementShape, type Tenure } from './placement.ts';
import { newerRegion, type RegionIdentity, regionShape } from './region.ts';
import { list, object, type Of } from './shape.ts';
import { isSlot } from './spread/slots.ts';

export const directoryShape = object({
  regions: list(regionShape, regionLimits.knownRegionsMax),
  placements: list(placementShape, regionLimits.knownPlacementsMax),
});

/** Records of regions and placements. Regions exchange them, and each keeps the newest ones. */
export type Directory = Of<typeof directoryShape>;

/** The records that a region may learn. Null stands for a removed region, which learns no new prefix. */
export function directoryFor({ regions, placements, holdings }: Federation, receiver: RegionIdentity | null): Directory {
  const published = placements.filter(({ id }) => holdings.get(id)!.kind !== 'reserved');
  // The settings of a slot follow those of its head only after a while.
  const visible = new Set(
    published.filter(({ settings }) => receiver !== null && maySee(settings, receiver)).map(({ id }) => id),
  );
  return {
    regions,
    placements: published.map(({ id, namespace, prefix, slot, settings, tenure }) =>
      visible.has(id) && visible.has(slot?.head ?? id)
        ? { id, namespace, prefix, ...(slot && { slot }), settings, tenure }
        : { id, namespace: '', prefix: '', settings, tenure },
    ),
  };
}

/** Takes the newer records of a directory. Returns the same object if there are none. */
export function learn(federation: Federation, directory: Directory, sender: RegionIdentity): Federation {
  const regions = new Map(federation.regions.map((region) => [region.name, region]));
  for (const region of directory.regions) {
    const known = regions.get(region.name);
    if (known !== undefined) regions.set(region.name, newerRegion(known, region));
    else if (regions.size < regionLimits.knownRegionsMax) regions.set(region.name, region);
  }
  const placements = new Map(federation.placements.map((placement) => [placement.id, placement]));
  const holdings = new Map(federation.holdings);
  // A second record of a placement would be checked against the first one, before the holding has followed that.
  for (const placement of new Map(directory.placements.map((each) => [each.id, each])).values()) {
    const known = placements.get(placement.id);
    const head = known !== undefined && isSlot(known) ? placements.get(known.slot!.head) : undefined;
    if (known !== undefined) placements.set(placement.id, merged(federation, known, placement, { sender, head }));
    else if (isWorthKeeping(placement, placements.size)) {
      placements.set(placement.id, { ...placement, movedVersion: federation.version + 1, held: null });
      holdings.set(placement.id, { kind: 'blocked', by: 'placement' });
    }
  }
  const after = { ...federation, regions: [...regions.values()], placements: [...placements.values()], holdings };
  const isSame =
    after.regions.every((region, at) => region === federation.regions[at]) &&
    after.placements.every((placement, at) => placement === federation.placements[at]);
  return isSame ? federation : after;
}

/** A removed placement is kept for regions that missed its removal, but only while there is space. */
function isWorthKeeping({ prefix, settings }: Placement, knownCount: number): boolean {
  return prefix !== '' && knownCount < (settings.isRemoved ? regionLimits.placementsMax : regionLimits.knownPlacementsMax);
}

/** Settings and tenure are merged separately, so that a forced move by a region that was cut off does not bring back old settings. */
function merged(
  federation: Federation,
  known: KnownPlacement,
  other: Placement,
  { sender, head }: { readonly sender: RegionIdentity; readonly head: Placement | undefined },
): KnownPlacement {
  if (other.settings.merge !== known.settings.merge) return known;
  const tenure = isLater(other.tenure, known.tenure) ? other.tenure : known.tenure;
  const order =
    Number(other.settings.isRemoved) - Number(known.settings.isRemoved) || other.settings.stamp - known.settings.stamp;
  let settings = order > 0 ? other.settings : known.settings;
  if (order > 0 && !isWithinHead(federation, head, settings) && !mayReport(federation, { ...known, tenure }, settings, sender)) {
    // The target of a planned move must not begin with outdated settings.
    if (tenure.start === null) return known;
    const isHome = tenure.home === federation.number && federation.restoredRevision === null;
    settings = isHome ? overruled(known.settings, settings, federation.name) : known.settings;
  }
  settings = withNewestFailover(settings, [known.settings, other.settings]);
  if (tenure === known.tenure && settings === known.settings) return known;
  const movedVersion = tenure.epoch === known.tenure.epoch ? known.movedVersion : federation.version + 1;
  return { ...known, settings, tenure, movedVersion };
}

function isLater(a: Tenure, b: Tenure): boolean {
  return (
    (a.epoch - b.epoch ||
      a.home - b.home ||
      Number(a.start !== null) - Number(b.start !== null) ||
      policyVersionOf(a) - policyVersionOf(b)) > 0
  );
}

/** The policies with which a tenure begins can have the mark of an earlier home. */
function policyVersionOf({ home, policies }: Tenure): number {
  return policies?.region === home ? policies.revision : 0;
}

/** Only a region that may have the data can report wider settings. Otherwise, any region could give itself a copy. */
function mayReport(
  federation: Federation,
  { id, settings, tenure }: Placement,
  reported: PlacementSettings,
  sender: RegionIdentity,
): boolean {
  const kind = federation.holdings.get(id)?.kind;
  const hasData = kind === 'home' || kind === 'copy' || kind === 'shared' || mayHold(settings, ownRegion(federation));
  if (!hasData || reported.isRemoved) return true;
  // A recalled copy accepts any settings and passes them on, so it cannot vouch for a wider jurisdiction.
  if (mayHold(settings, sender) && (keepsStay(settings, reported) || !canHomeReport(federation, settings, tenure))) return true;
  // A backup does not know the copies that were added later.
  if (isInside(settings, sender) && (sender.name === tenure.homeName || federation.restoredRevision !== null)) return true;
  // A recalled copy is deleted in the same step, so it is sent to no other region.
  const isRecall =
    !mayHold(reported, ownRegion(federation)) &&
    tenure.start !== null &&
    tenure.homeName !== federation.name &&
    tenure.home !== federation.number;
  if (isRecall && federation.restoredRevision === null) return true;
  return reported.copies.every((name) => settings.copies.includes(name)) && keepsStay(settings, reported);
}

/** The settings of a slot need no trusted sender if its head allows them. A region can have missed all moves of the slot. */
function isWithinHead({ regions }: Federation, head: Placement | undefined, reported: PlacementSettings): boolean {
  if (head === undefined || !keepsStay(head.settings, reported)) return false;
  return reported.copies.every(
    (name) =>
      head.settings.copies.includes(name) || regions.some((region) => region.name === name && !isInside(reported, region)),
  );
}

/** Whether the placement has a home whose report this region would accept. */
function canHomeReport(federation: Federation, settings: PlacementSettings, { home, start }: Tenure): boolean {
  const region = regionNumbered(federation, home);
  return start !== null && (home === federation.number || (region !== null && isInside(settings, region)));
}

function keepsStay({ stay, outside }: PlacementSettings, reported: PlacementSettings): boolean {
  if (stay.length === 0) return true;
  return reported.stay.length > 0 && reported.stay.every((name) => stay.includes(name)) && reported.outside === outside;
}

/** The home outranks settings that it cannot accept, so that all regions agree again. It keeps what they have narrowed. */
function overruled(known: PlacementSettings, reported: PlacementSettings, home: string): PlacementSettings {
  const stamp = reported.stamp + 1;
  if (!Number.isSafeInteger(stamp)) return known;
  const { stay, outside } = keepsStay(known, reported) ? reported : known;
  return {
    ...known,
    stamp,
    copies: known.copies.filter((name) => name === home || reported.copies.includes(name)),
    stay,
    outside,
  };
}
