import { hasAutomaticFailover, type Placement, type PlacementSettings, type Scope } from '@env-cli/regions';

import { RegionError } from '../region-error.ts';
import type { RegionState } from '../source/region-state.ts';
import { type Operation, scopeWords } from './operation.ts';

export interface FailoverRequest {
  /** `automatic` needs a home that survives the loss of any one site. If absent, it does not change. */
  readonly failover?: 'automatic' | 'manual';
}

/** Adds the choice of a request to the settings, at the home. Requests without one must work while a site is lost. */
export function withFailover(
  operation: Operation,
  settings: PlacementSettings,
  request: Scope & FailoverRequest,
): PlacementSettings {
  const wasAutomatic = hasAutomaticFailover(settings);
  const isAutomatic = request.failover === undefined ? wasAutomatic : request.failover === 'automatic';
  if (isAutomatic) requireOneHome(settings, request);
  if (request.failover === 'automatic') requireSurvival(operation, request);
  return isAutomatic === wasAutomatic ? settings : { ...settings, failover: { isAutomatic, stamp: settings.stamp } };
}

/** Refuses a planned move that would end an automatic failover. */
export function requireFailoverAt(target: string, { siteRisk: risk }: RegionState, placement: Placement): void {
  if (risk === undefined || !hasAutomaticFailover(placement.settings)) return;
  throw RegionError.withNextStep(
    'not-ready',
    `${placement.prefix} has automatic failover, which the region ${target} cannot provide: ${risk.problem}. ` +
      `Choose another region, or first run \`env-cli placement set ${scopeWords(placement)} --failover manual\``,
  );
}

function requireOneHome({ merge, spread }: PlacementSettings, { prefix }: Scope): void {
  if (merge !== null)
    throw RegionError.withNextStep(
      'invalid',
      `${prefix} needs no failover, because each region of a shared placement accepts writes. Omit --failover`,
    );
  if (spread?.isHomeHashed)
    throw RegionError.withNextStep(
      'invalid',
      `${prefix} cannot have both automatic failover and homes that are spread by hash. Name one region with --home, or use --failover manual`,
    );
}

function requireSurvival({ local: { ports } }: Operation, { prefix }: Scope): void {
  const risk = ports.siteRisk();
  if (risk === null) return;
  throw RegionError.withNextStep(
    'not-ready',
    `the region ${ports.describe().name} cannot provide automatic failover for ${prefix}: ${risk.problem}. ` +
      'It needs running voters in three sites (docs/regions/stretched-cluster.md). Check `env-cli cluster status` there',
  );
}
