import {
  adoptPlacement,
  catchUp,
  findPlacement,
  moveHome,
  type PlacementRequest,
  rejoin,
  removePlacement,
  removeRegion,
  setPlacement,
} from '@env-cli/federation';
import type { Scope } from '@env-cli/regions';

import type { Random } from '../random.ts';
import type { Applied, Cluster } from './cluster.ts';
import { eventsOf } from './commands.ts';
import { add, forceMove, request } from './operators.ts';
import type { World } from './world.ts';

/** Random choices for one fault. */
export interface Target {
  readonly world: World;
  readonly random: Random;
  readonly scope: Scope & Pick<PlacementRequest, 'merge'>;
  /** A region that is the home of the scope in its own view, or any region if there is none. */
  readonly home: Cluster;
  /** Not the home. */
  readonly other: Cluster;
  readonly any: Cluster;
}

const yearMs = 365 * 86_400_000;

/** Faults and requests of administrators. Several run at the same time, and each undoes its outage before it resolves. */
export const faults: Readonly<Record<string, (target: Target) => unknown>> = {
  'cut of a region': (target) => later(target, target.world.links.isolate(target.any.name)),
  'cut of a link': (target) => later(target, target.world.links.isolate(target.home.name, [target.other.name])),
  'cut of one direction': (target) => later(target, target.world.links.cut(target.any.name, target.other.name)),
  'broken streams': ({ world }) => world.links.breakCalls(0.7),
  'leader change': ({ any }) => any.isRunning && any.elect(),
  'two managers': ({ any, random }) => any.isRunning && any.elect(random.below(3_000)),
  outage: (target) => outage(target, target.any),
  'unreliable proposals': (target) => {
    target.any.proposalFaultRate = 0.2;
    return later(target, () => (target.any.proposalFaultRate = 0));
  },
  compaction: ({ world, any }) => world.compact(any.name),
  'away longer than the log': async (target) => {
    await outage(target, target.other);
    target.world.compact(target.home.name);
  },
  'compaction during a fill': async (target) => {
    if (!(await nextFill(target))) return;
    await later(target, target.world.links.isolate(target.home.name));
    target.world.compact(target.home.name);
  },
  'full quota': (target) => {
    target.other.isFull = true;
    return later(target, () => (target.other.isFull = false));
  },
  'no master key': (target) => {
    target.other.keys.mode = 'locked';
    target.world.links.breakCalls(1);
    return later(target, () => (target.other.keys.mode = 'encrypted'));
  },
  'wrong clock': (target) => {
    target.any.clockOffsetMs = target.random.pick([yearMs, -yearMs, 3_000, -3_000]);
    return later(target, () => (target.any.clockOffsetMs = 0));
  },
  restore: async (target) => {
    const { world, any, random } = target;
    const backup = world.backup(any.name);
    await later(target, () => world.restore(backup));
    await request(world, any, 'rejoin', (operation) => rejoin(operation, { alone: random.chance(0.5) }));
  },
  'planned move': move,
  'interrupted move': async (target) => {
    const { world, random, home, other } = target;
    world.scheduler.spawn(move(target));
    const isHanded = await next(target, ({ body }) => eventsOf(body).some(({ kind }) => kind === 'hand-home'));
    if (isHanded)
      await Promise.all([outage(target, random.pick([home, other])), random.chance(0.5) && force(target, target.any)]);
  },
  'forced move': (target) =>
    Promise.all([later(target, target.world.links.isolate(target.home.name)), force(target, target.other)]),
  'forced moves on two sides': (target) => {
    const { world, home, other, any } = target;
    const cuts = [home, other].map(({ name }) => later(target, world.links.isolate(name)));
    return Promise.all([...cuts, force(target, other), force(target, any)]);
  },
  'new copies': (target) => {
    const names = target.world.clusters.map(({ name }) => name).filter(() => target.random.chance(0.5));
    return place(target, target.home, { stay: [], copies: target.random.chance(0.4) ? 'all' : names });
  },
  'new placement': (target) =>
    Promise.all([target.any, target.other].map((cluster) => place(target, cluster, { force: target.random.chance(0.8) }))),
  'removed placement': ({ world, home, scope }) =>
    request(world, home, 'remove placement', (operation) => removePlacement(operation, scope)),
  'narrowed residency': narrow,
  'residency narrowed during a fill': async (target) => (await nextFill(target)) && narrow(target),
  // Only the first region removes others. Two regions that remove each other divide the federation on purpose.
  'removed region': async (target) => {
    const { world, any } = target;
    await request(world, world.clusters[0]!, 'remove region', (operation) => removeRegion(operation, any.name));
    await later(target, () => undefined);
    await add(world, world.clusters[0]!, any.name);
  },
  adoption: ({ world, other, scope }) => request(world, other, 'adopt', (operation) => adoptPlacement(operation, scope)),
  delay: (target) =>
    place(target, target.home, { delays: [{ region: target.other.name, ms: target.random.pick([0, 2_000, 4_000]) }] }),
  'catch-up': ({ world, home, scope }) => request(world, home, 'catch up', (operation) => catchUp(operation, scope)),
};

/** Some outages last longer than the time after which a region counts as silent. */
export async function later({ world, random }: Target, end: () => unknown): Promise<void> {
  await world.scheduler.sleep(random.below(random.pick([2_000, 8_000, 18_000])));
  end();
}

function outage(target: Target, cluster: Cluster): Promise<void> {
  cluster.stop();
  return later(target, () => target.world.clusters.includes(cluster) && cluster.elect());
}

/** Resolves right after the next matching command, or with false if there is none soon. */
function next({ world }: Target, matches: (applied: Applied) => boolean): Promise<boolean> {
  return new Promise((resolve) => {
    const end = (isFound: boolean): void => {
      world.observers.delete(observer);
      resolve(isFound);
    };
    const observer = (applied: Applied): void => void (applied.result.kind === 'applied' && matches(applied) && end(true));
    world.observers.add(observer);
    world.scheduler.after(3_000, () => end(false));
  });
}

/** Causes fills, and waits for the start of one or for its first batch. */
async function nextFill(target: Target): Promise<boolean> {
  await place(target, target.home, { copies: [] });
  await target.world.scheduler.sleep(500);
  await place(target, target.home, { copies: 'all', stay: [] });
  const takenMin = target.random.below(2);
  return next(target, ({ cluster }) =>
    [...cluster.federation!.holdings.values()].some(
      (copy) => copy.kind === 'copy' && copy.epoch > 0 && (copy.fill?.takenCount ?? -1) >= takenMin,
    ),
  );
}

function move({ world, home, other, scope }: Target): Promise<string> {
  return request(world, home, 'move', (operation) => moveHome(operation, scope, other.name));
}

function force({ world, random, scope }: Target, to: Cluster): Promise<string> {
  return request(world, to, 'force', (operation) =>
    forceMove(to, operation, { ...scope, acceptsIncomplete: random.chance(0.4) }),
  );
}

function place({ world, scope }: Target, cluster: Cluster, settings: Partial<PlacementRequest>): Promise<string> {
  return request(world, cluster, 'set placement', (operation) => setPlacement(operation, { ...scope, force: true, ...settings }));
}

function narrow(target: Target): Promise<string> {
  const outside = target.random.pick(['forward', 'refuse', 'hide'] as const);
  return place(target, target.home, { stay: target.home.identity.jurisdictions, outside });
}

export function anySpread(random: Random): Pick<PlacementRequest, 'copyCount' | 'isHomeHashed'> {
  return { copyCount: random.between(1, 3), isHomeHashed: random.chance(0.7) };
}

/** Faults that only some kinds of runs have. */
export const furtherFaults: typeof faults = {
  'new spread': respread,
  'home lost during a fill': async (target) => {
    const { world, home, other, scope } = target;
    await faults['away longer than the log']!(target);
    const isHalfFilled = ({ cluster }: Applied): boolean => {
      const copy = cluster === other ? findPlacement(other.federation!, scope)?.holding : undefined;
      return copy?.kind === 'copy' && (copy.fill?.takenCount ?? 0) > 0;
    };
    if (!(await next(target, isHalfFilled))) return;
    // The batches that are on their way must not complete the fill.
    other.isFull = true;
    const heal = world.links.isolate(target.random.pick([home, other]).name);
    await force(target, other);
    other.isFull = false;
    await later(target, heal);
  },
};

function respread(target: Target): Promise<string> {
  const head = findPlacement(target.home.federation!, target.scope)?.placement;
  const manager = head === undefined ? target.home : target.world.cluster(head.tenure.homeName);
  return place(target, manager, { slotCount: head?.slot?.count ?? 3, ...anySpread(target.random) });
}
