import { type Federation, isExact, isInside, mayHold, ownRegion, type Placed, type Region, slotsOf } from '@env-cli/regions';

import type { HoldingReport } from '../messages.ts';
import { RegionError } from '../region-error.ts';
import type { Survey } from '../survey.ts';

/** A record of a spread placement that needs a forced move. */
export interface LostSlot {
  readonly id: number;
  /** The regions that it needs and that do not respond. */
  readonly silent: readonly string[];
  /** A region with a complete copy, and this one if possible. Null if none responds. */
  readonly heir: string | null;
}

/** The head and the slots whose homes do not respond, or whose planned moves cannot end. */
export function lostSlotsOf(federation: Federation, head: Placed, { reached, unreached }: Survey): LostSlot[] {
  const own = ownRegion(federation);
  const responding = (number: number | undefined): Region | undefined =>
    [own, ...reached.map(({ region }) => region)].find((region) => region.number === number);
  return [head, ...slotsOf(federation, head.placement)].flatMap((placed): LostSlot[] => {
    const { id, settings, tenure } = placed.placement;
    const home = responding(tenure.home);
    if (
      home !== undefined &&
      (tenure.start !== null || (mayHold(settings, home) && responding(tenure.previous?.home) !== undefined))
    )
      return [];
    const needed = [tenure.home, tenure.start === null && tenure.previous?.home];
    const silent = unreached.filter(({ region }) => needed.includes(region.number)).map(({ region }) => region.name);
    const others = reached.filter(({ state }) => state.reports.some((report) => report.id === id && isExactReport(report)));
    const { holding } = placed;
    const isComplete = holding.kind === 'home' || (holding.kind === 'copy' && isExact(holding));
    const holders = [...(isComplete ? [own] : []), ...others.map(({ region }) => region)].filter((region) =>
      isInside(settings, region),
    );
    // The lost home may not have applied a narrower residency.
    const heir = placed === head ? own : (holders.find((region) => isInside(head.placement.settings, region)) ?? holders[0]);
    return [{ id, silent, heir: heir?.name ?? null }];
  });
}

function isExactReport({ state, point }: HoldingReport): boolean {
  return state === 'copy' && point !== null && point.changed <= point.position;
}

/** The regions that a forced move gives up. A healthy region can miss one survey, so the operator must name them if several are silent. */
export function lostRegionsOf(slots: readonly LostSlot[], named: readonly string[]): readonly string[] {
  if (named.length > 0) return named;
  const silent = [...new Set(slots.flatMap((slot) => slot.silent))].toSorted();
  if (silent.length <= 1) return silent;
  throw RegionError.withNextStep(
    'not-ready',
    `the regions ${silent.join(', ')} do not respond. Name those that are lost with --lost`,
  );
}

export function isGivenUp({ silent }: LostSlot, lostRegions: readonly string[]): boolean {
  return silent.every((name) => lostRegions.includes(name));
}
