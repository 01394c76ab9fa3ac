import { featureLevelMin } from '@env-cli/environments';

import { RegionError } from './region-error.ts';

/** Another region is below the floor. It runs, so it must not count as lost. */
export class RegionTooOld extends RegionError {
  constructor(name: string, level: number) {
    const problem = `the region ${name} has feature level ${level}, but this version works only with regions from level ${featureLevelMin} on`;
    super('not-ready', `${problem}. Upgrade that region (docs/guide/upgrading.md)`, { namesNextStep: true });
  }
}

/** Regions have no hello. They name their level in their state, and when they ask for a feed. */
export function requireRegionLevel(name: string, { featureLevel }: { readonly featureLevel: number }): void {
  if (featureLevel < featureLevelMin) throw new RegionTooOld(name, featureLevel);
}
