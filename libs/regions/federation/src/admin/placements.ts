import { defaultLimits, positionOf, validateEnvironmentName, validateNamespace } from '@env-cli/environments';
import {
  allPlaced,
  type Federation,
  isInEffect,
  mayHold,
  maySee,
  nextStamp,
  otherRegions,
  overlapping,
  overlaps,
  ownRegion,
  type Placement,
  regionLimits,
  type Scope,
  slotsOf,
} from '@env-cli/regions';
import { shellWord } from '@env-cli/support';

import { askRegion, destinationOf } from '../region-calls.ts';
import { orError, RegionError } from '../region-error.ts';
import { type FailoverRequest, withFailover } from './failover.ts';
import { activeFederation, findPlacement, type Operation, requireFreeNames, requireHome, requirePlacement } from './operation.ts';
import { requireFittingPolicies, requireUncutLinks } from './placed-links.ts';
import { configure, defaultSettings, settingsAfter, type SettingsRequest, withTable } from './settings.ts';
import { requireShareable } from './shared-placements.ts';
import { requireGathered, type SpreadRequest, withSpread } from './spread-settings.ts';
import { requireNoWaitingChange } from './waiting-changes.ts';

export interface PlacementRequest extends Scope, SettingsRequest, SpreadRequest, FailoverRequest {
  /** Creates the placement although a region does not respond, or has environments with its names. */
  readonly force: boolean;
}

/** Creates a placement with this region as its home, or changes one at its home. */
export async function setPlacement(operation: Operation, request: PlacementRequest): Promise<void> {
  const federation = await activeFederation(operation);
  if (findPlacement(federation, request) !== null) {
    const { placement } = requireHome(federation, request);
    const changed = withSpread(settingsAfter(federation, placement.settings, request), request, { isNew: false });
    await configure(operation, placement, withFailover(operation, changed, request));
    return;
  }
  const { local, propose } = operation;
  const { namespace, prefix } = request;
  requireNewScope(federation, request);
  const merge = request.merge === 'any' ? 'variable' : (request.merge ?? null);
  const chosen = settingsAfter(federation, { ...defaultSettings, merge }, { ...request, copies: request.copies ?? 'all' });
  const spread = withTable(federation, request, withSpread(chosen, request, { isNew: true }));
  const settings = withFailover(operation, spread, request);
  requireSpace(federation, settings.spread?.table.length ?? 0);
  await requireUncutLinks(operation, request, settings);
  const id = local.randomId();
  // The targets of mirrors can still have stamps with the epoch of a removed placement.
  const earlier = federation.placements.filter((placement) => overlaps(placement, request)).map(({ tenure }) => tenure.epoch);
  const epoch = nextStamp(Math.max(0, ...earlier), local.ports.random());
  await local.change({ kind: 'reserve', id, namespace, prefix, settings, epoch }, propose);
  try {
    // After the reservation, apply refuses the schemas and links that these searches look for.
    await requireFittingPolicies(operation, request, merge === null ? 'own' : 'shared');
    if (merge !== null) await requireShareable(operation, federation, request);
    if (merge !== null || settings.spread !== undefined)
      await requireNoWaitingChange(
        operation,
        request,
        'They need one home that stays. Wait for them, or create a placement that is neither shared nor spread',
      );
    await askForNames(operation, federation, request, { id, settings });
    await local.change({ kind: 'confirm', id }, propose);
  } catch (error) {
    // If this fails too, the leader ends the reservation later.
    await orError(local.change({ kind: 'abandon', id }));
    throw error;
  }
}

function requireNewScope(federation: Federation, scope: Scope): void {
  const { namespace, prefix } = scope;
  if (validateNamespace(namespace) !== null)
    throw new RegionError('invalid', `${shellWord(namespace)} is not the name of a namespace`);
  if (!prefix.endsWith('/') || validateEnvironmentName(`${prefix}a`, defaultLimits) !== null)
    throw new RegionError(
      'invalid',
      `the prefix ${shellWord(prefix)} must be the first segments of environment names and end with /, such as payments/`,
    );
  const other = overlapping(federation, scope);
  if (other !== null)
    throw RegionError.withNextStep(
      'overlap',
      `${prefix} overlaps the placement ${other.prefix}, whose home is ${other.tenure.homeName}. Choose another prefix, or change that placement`,
    );
  if (allPlaced(federation).some(({ placement, holding }) => isInEffect(holding) && overlaps(placement, scope)))
    throw RegionError.withNextStep(
      'not-ready',
      `this region still deletes its copy of a removed placement under ${prefix}. Try again later`,
    );
}

function requireSpace(federation: Federation, slotCount: number): void {
  if (federation.placements.filter(({ settings }) => !settings.isRemoved).length + slotCount >= regionLimits.placementsMax)
    throw RegionError.withNextStep(
      'invalid',
      `a federation has at most ${regionLimits.placementsMax} placements, and each slot counts as one. Remove one, or use shorter prefixes or fewer --slots`,
    );
}

async function askForNames(
  { local, signal }: Operation,
  federation: Federation,
  { namespace, prefix, force }: PlacementRequest,
  { id, settings }: Pick<Placement, 'id' | 'settings'>,
): Promise<void> {
  const request = { federation: federation.id, scopes: [{ namespace, prefix }], reservation: id };
  const regions = otherRegions(federation).filter((region) => maySee(settings, region));
  const hidden = settings.outside === 'hide' ? { settings } : undefined;
  const responses = await Promise.all(
    regions.map((region) => orError(askRegion(local, destinationOf(region, hidden), 'check', request, signal))),
  );
  for (const [at, response] of responses.entries()) {
    const { name } = regions[at]!;
    if (!(response instanceof RegionError))
      requireFreeNames(name, { taken: response.body.taken.filter(({ by }) => !force || by === 'placement') });
    else if (!force)
      throw RegionError.withNextStep(
        'unreached',
        `cannot check whether the region ${name} has names under ${prefix}: ${response.message}. Try again, or skip the check with --force`,
      );
  }
}

/** Removes a placement at its home. The home keeps the environments, and the other regions delete their copies. */
export async function removePlacement(operation: Operation, scope: Scope): Promise<void> {
  const federation = await activeFederation(operation);
  const { placement } = requireHome(federation, scope);
  requireGathered(federation, placement);
  await configure(operation, placement, { isRemoved: true });
}

/** Lets the delayed copies take all changes up to now. Later changes are delayed again. It runs at the home. */
export async function catchUp(operation: Operation, scope: Scope): Promise<void> {
  const { placement } = requireHome(await activeFederation(operation), scope);
  if (placement.settings.delays.length === 0) return;
  await configure(operation, placement, {
    releasedMs: await operation.local.read('any', (_, tables) => positionOf(tables).peopleTimeMs),
  });
}

/** Replaces the own environments of this region that block a placement. Those that differ from the home's become conflicts. */
export async function adoptPlacement(operation: Operation, scope: Scope): Promise<void> {
  const federation = await activeFederation(operation);
  const placed = requirePlacement(federation, scope);
  const { placement } = placed;
  const blocked = [placed, ...slotsOf(federation, placement)].filter((each) => each.holding.kind === 'blocked');
  const { holding } = blocked[0] ?? placed;
  if (holding.kind !== 'blocked')
    throw RegionError.withNextStep(
      'not-ready',
      `no environments of the region ${federation.name} block ${scope.prefix}. \`env-cli region status\` names the regions to run this in`,
    );
  if (holding.by === 'placement')
    throw RegionError.withNextStep(
      'overlap',
      `${scope.prefix} overlaps another placement. Remove one of them with \`env-cli placement remove\``,
    );
  if (!mayHold(placement.settings, ownRegion(federation)))
    throw RegionError.withNextStep(
      'not-ready',
      `the region ${federation.name} gets no copy of ${scope.prefix}. Delete or rename its own environments with this prefix`,
    );
  if (placed.holding.kind === 'blocked') await requireFittingPolicies(operation, scope, 'adopted');
  for (const each of blocked) await operation.local.change({ kind: 'adopt', id: each.placement.id }, operation.propose);
}
