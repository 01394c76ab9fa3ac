import { correctionsLevel, positionOf } from '@env-cli/environments';
import { hasAutomaticFailover, type Placement, type PlacementSettings, type Scope } from '@env-cli/regions';

import type { SiteRisk } from '../messages.ts';
import { RegionError } from '../region-error.ts';
import type { RegionState } from '../source/region-state.ts';
import { type Operation, scopeWords } from './operation.ts';

export interface FailoverRequest {
  /** `automatic` needs a home that survives the loss of any one site. If absent, it does not change. */
  readonly failover?: 'automatic' | 'manual';
}

/** Why a region cannot be the home of a placement with automatic failover. Null if it can. */
export function failoverRiskOf({ featureLevel, siteRisk }: RegionState): SiteRisk | null {
  if (featureLevel >= correctionsLevel) return siteRisk ?? null;
  return { problem: `it has feature level ${featureLevel}, and needs an upgrade to level ${correctionsLevel}`, isLasting: true };
}

/** Adds the choice of a request to the settings, at the home. Requests without one must work while a site is lost. */
export async function withFailover(
  operation: Operation,
  settings: PlacementSettings,
  request: Scope & FailoverRequest,
): Promise<PlacementSettings> {
  const wasAutomatic = hasAutomaticFailover(settings);
  const isAutomatic = request.failover === undefined ? wasAutomatic : request.failover === 'automatic';
  if (isAutomatic) requireOneHome(settings, request);
  if (request.failover !== undefined) await requireLevel(operation);
  if (request.failover === 'automatic') requireSurvival(operation, request);
  return isAutomatic === wasAutomatic ? settings : { ...settings, failover: { isAutomatic, stamp: settings.stamp } };
}

/** Refuses a planned move that would end an automatic failover. */
export function requireFailoverAt(target: string, state: RegionState, placement: Placement): void {
  const risk = hasAutomaticFailover(placement.settings) ? failoverRiskOf(state) : null;
  if (risk === null) return;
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

/** Also for `manual`: after a forced move to such a region, the others can have a choice that it cannot replace. */
async function requireLevel({ local }: Operation): Promise<void> {
  const level = await local.read('any', (_, tables) => positionOf(tables).featureLevel);
  if (level >= correctionsLevel) return;
  throw RegionError.withNextStep(
    'not-ready',
    `--failover needs feature level ${correctionsLevel}, and the region ${local.ports.describe().name} has level ${level}. ` +
      'Upgrade its members, and check `env-cli cluster level` there',
  );
}

function requireSurvival({ local: { ports } }: Operation, { prefix }: Scope): void {
  const risk = ports.siteRisk();
  if (risk === null) return;
  throw RegionError.withNextStep(
    'not-ready',
    `the region ${ports.describe().name} cannot provide automatic failover for ${prefix}: ${risk.problem}. ` +
      'It needs running voters in three sites (docs/stretched-cluster.md). Check `env-cli cluster status` there',
  );
}
