import { create } from '@bufbuild/protobuf';
import { durationFromMs } from '@bufbuild/protobuf/wkt';
import {
  allPlaced,
  type Federation,
  hasAutomaticFailover,
  isSlot,
  type KnownPlacement,
  mayHold,
  type Region,
} from '@env-cli/regions';
import { type Placement, PlacementSchema } from '@env-cli/wire';

/** This region and the others that are not removed, sorted by name. */
export function listedRegions({ regions, name }: Federation): Region[] {
  return regions.filter((region) => !region.isRemoved || region.name === name).toSorted((a, b) => (a.name < b.name ? -1 : 1));
}

/** The placements that are published and not removed, sorted by namespace and prefix. */
export function listedPlacements(federation: Federation): KnownPlacement[] {
  return listedRecords(federation).filter((placement) => !isSlot(placement));
}

/** {@link listedPlacements} with their slots. */
export function listedRecords(federation: Federation): KnownPlacement[] {
  return allPlaced(federation)
    .filter(({ placement, holding }) => !placement.settings.isRemoved && holding.kind !== 'reserved' && holding.kind !== 'ended')
    .map(({ placement }) => placement)
    .toSorted((a, b) => (`${a.namespace} ${a.prefix}` < `${b.namespace} ${b.prefix}` ? -1 : 1));
}

export function placementMessage(federation: Federation, { namespace, prefix, settings, tenure }: KnownPlacement): Placement {
  const copies = listedRegions(federation)
    .filter((region) => region.name !== tenure.homeName && mayHold(settings, region))
    .map(({ name }) => name);
  const delays = settings.delays.filter(({ region }) => copies.includes(region));
  return create(PlacementSchema, {
    namespace,
    prefix,
    home: tenure.homeName,
    copies,
    copiesToAll: settings.copiesToAll,
    stay: [...settings.stay],
    outside: settings.outside,
    merge: settings.merge ?? '',
    failover: hasAutomaticFailover(settings) ? 'automatic' : '',
    followAfter: Object.fromEntries(delays.map(({ region, ms }) => [region, durationFromMs(ms)])),
    settingsVersion: BigInt(settings.stamp),
    ...(settings.spread && {
      spread: {
        copyCount: settings.spread.copyCount ?? 0,
        hashedHome: settings.spread.isHomeHashed,
        slotCount: settings.spread.table.length,
      },
    }),
  });
}
