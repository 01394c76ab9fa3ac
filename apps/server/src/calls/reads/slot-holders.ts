import { type Federation, mayHold, otherRegions, type Placement, type Region } from '@env-cli/regions';

import type { MonotonicMs } from '../../member/member.ts';
import type { ReadRequirements } from './read-requirements.ts';

/** The time for which eventual reads avoid a region that has failed. */
const avoidedMs = 10_000;

/** Whether a read accepts a copy of any age. */
export function acceptsAnyCopy({ freshness, appliedIndex, marks, revision }: ReadRequirements): boolean {
  return freshness.kind === 'any' && appliedIndex === 0 && marks.length === 0 && revision === 0;
}

/** Chooses the region for an eventual read of a slot that this region lacks. */
export class SlotHolders {
  /** By the name of the region. A federation remembers a limited number of names. */
  readonly #avoidedUntil = new Map<string, MonotonicMs>();

  /** A region with a copy, if the home has failed. Null if the read goes to the home. */
  copyFor(federation: Federation, { settings, tenure }: Placement): Region | null {
    const nowMs = performance.now();
    const usable = otherRegions(federation).filter(({ name }) => (this.#avoidedUntil.get(name) ?? 0) <= nowMs);
    if (usable.some(({ number }) => number === tenure.home)) return null;
    return usable.find((region) => mayHold(settings, region)) ?? null;
  }

  failed({ name }: Region): void {
    this.#avoidedUntil.set(name, performance.now() + avoidedMs);
  }
}
