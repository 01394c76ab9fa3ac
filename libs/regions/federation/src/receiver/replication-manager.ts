import { readProgress } from '@env-cli/keyspace';
import { type Federation, otherRegions, ownRegion, type Region, standingOf } from '@env-cli/regions';

import type { LocalRegion } from '../local-region.ts';
import { callRegion, destinationOf } from '../region-calls.ts';
import { RegionError } from '../region-error.ts';
import { addSharedTasks } from '../shared/shared-tasks.ts';
import { addSlotTasks } from '../spread/slot-tasks.ts';
import { addCopyTasks } from './copy-tasks.ts';
import { Heartbeats, silentAfterMs } from './heartbeats.ts';
import { addLocalTasks } from './local-tasks.ts';
import { attempt, type Tasks, TaskSet } from './task-set.ts';

/** The shortest time between two reads of the federation, and the longest between two plans. */
const readPauseMs = 20;
const planMsMax = 250;

/**
 * Runs on the leader. It derives its tasks from the replicated state, so a new leader continues at any step. A second manager is
 * harmless, because apply refuses outdated commands.
 */
export class ReplicationManager {
  readonly #local: LocalRegion;
  /** By the number of the region. */
  readonly #heartbeats = new Map<number, Heartbeats>();

  constructor(local: LocalRegion) {
    this.#local = local;
  }

  /** Resolves after `signal` has aborted and all tasks have ended. */
  async run(signal: AbortSignal): Promise<void> {
    const local = this.#local;
    const tasks = new TaskSet(local);
    let planned = { version: 0, atMs: -Infinity };
    while (!signal.aborted) {
      await attempt(local, 'plan', signal, async () => {
        await local.pause(readPauseMs, signal);
        const { appliedCount } = local;
        const { federation, floor } = await local.read('any', (state, tables) => ({
          federation: state,
          floor: readProgress(tables).floor,
        }));
        const atMs = local.ports.clock.monotonicMs();
        if (federation === null) return local.pause(planMsMax, signal);
        if (federation.version !== planned.version || atMs >= planned.atMs + planMsMax) {
          tasks.update(this.#plan(federation, floor, atMs));
          planned = { version: federation.version, atMs };
        }
        return local.advanced(appliedCount, planMsMax, signal);
      });
    }
    await tasks.stop();
  }

  heartbeatsOf({ number }: Pick<Region, 'number'>): Heartbeats {
    let heartbeats = this.#heartbeats.get(number);
    if (heartbeats === undefined)
      this.#heartbeats.set(number, (heartbeats = new Heartbeats(this.#local.ports.clock.monotonicMs())));
    return heartbeats;
  }

  #plan(federation: Federation, floor: number, nowMs: number): Tasks {
    const tasks: Tasks = new Map();
    const standing = standingOf(federation);
    if (standing === 'restored') return tasks;
    addLocalTasks(tasks, this.#local, federation, floor);
    // A silent region is called too, so that the merge after a cut does not wait for a heartbeat.
    addSharedTasks(tasks, this.#local, federation);
    if (standing !== 'active') return tasks;
    const own = ownRegion(federation);
    for (const region of otherRegions(federation)) {
      const run = (signal: AbortSignal): Promise<void> => this.#followNews(federation, region, signal);
      tasks.set(`news ${region.number} ${region.version} ${own.number} ${own.version}`, {
        name: `news from ${region.name}`,
        run,
      });
    }
    const isHeard = (region: Region): boolean => this.heartbeatsOf(region).silentMs(nowMs) < silentAfterMs;
    addCopyTasks(tasks, this.#local, federation, isHeard);
    addSlotTasks(tasks, this.#local, federation, isHeard);
    return tasks;
  }

  async #followNews(federation: Federation, region: Region, signal: AbortSignal): Promise<void> {
    const local = this.#local;
    const heartbeats = this.heartbeatsOf(region);
    const request = { federation: federation.id, region: ownRegion(federation) };
    try {
      for await (const { peer, body } of callRegion(local, destinationOf(region), 'news', request, signal)) {
        if (body.number === region.number) heartbeats.add(body.revision, local.ports.clock.monotonicMs());
        await local.learn(body.directory, peer);
      }
    } catch (error) {
      if (error instanceof RegionError) heartbeats.problem = error.message;
      throw error;
    }
  }
}
