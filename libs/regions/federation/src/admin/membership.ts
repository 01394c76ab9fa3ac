import {
  allPlaced,
  directoryFor,
  type Federation,
  isInside,
  isSlot,
  manages,
  maySee,
  otherRegions,
  ownRegion,
  type Placement,
  type Region,
  regionLimits,
  regionNamePattern,
  standingOf,
} from '@env-cli/regions';
import { shellWord } from '@env-cli/support';

import { askRegion, destinationOf } from '../region-calls.ts';
import { orError, RegionError } from '../region-error.ts';
import { type Survey, surveyAllMembers, surveyRegions } from '../survey.ts';
import { drainRegion, setLeaving } from './departure.ts';
import { takeFormerHome } from './moves.ts';
import { activeFederation, type Operation, regionNamed, requireFreeNames } from './operation.ts';
import { configure } from './settings.ts';
import { sharedElsewhere } from './shared-placements.ts';

export interface AddedRegion {
  readonly name: string;
  /** Can be empty for a region that the federation has already. */
  readonly addresses: readonly string[];
  /** Adds the region although it has environments with the names of placements. */
  readonly force: boolean;
}

/** Adds a region, and gives it the placements of this home that have copies in all regions. Each other home repeats the request. */
export async function addRegion(operation: Operation, request: AddedRegion): Promise<void> {
  const { local } = operation;
  const { name } = request;
  if (!regionNamePattern.test(name))
    throw new RegionError('invalid', `${shellWord(name)} is not the name of a region: 1 to 32 characters of a-z, 0-9 and -`);
  if (name === local.ports.describe().name) throw RegionError.withNextStep('invalid', `${name} is this region. Name another one`);
  if ((await local.federation('strong')) === null) await beginFederation(operation, request);
  const before = await activeFederation(operation);
  const known = otherRegions(before).find((region) => region.name === name);
  if (known === undefined) await join(operation, before, request);
  else if (request.addresses.length > 0) await requireSameCluster(operation, before, { ...known, addresses: request.addresses });

  const federation = await activeFederation(operation);
  const region = regionNamed(federation, name);
  await setLeaving(operation, federation, region, false);
  for (const { placement, holding } of allPlaced(federation)) {
    const { settings } = placement;
    if (manages(federation, { placement, holding }) && settings.copiesToAll && isInside(settings, region))
      await configure(operation, placement, { copies: [...new Set([...settings.copies, name])].toSorted() });
  }
}

async function beginFederation({ local, propose, signal }: Operation, request: AddedRegion): Promise<void> {
  const words = Array.from({ length: 4 }, () => Math.floor(local.ports.random() * 2 ** 32));
  const federation = words.map((word) => word.toString(16).padStart(8, '0')).join('');
  // A wrong address or certificate must change nothing.
  await askRegion(local, destinationOf(request), 'check', { federation, scopes: [] }, signal);
  await local.change(
    { kind: 'join', federation, region: local.newRecord([]), directory: { regions: [], placements: [] } },
    propose,
  );
}

async function join({ local, propose, signal }: Operation, federation: Federation, request: AddedRegion): Promise<void> {
  const { regionsMax, knownRegionsMax } = regionLimits;
  if (otherRegions(federation).length + 1 >= regionsMax)
    throw RegionError.withNextStep('invalid', `a federation has at most ${regionsMax} regions. Remove one first`);
  if (federation.regions.filter(({ name }) => name !== request.name).length >= knownRegionsMax)
    throw RegionError.withNextStep(
      'invalid',
      `a federation remembers at most ${knownRegionsMax} names of regions. Use the name of a removed one`,
    );
  const to = destinationOf(request);
  const { peer } = await askRegion(local, to, 'check', { federation: federation.id, scopes: [] }, signal);
  if (!request.force) {
    const shown = federation.placements.filter(
      (each) => !isSlot(each) && !each.settings.isRemoved && maySee(each.settings, peer),
    );
    const scopes = shown.map(({ namespace, prefix }) => ({ namespace, prefix }));
    const { body } = await askRegion(local, to, 'check', { federation: federation.id, scopes }, signal);
    // The region knows these placements if an earlier attempt was interrupted.
    requireFreeNames(peer.name, { taken: body.taken.filter(({ by }) => by === 'environments') });
  }
  const { body } = await askRegion(
    local,
    to,
    'join',
    { federation: federation.id, directory: directoryFor(federation, peer) },
    signal,
  );
  await local.learn({ regions: [{ ...body.region, ...peer }], placements: [] }, peer, propose);
}

async function requireSameCluster({ local, signal }: Operation, federation: Federation, region: Region): Promise<void> {
  const error = (await surveyRegions(local, federation, signal, [region])).unreached[0]?.error;
  if (error === undefined) return;
  if (error.code !== 'rejected') throw error;
  throw RegionError.withNextStep(
    'not-ready',
    `the federation has another cluster with the name ${region.name}. Remove it first with \`env-cli region remove ${region.name}\``,
  );
}

/** Removes another region, after its slots have moved. It deletes its copies when it learns of this. */
export async function removeRegion(operation: Operation, name: string): Promise<void> {
  const before = await activeFederation(operation);
  regionNamed(before, name);
  if (name === before.name)
    throw RegionError.withNextStep('invalid', `${name} is this region. Run the command in a region that stays`);
  const survey = await surveyAllMembers(operation.local, before, operation.signal);
  const federation = await activeFederation(operation);
  const region = regionNamed(federation, name);
  requireNoHome(federation, survey, name);
  await drainRegion(operation, federation, region);
  await operation.local.learn(
    { regions: [{ ...region, isRemoved: true }], placements: [] },
    ownRegion(federation),
    operation.propose,
  );
}

function requireNoHome(federation: Federation, { reached }: Survey, name: string): void {
  const isHomed = ({ settings, tenure }: Placement): boolean =>
    !settings.isRemoved && tenure.homeName === name && !isUntakeable(federation, settings, name);
  const homed = federation.placements.find((placement) => !isSlot(placement) && isHomed(placement));
  if (homed !== undefined)
    throw RegionError.withNextStep(
      'not-ready',
      `the region ${name} is the home of ${homed.prefix}. Move or remove that placement first`,
    );
  // Other regions send the records of hidden placements without their prefixes, and this region does not store them.
  const hidden = reached.flatMap(({ state }) => state.directory.placements).filter(({ id }) => !federation.holdings.has(id));
  for (const records of Map.groupBy(hidden, ({ id }) => id).values()) {
    const newest = records.toSorted((a, b) => b.tenure.epoch - a.tenure.epoch || b.settings.stamp - a.settings.stamp)[0]!;
    if (isHomed(newest) && !records.some(({ settings }) => settings.isRemoved))
      throw RegionError.withNextStep(
        'not-ready',
        `the region ${name} is the home of a placement that is hidden from this region. Run the command in a region with the jurisdiction ${newest.settings.stay.join(' or ')}`,
      );
  }
}

/** No other region is in the jurisdiction. A new cluster under the same name can take the home later. */
function isUntakeable({ regions }: Federation, settings: Parameters<typeof isInside>[0], name: string): boolean {
  return !regions.some((region) => !region.isRemoved && region.name !== name && isInside(settings, region));
}

/**
 * Lets a restored region continue. It becomes the home of its placements again, with the newest state among its backup and the
 * copies. With `alone`, it does not wait for regions that do not respond, and their newer writes become conflicts.
 */
export async function rejoin(operation: Operation, { alone }: { readonly alone: boolean }): Promise<void> {
  const { local, propose, signal } = operation;
  const restored = await local.federation('strong');
  if (restored === null || (standingOf(restored) !== 'restored' && restored.formerNumbers.length === 0))
    throw new RegionError('not-ready', 'this region was not restored from a backup');
  if (standingOf(restored) === 'active' && formerHomes(restored).length === 0) return;
  // The first round learns of the regions that joined or left after the backup.
  await surveyRegions(local, restored, signal);
  const informed = (await local.federation('any'))!;
  const survey = await surveyRegions(local, informed, signal);
  const [missing] = survey.unreached;
  if (missing !== undefined && !alone) {
    const problem = `the region ${missing.region.name} can have newer writes than the backup, but ${missing.error.message}`;
    throw RegionError.withNextStep('unreached', `${problem}. Try again, or continue without it with --alone`);
  }
  if (standingOf(informed) === 'restored')
    await local.change({ kind: 'rejoin', region: local.newRecord(informed.regions), refills: sharedElsewhere(survey) }, propose);
  // One placement must not keep the others without a home.
  let failure: RegionError | null = null;
  for (const id of formerHomes(await activeFederation(operation))) {
    const result = await orError(takeFormerHome(operation, survey, id));
    if (result instanceof RegionError) failure ??= result;
  }
  if (failure !== null) throw failure;
}

/** The placements whose home is this region under an earlier number. */
function formerHomes({ placements, name, number }: Federation): number[] {
  return placements
    .filter(({ settings, tenure }) => !settings.isRemoved && tenure.homeName === name && tenure.home !== number)
    .map(({ id }) => id);
}
