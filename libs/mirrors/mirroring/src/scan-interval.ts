import type { MirrorDefinition } from './definition.ts';

/** Scans renew a version in the last third of its validity. With this many, two of them fall into that time. */
const scansPerValidityMin = 8;

/** The longest interval whose scans renew a version with this validity in time. */
export function renewingIntervalMsOf(validityMs: number): number {
  return Math.floor(validityMs / scansPerValidityMin);
}

/** The validity of the versions that a mirror writes, in milliseconds. Infinity if it sets none. */
export function validityMsOf({ options }: Pick<MirrorDefinition, 'options'>): number {
  return Number(options.find(({ key }) => key === 'validity_ms')?.value) || Infinity;
}

/** The average time between two scans of a mirror. `leaderMs` is the option `mirrors.scan_interval`. */
export function scanIntervalMsOf(definition: MirrorDefinition, leaderMs: number): number {
  return Math.min(definition.scanIntervalMs ?? leaderMs, renewingIntervalMsOf(validityMsOf(definition)));
}
