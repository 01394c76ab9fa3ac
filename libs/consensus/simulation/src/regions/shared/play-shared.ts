import { findPlacement, moveHome, setPlacement, takeHome } from '@env-cli/federation';
import { manages, type MergeUnit } from '@env-cli/regions';

import type { Cluster } from '../cluster.ts';
import { idleMirrors, setOf } from '../commands.ts';
import { faults } from '../faults.ts';
import { recover, request } from '../operators.ts';
import { isAllowed, isWithin } from '../residency-checks.ts';
import type { World } from '../world.ts';
import { sharedEnvironments, sharedScope, type SharedWorld } from './shared-world.ts';
import { SharedWriters } from './shared-writers.ts';

/** The time in which faults begin. */
const faultsMs = 25_000;
const outages = [
  'cut of a region',
  'cut of a link',
  'cut of one direction',
  'broken streams',
  'two managers',
  'unreliable proposals',
  'away longer than the log',
  'full quota',
  'no master key',
  'wrong clock',
  'planned move',
  'forced move',
];
/** These change which regions write. */
const changes = [
  'restore',
  'restore',
  'restore',
  'new copies',
  'new copies',
  'narrowed residency',
  'removed region',
  'removed placement',
  'forced moves on two sides',
];

export const sharedFaults: ReadonlySet<string> = new Set([...outages, ...changes]);

/** One run with only a shared placement. */
export async function playShared(world: SharedWorld): Promise<void> {
  const { scheduler } = world;
  const { random } = scheduler;
  const merge = random.chance(0.25) ? 'environment' : 'variable';
  world.links.delayMsMax = random.pick([5, 100, 300]);
  await world.federate(['eu', 'us', 'eu-2', 'ap', 'sa'].slice(0, random.pick([2, 2, 3, 3, 3, 4, 5])));
  for (const cluster of world.clusters) {
    cluster.commitMsMax = random.pick([2, 8, 60]);
    if (random.chance(0.15)) for (const mirror of idleMirrors) cluster.commit(mirror);
  }
  const { name: home } = random.pick(world.clusters);
  world.write(
    home,
    sharedEnvironments.map((name) => setOf(name, 'OLD', name)),
  );
  await setPlacement(world.admin(home), { ...sharedScope, merge, force: false });

  const writers = new SharedWriters(world);
  const state = { hasFaults: true };
  scheduler.spawn(injectFaults(world, merge).then(() => (state.hasFaults = false)));
  for (const pauseMsMax = random.pick([300, 800, 2_000]); state.hasFaults; await scheduler.sleep(random.below(pauseMsMax)))
    writers.writeAny();
  await world.rest(() => recoverShared(world));
  const backup = random.chance(0.3) ? world.backup(random.pick(world.clusters).name) : null;
  // No later write hides a gap between the last batches.
  for (const cluster of world.clusters) cluster.proposalFaultRate = 0.5;
  for (let left = 15; left > 0; left--, await scheduler.sleep(10)) writers.writeAny();
  await scheduler.sleep(world.links.delayMsMax);
  for (const cluster of world.clusters) cluster.proposalFaultRate = 0;
  await world.rest(() => recoverShared(world));
  if (backup === null) return;
  // The other regions have forgotten the deletions after this backup.
  world.restore(backup);
  await world.rest(() => recoverShared(world));
}

async function injectFaults(world: SharedWorld, merge: MergeUnit): Promise<void> {
  const { scheduler } = world;
  const { random } = scheduler;
  const kinds = Array.from({ length: random.between(2, 6) }, () => random.pick(outages));
  for (let left = random.pick([0, 0, 1, 2, 5]); left > 0; left--) kinds.push(random.pick(changes));
  const pauseMsMax = random.pick([1_500, 4_000, 8_000]);
  const running: Promise<unknown>[] = [];
  for (const endMs = scheduler.nowMs + faultsMs; scheduler.nowMs < endMs;) {
    await scheduler.sleep(random.below(pauseMsMax));
    const { clusters } = world;
    const home = clusters.find(isManager) ?? random.pick(clusters);
    const other = random.pick(clusters.filter((cluster) => cluster !== home));
    const [any, kind] = [random.pick(clusters), random.pick(kinds)];
    scheduler.trace?.(`fault ${kind}: home ${home.name}, other ${other.name}, any ${any.name}`);
    running.push(Promise.resolve(faults[kind]!({ world, random, scope: { ...sharedScope, merge }, home, other, any })));
    scheduler.spawn(running.at(-1)!);
  }
  await Promise.all(running);
}

/** Also follows the alarms for a home that its settings exclude, and for one that no region can fill. */
export async function recoverShared(world: World): Promise<void> {
  await recover(world);
  for (const cluster of world.clusters) {
    const placed = findPlacement(cluster.federation!, sharedScope);
    if (placed?.placement.tenure.home !== cluster.federation!.number) continue;
    const { settings } = placed.placement;
    if (!isManager(cluster))
      await request(world, cluster, 'force', (operation) => takeHome(operation, { ...sharedScope, acceptsIncomplete: true }));
    else if (!isAllowed(settings, cluster.identity)) {
      const inside = world.clusters.find(({ identity }) => isAllowed(settings, identity));
      const keeps = isWithin(settings, cluster.identity) || inside === undefined;
      await request(world, cluster, 'correct the home', (operation) =>
        keeps
          ? setPlacement(operation, { ...sharedScope, stay: [], force: false })
          : moveHome(operation, sharedScope, inside.name),
      );
    }
  }
}

export function isManager({ federation }: Cluster): boolean {
  const placed = findPlacement(federation!, sharedScope);
  return placed !== null && manages(federation!, placed);
}
