import { isDeepStrictEqual } from 'node:util';

import {
  type Federation,
  isInside,
  type MergeUnit,
  nextStamp,
  ownRegion,
  type Placement,
  type PlacementSettings,
  regionLimits,
  type Scope,
  targetsOf,
} from '@env-cli/regions';
import { shellWord } from '@env-cli/support';

import { RegionError } from '../region-error.ts';
import { type Operation, regionNamed } from './operation.ts';

/** Absent fields keep their values. */
export interface SettingsRequest {
  /** Regions besides the home. `all` are those that `stay` allows. Defaults to `all` for a new placement. */
  readonly copies?: readonly string[] | 'all';
  readonly stay?: readonly string[];
  /** Defaults to `refuse` for a new placement. */
  readonly outside?: PlacementSettings['outside'];
  /** Changes the delays of these regions. 0 ends a delay. */
  readonly delays?: PlacementSettings['delays'];
  /** Makes a new placement shared. An existing one must have this value. `any` is `variable` for a new one. */
  readonly merge?: MergeUnit | 'any';
}

export const defaultSettings: PlacementSettings = {
  stamp: 0,
  copies: [],
  copiesToAll: true,
  stay: [],
  outside: 'refuse',
  delays: [],
  releasedMs: 0,
  isRemoved: false,
  merge: null,
};

/** The settings after a request at the home. */
export function settingsAfter(federation: Federation, before: PlacementSettings, request: SettingsRequest): PlacementSettings {
  const regions = federation.regions.filter(({ isRemoved }) => !isRemoved);
  const stay = [...new Set(request.stay ?? before.stay)].toSorted();
  if (stay.length > regionLimits.jurisdictionsMax)
    throw new RegionError('invalid', `a placement can stay in at most ${regionLimits.jurisdictionsMax} jurisdictions`);
  const known = new Set(regions.flatMap(({ jurisdictions }) => jurisdictions));
  const unknown = request.stay?.find((name) => !known.has(name));
  if (unknown !== undefined)
    throw RegionError.withNextStep(
      'residency',
      `no certificate of a region has the jurisdiction ${shellWord(unknown)}. \`env-cli region list\` shows the jurisdictions`,
    );

  const named = typeof request.copies === 'object' ? request.copies.map((name) => regionNamed(federation, name)) : [];
  const required = [ownRegion(federation), ...named];
  const outsider = required.find((region) => !isInside({ stay }, region));
  if (outsider !== undefined) {
    const next = outsider.name === federation.name ? 'Choose a home in that jurisdiction first' : 'Remove it from the copies';
    throw RegionError.withNextStep(
      'residency',
      `the certificate of the region ${outsider.name} does not have the jurisdiction ${stay.join(' or ')}. ${next}`,
    );
  }
  const copiesToAll = request.copies === undefined ? before.copiesToAll : request.copies === 'all';
  // Other changes must not accept a region that was added elsewhere.
  const addsAll = copiesToAll && (request.copies !== undefined || request.stay !== undefined);
  const isKept = (name: string): boolean => addsAll || (request.copies === undefined && before.copies.includes(name));
  const holders = regions.filter((region) => required.includes(region) || (isKept(region.name) && isInside({ stay }, region)));
  const copies = holders.map(({ name }) => name).toSorted();
  const delays = delaysAfter(federation, copies, before.delays, request.delays ?? []);
  requireSameMode(before, request, delays);
  return { ...before, copies, copiesToAll, stay, outside: request.outside ?? before.outside, delays };
}

type Delays = PlacementSettings['delays'];

function requireSameMode({ merge }: PlacementSettings, request: SettingsRequest, delays: Delays): void {
  if (request.merge === 'any' ? merge === null : (request.merge ?? merge) !== merge) {
    const mode = merge === null ? 'is not shared' : `merges by ${merge}`;
    throw RegionError.withNextStep('invalid', `the placement ${mode}, and this cannot change. Remove it, and create it again`);
  }
  if (merge !== null && delays.length > 0)
    throw RegionError.withNextStep(
      'invalid',
      'a region that accepts writes cannot follow with a delay. Use a placement that is not shared',
    );
}

function delaysAfter(federation: Federation, copies: readonly string[], before: Delays, requested: Delays): Delays {
  for (const { region, ms } of requested) {
    regionNamed(federation, region);
    if (ms > 0 && (region === federation.name || !copies.includes(region)))
      throw RegionError.withNextStep(
        'invalid',
        `the region ${region} is the home or has no copy. Only a copy can follow with a delay`,
      );
    if (!Number.isInteger(ms) || ms < 0 || ms > regionLimits.delayMsMax)
      throw new RegionError('invalid', 'a delay must be whole milliseconds, and at most 24 hours');
  }
  const delays = new Map([...before, ...requested].map(({ region, ms }) => [region, ms]));
  return copies
    .map((region) => ({ region, ms: delays.get(region) ?? 0 }))
    .filter(({ region, ms }) => ms > 0 && region !== federation.name);
}

/** Commits settings at the home, unless the placement has them. */
export async function configure(
  { local, propose }: Operation,
  placement: Placement,
  changes: Partial<PlacementSettings>,
): Promise<void> {
  const { id, settings } = placement;
  const after = { ...settings, ...changes };
  if (isDeepStrictEqual(after, settings)) return;
  if (after.spread !== undefined) {
    const federation = (await local.federation('any'))!;
    const { table } = targetsOf(federation, placement) ?? after.spread;
    after.spread = withTable(federation, placement, { ...after, spread: { ...after.spread, table } }).spread!;
  }
  const stamp = nextStamp(settings.stamp, local.ports.random());
  if (after.failover && after.failover.isAutomatic !== settings.failover?.isAutomatic)
    after.failover = { ...after.failover, stamp };
  await local.change({ kind: 'configure', id, replaces: settings.stamp, settings: { ...after, stamp } }, propose);
}

/** Stores where the slots belong with these settings, at the home of their head. */
export function withTable(federation: Federation, scope: Scope, settings: PlacementSettings): PlacementSettings {
  const targets = targetsOf(federation, { ...scope, settings, tenure: { homeName: federation.name } });
  return targets === null ? settings : { ...settings, spread: { ...settings.spread!, table: targets.table } };
}
