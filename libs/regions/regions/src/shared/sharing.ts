import { type Federation, otherRegions } from '../federation.ts';
import type { Sharing } from '../holding.ts';
import { mayHold, type Placement } from '../placement.ts';
import type { Region } from '../region.ts';
import type { SharedProgress } from './shared-rows.ts';
import { intersectionOf, type VersionVector } from './version-vector.ts';

/** No two writers of a placement are equal, because a number names one log, and its versions only rise. */
export function writerOf({ number, version }: Pick<Federation, 'number' | 'version'>): string {
  return `${number.toString(36)}.${version.toString(36)}`;
}

export function newSharing(federation: Pick<Federation, 'number' | 'version'>, phase: 'filling' | 'open'): Sharing {
  return { kind: 'shared', writer: writerOf(federation), phase, hasOlderNames: false, sources: [] };
}

/** Whether a region exchanges writes with the others. */
export function isMerging({ phase }: Sharing): boolean {
  return phase === 'filling' || phase === 'open';
}

/** The other regions that share a placement. */
export function partnersOf(federation: Federation, { settings, tenure }: Placement): Region[] {
  return otherRegions(federation).filter((region) => mayHold(settings, region) || region.number === tenure.home);
}

/** The writes that each region has, and whose concurrent writes have all arrived here. A region that is cut off holds this back. */
export function stableWrites(federation: Federation, placement: Placement, { has, sources }: SharedProgress): VersionVector {
  return partnersOf(federation, placement).reduce(
    (stable, { number }) => intersectionOf(stable, sources.find(({ region }) => region === number)?.has ?? []),
    has,
  );
}
