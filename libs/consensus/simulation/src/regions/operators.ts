import { isSchemaHead, PolicySet } from '@env-cli/environments';
import {
  addRegion,
  adoptPlacement,
  catchUp,
  findPlacement,
  type Operation,
  RegionError,
  rejoin,
  removePlacement,
  removeRegion,
  setPlacement,
  takeHome,
  takeSlots,
} from '@env-cli/federation';
import { allPlaced, isHead, isSlot, manages, otherRegions, placedById, regionNumbered, standingOf } from '@env-cli/regions';

import type { Cluster } from './cluster.ts';
import { addressOf } from './links.ts';
import { isAllowed, isWithin } from './residency-checks.ts';
import type { World } from './world.ts';

/** Runs a request of an administrator, and counts its outcome. Returns the code of a refusal, or `done`. */
export async function request(
  world: World,
  { name }: Cluster,
  what: string,
  run: (operation: Operation) => Promise<unknown>,
): Promise<string> {
  let outcome = { code: 'done', message: '' };
  try {
    await run(world.admin(name));
  } catch (error) {
    if (!(error instanceof RegionError)) throw error;
    outcome = error;
  }
  world.scheduler.count(`${what}: ${outcome.code}`);
  world.scheduler.trace?.(`${name} ${what}: ${outcome.code} ${outcome.message}`);
  return outcome.code;
}

export function add(world: World, cluster: Cluster, name: string): Promise<string> {
  return request(world, cluster, 'add region', (operation) =>
    addRegion(operation, { name, addresses: [addressOf(name)], force: true }),
  );
}

export async function forceMove(
  { federation }: Cluster,
  operation: Operation,
  move: Parameters<typeof takeHome>[1],
): Promise<void> {
  await (findPlacement(federation!, move)?.placement.slot === undefined ? takeHome : takeSlots)(operation, {
    ...move,
    lostRegions: federation!.regions.map(({ name }) => name),
  });
}

/** Does what only an administrator can do after the faults. It forces no move while the home exists, which would hide a stuck one. */
export async function recover(world: World): Promise<void> {
  const first = world.clusters[0]!;
  for (const cluster of world.clusters)
    if (standingOf(cluster.federation!) === 'restored')
      await request(world, cluster, 'rejoin', (operation) => rejoin(operation, { alone: true }));
  for (const cluster of world.clusters.slice(1)) {
    // A backup from before its return has replaced the region. `region add` asks for this removal.
    if (
      standingOf(cluster.federation!) === 'removed' &&
      otherRegions(first.federation!).some(({ name }) => name === cluster.name)
    )
      await request(world, first, 'remove region', (operation) => removeRegion(operation, cluster.name));
    if (regionNumbered(first.federation!, cluster.federation!.number) === null) await add(world, first, cluster.name);
  }
  for (const cluster of world.clusters) await recoverPlacements(world, cluster);
}

async function recoverPlacements(world: World, cluster: Cluster): Promise<void> {
  const all = allPlaced(cluster.federation!).filter(
    ({ placement, holding }) => !placement.settings.isRemoved && holding.kind !== 'reserved',
  );
  const exists = (number: number): boolean => world.clusters.some(({ federation }) => federation!.number === number);
  for (const { placement, holding } of all) {
    const { settings, tenure } = placement;
    // A planned move must not end if the settings from the other side of a cut exclude its target.
    const isExcluded = !isAllowed(settings, world.cluster(tenure.homeName).identity);
    const hasNoHome = !exists(tenure.home) || (tenure.start === null && (isExcluded || !exists(tenure.previous!.home)));
    if (holding.kind === 'blocked') {
      if (holding.by === 'placement') continue;
      // The refusal of `adopt` asks for this.
      for (const head of new PolicySet(cluster.first.tables).overlapping(placement))
        cluster.commit(
          isSchemaHead(head)
            ? { kind: 'set-policy', name: head.name, policy: null, scopeBefore: head.scope }
            : { kind: 'set-protections', put: [], remove: [head.scope] },
        );
      if (isSlot(placement) || isAllowed(settings, cluster.identity))
        await request(world, cluster, 'adopt', (operation) => adoptPlacement(operation, placement));
    } else if (hasNoHome && isWithin(settings, cluster.identity))
      await request(world, cluster, 'force', (operation) =>
        forceMove(cluster, operation, { ...placement, acceptsIncomplete: true }),
      );
    else if (manages(cluster.federation!, { placement, holding }) && !isSlot(placement)) {
      const isInTheWay = all.some(
        ({ placement: { prefix }, holding: other }) =>
          other.kind === 'blocked' && prefix.startsWith(placement.prefix.slice(0, 3)),
      );
      // A copy cannot confirm that its jurisdiction was widened. A recall ends this.
      const isDoubted = world.clusters.some(({ federation }) => {
        const known = placedById(federation!, placement.id)?.placement;
        return (
          known?.tenure.epoch === tenure.epoch &&
          known.settings.stamp < settings.stamp &&
          !isWithin(known.settings, cluster.identity)
        );
      });
      const recall = { namespace: placement.namespace, prefix: placement.prefix, copies: [], force: false };
      if (isDoubted) await request(world, cluster, 'recall', (operation) => setPlacement(operation, recall));
      if (isInTheWay && isHead(placement))
        await request(world, cluster, 'gather', (operation) => setPlacement(operation, { ...recall, isHomeHashed: false }));
      if (isInTheWay) await request(world, cluster, 'remove placement', (operation) => removePlacement(operation, placement));
      // The changes have times that a wrong clock gave them.
      else if (cluster.progress.peopleTimeMs > cluster.wallMs)
        await request(world, cluster, 'catch up', (operation) => catchUp(operation, placement));
    }
  }
}
