import { setImmediate } from 'node:timers/promises';

import { featureLevelMax, featureLevelMin } from '@env-cli/environments';
import { findPlacement, setPlacement } from '@env-cli/federation';
import { allPlaced, isHead } from '@env-cli/regions';

import { Violation } from '../checks.ts';
import type { Cluster } from './cluster.ts';
import { CombinedWorld } from './combined/combined-world.ts';
import { idleMirrors, namespace } from './commands.ts';
import { damage } from './damage.ts';
import { anySpread, faults, furtherFaults } from './faults.ts';
import { faultsOfRequests, protectedFaults } from './protected/protected-faults.ts';
import { ProtectedWorld } from './protected/protected-world.ts';
import { isManager, playShared, recoverShared, sharedFaults } from './shared/play-shared.ts';
import { sharedScope, SharedWorld } from './shared/shared-world.ts';
import { World } from './world.ts';
import { isHomeOf, prefixes, Writers } from './writers.ts';

/** The time in which faults begin. */
const faultsMs = 20_000;
/** Half of the runs have these too, because most bugs need several of them in a row. */
const faultsOfHomes = ['planned move', 'planned move', 'interrupted move', 'forced move', 'new copies', 'new copies', 'restore'];
/** Writes that take about 70 s, so that a comparison meets them. */
const writesDuringComparison = 200;

/** In one of this many runs, the first placement is spread. */
const spreadEvery = 5;
/** One seed of this many has only a shared placement. */
const sharedEvery = 4;
/** One of this many other seeds has only plain writes, in regions with different feature levels. */
const plainEvery = 3;

/** One run with requests of this many has only planned moves and leader changes. */
const onlyMovesEvery = 4;

const shared = { ...sharedScope, merge: 'variable' } as const;

type Trace = (line: string) => void;

export interface RegionSeeds {
  runs: number;
  events: number;
  virtualMs: number;
  /** How often the runs reached each situation. */
  readonly counts: Record<string, number>;
  failed: { readonly seed: number; readonly message: string } | null;
}

export function isSharedSeed(seed: number): boolean {
  return seed % sharedEvery === 0;
}

export function isSpreadSeed(seed: number): boolean {
  return seed % spreadEvery === 0;
}

/** Runs one federation for each seed, until a rule breaks. */
export function runRegionSeeds(firstSeed: number, goesOn: (runs: number) => boolean, trace?: Trace): Promise<RegionSeeds> {
  return runSeeds(firstSeed, goesOn, (seed) => worldOf(seed, trace));
}

/** Like {@link runRegionSeeds}. Each run has all features, also protections, change requests and temporary values. */
export function runRequestSeeds(firstSeed: number, goesOn: (runs: number) => boolean, trace?: Trace): Promise<RegionSeeds> {
  return runSeeds(firstSeed, goesOn, (seed) => new ProtectedWorld(seed, trace));
}

async function runSeeds(
  firstSeed: number,
  goesOn: (runs: number) => boolean,
  create: (seed: number) => World,
): Promise<RegionSeeds> {
  const seeds: RegionSeeds = { runs: 0, events: 0, virtualMs: 0, counts: {}, failed: null };
  while (seeds.failed === null && goesOn(seeds.runs)) {
    const seed = firstSeed + seeds.runs++;
    const world = create(seed);
    const { scheduler } = world;
    try {
      await scheduler.run(
        world instanceof SharedWorld && !(world instanceof CombinedWorld) ? playShared(world) : play(world, seed),
      );
    } catch (error) {
      seeds.failed = {
        seed,
        message: error instanceof Violation ? error.message : `no unexpected error: ${(error as Error).stack}`,
      };
    }
    seeds.events += scheduler.events;
    seeds.virtualMs += scheduler.nowMs;
    for (const [name, count] of scheduler.counts) seeds.counts[name] = (seeds.counts[name] ?? 0) + count;
    // A run never returns to the event loop.
    await setImmediate();
  }
  return seeds;
}

function worldOf(seed: number, trace?: Trace): World {
  if (isSharedSeed(seed)) return new SharedWorld(seed, trace);
  if ((seed + 1) % plainEvery !== 0) return new CombinedWorld(seed, trace);
  const world = new World(seed, trace);
  world.levelOf = (name) => (name.startsWith('eu') ? featureLevelMin : featureLevelMax);
  return world;
}

async function play(world: World, seed: number): Promise<void> {
  const { scheduler } = world;
  const writers = new Writers(world);
  const work = (): void => {
    writers.writeAny();
    if (world instanceof CombinedWorld) world.work();
  };
  const isSpread = isSpreadSeed(seed);
  await prepare(world, writers, isSpread);
  const state = { hasFaults: true };
  scheduler.spawn(injectFaults(world, seed).then(() => (state.hasFaults = false)));
  for (
    const pauseMsMax = scheduler.random.pick([200, 600, 2_000]);
    state.hasFaults;
    await scheduler.sleep(scheduler.random.below(pauseMsMax))
  )
    work();
  await world.rest(() => recoverShared(world));
  // The copies must also follow afterwards.
  const hasDamage = scheduler.random.chance(0.1);
  if (hasDamage) damageCopies(world);
  for (let left = 20; left > 0; left--) work();
  if (!hasDamage && scheduler.random.chance(0.06)) {
    for (let left = writesDuringComparison; left > 0; left--) {
      await scheduler.sleep(350);
      writers.writeAny();
    }
  }
  await world.rest(() => recoverShared(world));
}

async function prepare(world: World, writers: Writers, isSpread: boolean): Promise<void> {
  const { random } = world.scheduler;
  world.links.delayMsMax = random.pick([5, 100, 300]);
  await world.federate(['eu', 'us', 'eu-2', 'ap'].slice(0, random.pick([2, 3, 3, 3, 4])));
  for (const cluster of world.clusters) {
    cluster.commitMsMax = random.pick([2, 8, 60]);
    // They would double the time of a run with requests.
    if (random.chance(0.25) && !(world instanceof ProtectedWorld)) for (const mirror of idleMirrors) cluster.commit(mirror);
  }
  for (const prefix of prefixes.slice(0, 2)) {
    const home = random.pick(world.clusters);
    writers.writeAll(home, prefix);
    if (random.chance(world instanceof CombinedWorld ? 0.25 : 0.08)) writers.writeLarge(home, prefix);
    await setPlacement(world.admin(home.name), {
      namespace,
      prefix,
      force: false,
      ...(isSpread && prefix === prefixes[0] && { slotCount: random.between(1, 6), ...anySpread(random) }),
    });
  }
  if (!(world instanceof CombinedWorld)) return;
  await setPlacement(world.admin(random.pick(world.clusters).name), { ...shared, force: false });
  for (const cluster of world.clusters) world.mirrors.create(cluster);
}

/** Each run has only some kinds of faults, so that these meet each other often. */
async function injectFaults(world: World, seed: number): Promise<void> {
  const [isSpread, hasOnlyMoves] = [isSpreadSeed(seed), seed % onlyMovesEvery === 1];
  const { scheduler } = world;
  const { random } = scheduler;
  const kinds = Array.from({ length: random.between(2, 12) }, () => random.pick(Object.keys(faults)));
  if (random.chance(0.5)) kinds.push(...faultsOfHomes.filter(() => random.chance(0.7)));
  if (world instanceof CombinedWorld && random.chance(0.5)) kinds.push('away longer than the log', 'home lost during a fill');
  if (world instanceof ProtectedWorld) {
    // Among all other faults, few planned moves succeed.
    if (hasOnlyMoves) kinds.splice(0, Infinity, 'move and return', 'planned move', 'leader change');
    else kinds.push(...faultsOfRequests.filter(() => random.chance(0.6)));
  }
  if (isSpread) kinds.push('new spread', 'new spread', 'removed region');
  const pauseMsMax = random.pick([500, 1_500, 4_000]);
  const running: Promise<unknown>[] = [];
  for (const endMs = scheduler.nowMs + faultsMs; scheduler.nowMs < endMs;) {
    await scheduler.sleep(random.below(pauseMsMax));
    const { clusters } = world;
    const prefix = random.chance(0.6) ? prefixes[0] : random.pick(prefixes);
    const homes = clusters.filter((cluster) => isHomeOf(cluster, prefix) || manages(cluster, prefix));
    const home = random.pick(homes.length > 0 ? homes : clusters);
    const other = random.pick(clusters.filter((cluster) => cluster !== home));
    const any = random.pick(clusters);
    const kind = random.pick(kinds);
    scheduler.count(`fault ${kind}`);
    scheduler.trace?.(`fault ${kind}: ${prefix} home ${home.name}, other ${other.name}, any ${any.name}`);
    const isShared = world instanceof CombinedWorld && sharedFaults.has(kind) && isManager(home) && random.chance(0.25);
    const target = { world, random, scope: isShared ? shared : { namespace, prefix }, home, other, any };
    running.push(Promise.resolve((faults[kind] ?? furtherFaults[kind] ?? protectedFaults[kind]!)(target)));
    scheduler.spawn(running.at(-1)!);
  }
  await Promise.all(running);
}

/** Only at rest, because a move would make the damage the truth. */
function damageCopies(world: World): void {
  const { random } = world.scheduler;
  const cluster = random.pick(world.clusters);
  for (const { placement, holding } of allPlaced(cluster.federation!)) {
    if (holding.kind !== 'copy') continue;
    const names = world.record
      .of(cluster)
      .live(placement)
      .map(({ name }) => name);
    for (const name of names.filter(() => random.chance(0.2)).slice(0, 2)) damage(world, cluster.name, name, 'deleted');
  }
}

function manages({ federation }: Cluster, prefix: string): boolean {
  const placed = findPlacement(federation!, { namespace, prefix });
  return placed?.holding.kind === 'home' && isHead(placed.placement);
}
