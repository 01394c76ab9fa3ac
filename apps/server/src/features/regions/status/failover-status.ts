import { hasAutomaticFailover, type Placement, slotsOf, standingOf } from '@env-cli/regions';

import type { FederationView } from './federation-view.ts';

export interface FailoverStatus {
  readonly state: 'ready' | 'interrupted' | 'ended' | 'unknown';
  /** Empty if it is ready. */
  readonly problem: string;
}

/** Whether an automatic failover would work now. Null for a manual one. */
export function failoverStatusOf({ federation, regions }: FederationView, placement: Placement): FailoverStatus | null {
  if (!hasAutomaticFailover(placement.settings)) return null;
  const { home, homeName, start } = placement.tenure;
  const standing = standingOf(federation);
  if (standing !== 'active') return { state: 'unknown', problem: `${federation.name} was ${standing}` };
  const state = regions.find(({ region }) => region.number === home)?.state ?? null;
  if (state === null) return { state: 'unknown', problem: `the home ${homeName} has not reported its state` };
  const risk = state.siteRisk;
  if (risk !== undefined)
    return {
      state: risk.isLasting ? 'ended' : 'interrupted',
      problem: `the home ${homeName} cannot provide it: ${risk.problem}`,
    };
  if (start === null || slotsOf(federation, placement).some((slot) => slot.placement.tenure.home !== home))
    return { state: 'interrupted', problem: `the move to ${homeName} has not ended` };
  return { state: 'ready', problem: '' };
}
