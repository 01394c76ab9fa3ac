import { type Federation, type KnownPlacement, ownRegion } from './federation.ts';
import { regionLimits } from './limits.ts';
import { isInside, mayHold, maySee, type Placement, placementShape, type Tenure } from './placement.ts';
import { newerRegion, type RegionIdentity, regionShape } from './region.ts';
import { list, object, type Of } from './shape.ts';

export const directoryShape = object({
  regions: list(regionShape, regionLimits.knownRegionsMax),
  placements: list(placementShape, regionLimits.knownPlacementsMax),
});

/** Records of regions and placements. Regions exchange them, and each keeps the newest ones. */
export type Directory = Of<typeof directoryShape>;

/** The records that a region may learn. Null stands for a removed region, which learns no new prefix. */
export function directoryFor({ regions, placements, holdings }: Federation, receiver: RegionIdentity | null): Directory {
  const published = placements.filter(({ id }) => holdings.get(id)!.kind !== 'reserved');
  return {
    regions,
    placements: published.map(({ id, namespace, prefix, settings, tenure }) =>
      receiver !== null && maySee(settings, receiver)
        ? { id, namespace, prefix, settings, tenure }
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
  for (const placement of directory.placements) {
    const known = placements.get(placement.id);
    if (known !== undefined) placements.set(placement.id, merged(federation, known, placement, sender));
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
function merged(federation: Federation, known: KnownPlacement, other: Placement, sender: RegionIdentity): KnownPlacement {
  const tenure = isLater(other.tenure, known.tenure) ? other.tenure : known.tenure;
  const order =
    Number(other.settings.isRemoved) - Number(known.settings.isRemoved) || other.settings.stamp - known.settings.stamp;
  const isAccepted =
    order > 0 && (!mayHold(known.settings, ownRegion(federation)) || mayReport({ ...known, tenure }, other, sender));
  if (tenure === known.tenure && !isAccepted) return known;
  const movedVersion = tenure.epoch === known.tenure.epoch ? known.movedVersion : federation.version + 1;
  return { ...known, settings: isAccepted ? other.settings : known.settings, tenure, movedVersion };
}

function isLater(a: Tenure, b: Tenure): boolean {
  return (a.epoch - b.epoch || a.home - b.home || Number(a.start !== null) - Number(b.start !== null)) > 0;
}

/** Only a region that may have the data can report wider settings. Otherwise, any region could give itself a copy. */
function mayReport({ settings, tenure }: Placement, { settings: reported }: Placement, sender: RegionIdentity): boolean {
  if (mayHold(settings, sender) || (sender.name === tenure.homeName && isInside(settings, sender))) return true;
  if (reported.isRemoved) return true;
  const keepsStay =
    reported.stay.length > 0 &&
    reported.stay.every((name) => settings.stay.includes(name)) &&
    reported.outside === settings.outside;
  return reported.copies.every((name) => settings.copies.includes(name)) && (settings.stay.length === 0 || keepsStay);
}
