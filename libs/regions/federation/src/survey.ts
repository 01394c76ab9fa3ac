import { type Federation, otherRegions, type Region } from '@env-cli/regions';

import type { LocalRegion } from './local-region.ts';
import type { Destination, Received } from './ports.ts';
import { askRegion, destinationOf } from './region-calls.ts';
import { orError, RegionError } from './region-error.ts';
import { RegionTooOld, requireRegionLevel } from './region-level.ts';
import type { RegionState } from './source/region-state.ts';

/** The questions to one address. A load balancer can pass each to another member. None begins after the time. */
const attemptsMax = 3;
const attemptsMsMax = 4_500;

/** The present states of the other regions. */
export interface Survey {
  readonly reached: readonly { readonly region: Region; readonly state: RegionState }[];
  readonly unreached: readonly { readonly region: Region; readonly error: RegionError }[];
}

/** Asks regions for their states at the same time, and takes their newer records. Defaults to all other regions. */
export function surveyRegions(
  local: LocalRegion,
  federation: Federation,
  signal: AbortSignal,
  regions: readonly Region[] = otherRegions(federation),
): Promise<Survey> {
  const request = { federation: federation.id };
  return surveyWith(local, regions, (region) => askRegion(local, destinationOf(region), 'state', request, signal));
}

/** {@link surveyRegions} for a decision that gives up a region. One failed member must not make its healthy cluster count as lost. */
export async function surveyAllMembers(local: LocalRegion, federation: Federation, signal: AbortSignal): Promise<Survey> {
  const survey = await surveyWith(local, otherRegions(federation), async (region) => {
    const done = new AbortController();
    const destinations = region.addresses.map((address) => destinationOf({ ...region, addresses: [address] }));
    try {
      return await Promise.any(
        (destinations.length > 0 ? destinations : [destinationOf(region)]).map((to) =>
          askRepeatedly(local, federation, to, AbortSignal.any([signal, done.signal])),
        ),
      );
    } catch (error) {
      signal.throwIfAborted();
      throw (error as AggregateError).errors[0];
    } finally {
      done.abort();
    }
  });
  for (const { error } of survey.unreached) if (error instanceof RegionTooOld) throw error;
  return survey;
}

async function askRepeatedly(
  local: LocalRegion,
  { id }: Federation,
  to: Destination,
  signal: AbortSignal,
): Promise<Received<RegionState>> {
  const { clock } = local.ports;
  const untilMs = clock.monotonicMs() + attemptsMsMax;
  for (let attempt = 1; ; attempt++) {
    const response = await orError(askRegion(local, to, 'state', { federation: id }, signal));
    if (!(response instanceof RegionError)) return response;
    if (response.isUnsent || attempt === attemptsMax || clock.monotonicMs() >= untilMs) throw response;
  }
}

async function surveyWith(
  local: LocalRegion,
  regions: readonly Region[],
  ask: (region: Region) => Promise<Received<RegionState>>,
): Promise<Survey> {
  const stateOf = async (region: Region): Promise<Received<RegionState>> => {
    const response = await ask(region);
    requireRegionLevel(region.name, response.body);
    return response;
  };
  const responses = await Promise.all(regions.map((region) => orError(stateOf(region))));
  const reached: Survey['reached'][number][] = [];
  const unreached: Survey['unreached'][number][] = [];
  for (const [at, response] of responses.entries()) {
    const region = regions[at]!;
    if (response instanceof RegionError) unreached.push({ region, error: response });
    else {
      await local.learn(response.body.directory, response.peer);
      reached.push({ region: { ...region, ...response.peer, number: response.body.number }, state: response.body });
    }
  }
  return { reached, unreached };
}
