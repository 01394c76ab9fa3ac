import { allPlaced, type Federation, isSlot, manages, type Placed, type Region, type Scope, standingOf } from '@env-cli/regions';
import { shellWord } from '@env-cli/support';

import type { LocalRegion } from '../local-region.ts';
import type { ResponseOf } from '../messages.ts';
import type { Propose } from '../ports.ts';
import { RegionError } from '../region-error.ts';

/** One request of an administrator. Any member can run it. It throws a `RegionError` if it refuses, and can be repeated. */
export interface Operation {
  readonly local: LocalRegion;
  /** Proposes with the identity and the rights of the caller. */
  readonly propose: Propose;
  readonly signal: AbortSignal;
}

export async function activeFederation({ local }: Operation): Promise<Federation> {
  const federation = await local.federation('strong');
  if (federation === null)
    throw RegionError.withNextStep(
      'not-ready',
      'this region belongs to no federation. Add another one with `env-cli region add NAME HOST:PORT`',
    );
  const standing = standingOf(federation);
  if (standing === 'restored')
    throw RegionError.withNextStep('not-ready', 'this region was restored from a backup. Run `env-cli region rejoin` first');
  if (standing === 'removed')
    throw RegionError.withNextStep(
      'not-ready',
      'this region was removed from its federation. Run `env-cli region add` in one of the other regions',
    );
  return federation;
}

export function regionNamed({ regions }: Federation, name: string): Region {
  const live = regions.filter(({ isRemoved }) => !isRemoved);
  const region = live.find((each) => each.name === name);
  if (region !== undefined) return region;
  throw RegionError.withNextStep(
    'unknown-region',
    `the federation has no region ${shellWord(name)}. Use one of ${live.map((each) => each.name).join(', ')}`,
  );
}

/** The placement with exactly this scope, or null. Of two that were created during a cut, it is the one that is in effect here. */
export function findPlacement(federation: Federation, { namespace, prefix }: Scope): Placed | null {
  const found = allPlaced(federation).filter(
    ({ placement, holding }) =>
      placement.namespace === namespace &&
      placement.prefix === prefix &&
      !isSlot(placement) &&
      !placement.settings.isRemoved &&
      holding.kind !== 'reserved',
  );
  return found.find(({ holding }) => holding.kind !== 'blocked') ?? found[0] ?? null;
}

export function requirePlacement(federation: Federation, scope: Scope): Placed {
  const placed = findPlacement(federation, scope);
  if (placed !== null) return placed;
  throw RegionError.withNextStep(
    'unknown-placement',
    `there is no placement ${shellWord(scope.prefix)} in the namespace ${scope.namespace}. List them with \`env-cli placement list\``,
  );
}

export function requireHome(federation: Federation, scope: Scope): Placed {
  const placed = requirePlacement(federation, scope);
  if (manages(federation, placed)) return placed;
  const { homeName, start } = placed.placement.tenure;
  if (start !== null && homeName !== federation.name)
    throw RegionError.withNextStep('not-home', `the home of ${scope.prefix} is the region ${homeName}. Run the command there`);
  throw RegionError.withNextStep(
    'not-ready',
    `${scope.prefix} has no home until its move to ${homeName} ends. Check \`env-cli region status\``,
  );
}

/** Refuses names that another region has. */
export function requireFreeNames(regionName: string, { taken: [first] }: ResponseOf<'check'>): void {
  if (first === undefined) return;
  const { prefix, by } = first;
  if (by === 'placement')
    throw RegionError.withNextStep(
      'overlap',
      `${prefix} overlaps a placement that the region ${regionName} knows. Choose another prefix`,
    );
  throw RegionError.withNextStep(
    'names-exist',
    `the region ${regionName} has environments of its own under ${prefix}. List them there with \`env-cli list ${scopeWords(first)}\`, ` +
      `and delete or rename them. Its schemas for such names count too. With --force, they stay local until you run \`env-cli placement adopt ${scopeWords(first)}\` there`,
  );
}

/** Names a placement in a proposed command. The namespace is always there, because a context can have another default. */
export function scopeWords({ namespace, prefix }: Scope): string {
  return `${shellWord(prefix)} -n ${shellWord(namespace)}`;
}
