import type { Operation } from '@env-cli/environments';
import { descriptionKey, labelKeyPrefix, placedAt } from '@env-cli/regions';
import { encodeUtf8 } from '@env-cli/support';

import type { Cluster } from '../cluster.ts';
import { namespace, setOf } from '../commands.ts';
import { liveIn } from '../write-record.ts';
import { isHomeOf } from '../writers.ts';
import { conflictsOfName, keptIn } from './shared-record.ts';
import { sharedEnvironments, sharedScope, type SharedWorld } from './shared-world.ts';

/** Operations on one environment, and the registers that they write. */
type Change = readonly [operations: readonly Operation[], keys: readonly string[] | 'all'];

/** Five such values fill a message. */
const largeValueBytes = 55 * 1024;

/** Clients in all regions that share the placement. They use few names, so that many writes are concurrent. */
export class SharedWriters {
  readonly #world: SharedWorld;
  readonly #names: readonly string[];
  readonly #valueBytes: number;
  #count = 0;

  constructor(world: SharedWorld) {
    const { random } = world.scheduler;
    this.#world = world;
    this.#names = sharedEnvironments.slice(0, random.pick([2, 6, 16, 16]));
    this.#valueBytes = random.chance(0.05) ? largeValueBytes : 0;
  }

  writeAny(): void {
    const { clusters, scheduler, shared } = this.#world;
    const { random } = scheduler;
    const cluster = random.pick(clusters);
    if (!cluster.isRunning || !isHomeOf(cluster, sharedScope.prefix)) return;
    if (random.chance(0.1)) return this.#dismiss(cluster, random.pick(this.#names));
    const isWhole = placedAt(cluster.federation!, namespace, sharedScope.prefix)!.placement.settings.merge === 'environment';
    const changes = (random.chance(0.03) ? this.#names : [random.pick(this.#names)]).map(
      (name) => [name, ...this.#changeOf(cluster, name)] as const,
    );
    shared.write(
      cluster,
      new Map(changes.map(([name, , keys]) => [name, isWhole ? 'all' : keys])),
      () =>
        this.#world.write(
          cluster.name,
          changes.flatMap(([, operations]) => operations),
        ).kind !== 'refused',
    );
  }

  #dismiss(cluster: Cluster, name: string): void {
    const conflict = conflictsOfName(cluster, name).find(({ lostKeys }) => lostKeys !== undefined);
    if (conflict === undefined) return;
    const before = keptIn(cluster, name);
    cluster.commit({ kind: 'dismiss-conflicts', conflicts: [conflict] }, `d${++this.#count}`);
    const after = keptIn(cluster, name);
    this.#world.scheduler.count('shared dismissal');
    this.#world.shared.settle(
      (written) =>
        written.name === name &&
        (written.head.principal === conflict.principal ||
          (conflict.lostKeys!.includes(written.key) && before.includes(written.text!) && !after.includes(written.text!))),
    );
  }

  #changeOf(cluster: Cluster, environment: string): Change {
    const { random } = this.#world.scheduler;
    const text = `${environment} ${++this.#count}`;
    const variable = random.pick(['A', 'B']);
    const sealed = (): object => ({ secret: true, ...cluster.keys.seal({ namespace, environment, variable }, encodeUtf8(text)) });
    const set = setOf(environment, variable, text.padEnd(this.#valueBytes), random.chance(0.2) ? sealed() : {});
    if (liveIn(cluster, environment) === null) return [[set], 'all'];
    const deletion: Operation = { kind: 'delete', environment };
    if (random.chance(0.3)) return [[set], [variable]];
    return random.pick<Change>([
      [[deletion], 'all'],
      [[deletion], 'all'],
      [[deletion, set], 'all'],
      [[{ kind: 'unset', environment, variables: [variable] }], [variable]],
      [
        [{ kind: 'unset', environment, variables: ['A', 'B'] }, set],
        ['A', 'B'],
      ],
      [[{ kind: 'label', environment, set: [{ key: 'x', value: `v${this.#count}` }], remove: [] }], [`${labelKeyPrefix}x`]],
      [[{ kind: 'label', environment, set: [], remove: ['x'] }], [`${labelKeyPrefix}x`]],
      [[{ kind: 'describe', environment, description: encodeUtf8(text) }], [descriptionKey]],
    ]);
  }
}
