import { create } from '@bufbuild/protobuf';
import { durationFromMs, durationMs } from '@bufbuild/protobuf/wkt';
import type { PlacementRequest } from '@env-cli/federation';
import { allPlaced, type Federation, type KnownPlacement, mayHold, type Region, type Scope } from '@env-cli/regions';
import { type Placement, PlacementSchema, type RegionsSetPlacementRequest } from '@env-cli/wire';

import { invalid } from '../../../calls/errors/refusal.ts';
import { namePrefix, namespaceOf } from '../../../calls/requests/requested-names.ts';

export function scopeOf(request: Scope): Scope {
  if (!request.prefix.endsWith('/')) throw invalid('prefix', 'must end with /, such as payments/');
  return { namespace: namespaceOf(request), prefix: namePrefix(request.prefix, 'prefix') };
}

export function placementRequestOf(request: RegionsSetPlacementRequest): PlacementRequest {
  const { copies, copiesToAll, stay, outside, followAfter, force } = request;
  if (copiesToAll && copies !== undefined) throw invalid('copies', 'must be absent with copies_to_all');
  if (outside !== '' && outside !== 'refuse' && outside !== 'forward' && outside !== 'hide')
    throw invalid('outside', 'must be refuse, forward or hide');
  return {
    ...scopeOf(request),
    ...(copiesToAll && { copies: 'all' }),
    ...(copies && { copies: copies.names }),
    ...(stay && { stay: stay.names }),
    ...(outside !== '' && { outside }),
    delays: Object.entries(followAfter).map(([region, delay]) => ({ region, ms: durationMs(delay) })),
    force,
  };
}

/** This region and the others that are not removed, sorted by name. */
export function listedRegions({ regions, name }: Federation): Region[] {
  return regions.filter((region) => !region.isRemoved || region.name === name).toSorted((a, b) => (a.name < b.name ? -1 : 1));
}

/** The placements that are published and not removed, sorted by namespace and prefix. */
export function listedPlacements(federation: Federation): KnownPlacement[] {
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
    followAfter: Object.fromEntries(delays.map(({ region, ms }) => [region, durationFromMs(ms)])),
    settingsVersion: BigInt(settings.stamp),
  });
}
