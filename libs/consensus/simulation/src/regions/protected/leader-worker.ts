import { type CommandBody, dueRequests, dueReverts, movedTargetOf, refusalOfHome, requestsAfter } from '@env-cli/environments';
import { RegionError } from '@env-cli/federation';

import type { Cluster } from '../cluster.ts';
import type { Member } from '../member.ts';
import type { World } from '../world.ts';
import { approvers, authors } from './people.ts';

const searchIntervalMs = 250;

/** Stands for the request worker of the leader of each region. It searches with the functions of the product, also in an outdated state. */
export class LeaderWorker {
  /** The regions whose worker does nothing at the moment. */
  readonly stalled = new Set<string>();
  readonly #world: World;
  readonly #busy = new Set<Cluster>();

  constructor(world: World) {
    this.#world = world;
  }

  /** Never resolves. */
  async run(): Promise<void> {
    const { scheduler } = this.#world;
    for (;;) {
      await scheduler.sleep(searchIntervalMs);
      for (const cluster of this.#world.clusters)
        if (cluster.isRunning && !this.stalled.has(cluster.name) && !this.#busy.has(cluster))
          scheduler.spawn(this.#search(cluster));
    }
  }

  async #search(cluster: Cluster): Promise<void> {
    const { random } = this.#world.scheduler;
    const propose = async (task: CommandBody): Promise<void> => {
      const denied = random.chance(0.15) ? [random.pick([...approvers, ...authors]).principal] : [];
      try {
        await cluster.propose(task.kind === 'run-request' ? { ...task, denied } : task);
      } catch (error) {
        if (!(error instanceof RegionError)) throw error;
      }
    };
    this.#busy.add(cluster);
    await Promise.all(tasksOf(cluster.anyMember(), cluster.wallMs).map(propose));
    this.#busy.delete(cluster);
  }
}

/** The commands for everything that is due, or whose home has moved. */
export function tasksOf({ tables, federation }: Member, nowMs: number): CommandBody[] {
  const [requests, places] = [[...dueRequests(tables, nowMs)], [...dueReverts(tables, nowMs)]];
  if (federation?.restoredRevision === null) {
    requests.push(...[...requestsAfter(tables, 'open')].filter((each) => movedTargetOf(federation, each) !== undefined));
    places.push(
      ...[...dueReverts(tables, Infinity)].filter((each) => refusalOfHome(federation, each.namespace, each.environment)),
    );
  }
  return [
    ...requests.map(({ number }): CommandBody => ({ kind: 'run-request', number, denied: [], checks: [] })),
    ...places.map(({ environment }): CommandBody => ({ kind: 'revert', environment, checks: [] })),
  ];
}
