import { type Federation, otherRegions, type Region } from '@env-cli/regions';

import type { LocalRegion } from './local-region.ts';
import { askRegion, destinationOf } from './region-calls.ts';
import { orError, RegionError } from './region-error.ts';
import type { RegionState } from './source/region-state.ts';

/** The present states of the other regions. */
export interface Survey {
  readonly reached: readonly { readonly region: Region; readonly state: RegionState }[];
  readonly unreached: readonly { readonly region: Region; readonly error: RegionError }[];
}

/** Asks regions for their states at the same time, and takes their newer records. Defaults to all other regions. */
export async function surveyRegions(
  local: LocalRegion,
  federation: Federation,
  signal: AbortSignal,
  regions: readonly Region[] = otherRegions(federation),
): Promise<Survey> {
  const request = { federation: federation.id };
  const responses = await Promise.all(
    regions.map((region) => orError(askRegion(local, destinationOf(region), 'state', request, signal))),
  );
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
