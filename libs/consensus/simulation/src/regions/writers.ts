import type { Operation } from '@env-cli/environments';
import { isHome, placedAt } from '@env-cli/regions';
import { encodeUtf8 } from '@env-cli/support';

import type { Cluster } from './cluster.ts';
import { eventsOf, namespace, setOf } from './commands.ts';
import type { World } from './world.ts';

/** The last one overlaps the one before it. */
export const prefixes = ['pay/', 'shop/', 'web/', 'web/edge/'] as const;

/** Some begin with others, because a repair selects a name by the range from its beginning. */
const suffixes = ['a', 'a1', 'a2', 'b', 'b/c', ...'cdefghijklmno'.split('')];
/** Two such values fill a page. */
const largeValueBytes = 132 * 1024;

/** Clients that write in all regions. No two writes have the same result. */
export class Writers {
  readonly #world: World;
  #count = 0;

  constructor(world: World) {
    this.#world = world;
    // A move is too short for random writes to meet it often.
    world.observers.add(({ cluster, body }) => {
      if (eventsOf(body).some(({ kind }) => kind === 'hand-home'))
        world.scheduler.after(1, () => cluster.isRunning && world.write(cluster.name, this.#operationsOn(cluster, 'pay/a')));
    });
  }

  /** Mostly at a region that is the home. The others refuse the write, or keep the names local. */
  writeAny(): void {
    const { clusters, scheduler } = this.#world;
    const { random } = scheduler;
    const prefix = random.pick([...prefixes, 'pay/', 'local/']);
    const running = clusters.filter(({ isRunning }) => isRunning);
    if (running.some(({ federation }) => federation && placedAt(federation, namespace, prefix)?.placement.slot))
      return this.#writeSlots(running, prefix);
    const candidates =
      prefix === 'local/' || random.chance(0.05) ? running : running.filter((cluster) => isHomeOf(cluster, prefix));
    if (candidates.length === 0) return;
    const cluster = random.pick(candidates);
    if (random.chance(0.06)) return this.writeAll(cluster, prefix);
    const names = new Set([prefix + random.pick(suffixes)]);
    const other = random.pick(prefixes);
    if (random.chance(0.3) && isHomeOf(cluster, other)) names.add(other + random.pick(suffixes));
    this.#world.write(
      cluster.name,
      [...names].flatMap((name) => this.#operationsOn(cluster, name)),
    );
  }

  /** One revision with more changes than a region with many mirrors takes at once. */
  writeAll(cluster: Cluster, prefix: string): void {
    this.#world.write(
      cluster.name,
      suffixes.flatMap((suffix) => this.#operationsOn(cluster, prefix + suffix)),
    );
  }

  /** Gives a prefix three pages. */
  writeLarge(cluster: Cluster, prefix: string): void {
    for (const suffix of ['a0', 'c0', 'f0', 'k0'])
      this.#world.write(cluster.name, [setOf(prefix + suffix, 'LARGE', `${prefix} ${++this.#count}`.padEnd(largeValueBytes))]);
  }

  /** Each region writes some of the names whose home it is, in one revision. */
  #writeSlots(running: readonly Cluster[], prefix: string): void {
    const { random } = this.#world.scheduler;
    for (const cluster of running) {
      const names = suffixes
        .map((suffix) => prefix + suffix)
        .filter((name) => random.chance(isHomeOf(cluster, name) ? 0.2 : 0.002));
      if (names.length > 0)
        this.#world.write(
          cluster.name,
          names.flatMap((name) => this.#operationsOn(cluster, name)),
        );
    }
  }

  #operationsOn(cluster: Cluster, environment: string): Operation[] {
    const { random } = this.#world.scheduler;
    const text = `${environment} ${++this.#count}`;
    const bytes = encodeUtf8(text);
    const set = setOf(environment, random.pick(['A', 'B']), text);
    const deletion: Operation = { kind: 'delete', environment };
    const secret = (): Operation =>
      setOf(environment, 'SECRET', '', {
        secret: true,
        ...cluster.keys.seal({ namespace, environment, variable: 'SECRET' }, bytes),
      });
    if (random.chance(0.2)) return [secret()];
    if (this.#world.record.of(cluster).at(environment) === null || random.chance(0.3)) return [set];
    return random.pick<Operation[]>([
      [deletion],
      [deletion],
      [deletion, set],
      [{ kind: 'unset', environment, variables: ['A', 'SECRET'] }, set],
      [{ kind: 'label', environment, set: [{ key: random.pick(['x', 'y']), value: `v${this.#count}` }], remove: [] }],
      [{ kind: 'label', environment, set: [], remove: ['x'] }, set],
      [{ kind: 'describe', environment, description: bytes }],
      [setOf(environment, 'TYPED', text, { type: 'string', comment: bytes })],
    ]);
  }
}

export function isHomeOf({ federation }: Cluster, prefix: string): boolean {
  const placed = federation && placedAt(federation, namespace, prefix);
  return placed !== null && isHome(federation!, placed);
}
