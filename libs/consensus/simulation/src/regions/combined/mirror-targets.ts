import { deliveryFactsOf } from '@env-cli/environments';
import {
  deliveryVerdict,
  followedHome,
  isResponsible,
  isSettled,
  isStandby,
  type MirrorRow,
  readDelivery,
  readMirrors,
  readOutbox,
} from '@env-cli/mirroring';

import { Violation } from '../../checks.ts';
import { mirrorDefinition } from '../../outbox-worker.ts';
import type { Cluster } from '../cluster.ts';
import { namespace } from '../commands.ts';
import type { World } from '../world.ts';
import type { Write } from '../write-record.ts';
import { isHomeOf } from '../writers.ts';
import { lacksParentValue } from './link-checks.ts';

const prefix = 'pay/';
const empty = new Uint8Array(0);

interface Target {
  readonly objects: Map<string, Write>;
  /** The highest epoch of a home that has written. The target refuses lower ones. */
  epoch: number;
}

/** One mirror of each kind in each region. The outbox and the verdict are those of the product, and the worker is simulated. */
export class MirrorTargets {
  readonly #world: World;
  readonly #targets = new Map<string, Target>();

  constructor(world: World) {
    this.#world = world;
  }

  create(cluster: Cluster): void {
    for (const name of ['home', 'copies', 'follow-home'] as const) {
      const definition = {
        ...mirrorDefinition,
        name,
        prefix,
        targetKey: `file/${name}`,
        ...(name !== 'home' && { regions: name }),
      };
      cluster.commit({ kind: 'create-mirror', definition });
    }
  }

  /** Stands for the scan of a restored cluster, which removes the objects from after its backup. */
  scan(cluster: Cluster): void {
    for (const mirror of mirrorsOf(cluster).filter(({ definition }) => definition.regions !== 'follow-home')) {
      const { objects } = this.#targetOf(cluster, mirror);
      for (const name of objects.keys()) if (readDelivery(cluster.first.tables, mirror.id, name) === null) objects.delete(name);
    }
  }

  /** Delivers the first rows of each outbox. Some reports are lost. */
  deliver(cluster: Cluster, rowsMax: number): void {
    const { scheduler, record } = this.#world;
    for (const mirror of mirrorsOf(cluster)) {
      const target = this.#targetOf(cluster, mirror);
      if (!this.#isWriter(cluster, mirror)) continue;
      for (const { environment, revision, enqueuedIndex, kind } of readOutbox(cluster.first.tables, mirror.id, '', rowsMax)) {
        if (!isResponsible(mirror, cluster.federation, environment)) continue;
        const write = kind === 'deliver' ? record.of(cluster).at(environment) : null;
        target.epoch = epochOf(cluster, mirror);
        if (write === null) target.objects.delete(environment);
        else target.objects.set(environment, write);
        const report = { mirror: mirror.id, environment, revision, enqueuedIndex, term: 1 };
        const held = { contentHash: empty, remoteVersion: empty, detail: empty };
        if (scheduler.random.chance(0.9))
          cluster.commit(write === null ? { kind: 'withdrawn', ...report } : { kind: 'delivered', ...report, ...held });
      }
    }
  }

  check(cluster: Cluster): void {
    const history = this.#world.record.of(cluster);
    const facts = deliveryFactsOf(cluster.first.tables, cluster.federation);
    const { revision } = cluster.progress;
    for (const mirror of mirrorsOf(cluster).filter((each) => this.#isWriter(cluster, each))) {
      const { objects } = this.#targetOf(cluster, mirror);
      for (const name of history.names(prefix)) {
        const verdict = deliveryVerdict(facts, mirror, name, revision);
        this.#world.scheduler.count(`verdict ${verdict}`);
        if (!isSettled(verdict)) continue;
        const [write, isHome] = [history.at(name), isHomeOf(cluster, name)];
        // docs/regions/mirrors.md: after a move, "`env-cli mirror wait` does not wait for the scan" that withdraws further objects.
        const isKept = objects.has(name) && mirror.definition.regions !== 'follow-home';
        const isOwed = verdict === 'delivered' || isKept || (isHome && write !== null);
        if (isOwed && (objects.get(name) !== write || (isHome && lacksParentValue(cluster, name))))
          throw new Violation(
            'a reported delivery is at the target',
            `${name} is ${verdict} for ${mirror.definition.name} in ${cluster.name}: ${objects.get(name)?.principal}, and ${write?.principal} is served`,
          );
      }
    }
  }

  /** False for a mirror on standby, and for that of an earlier home that is cut off. */
  #isWriter(cluster: Cluster, mirror: MirrorRow): boolean {
    return epochOf(cluster, mirror) >= this.#targetOf(cluster, mirror).epoch;
  }

  #targetOf(cluster: Cluster, mirror: MirrorRow): Target {
    const key = `${mirror.definition.name} ${followedHome(mirror, cluster.federation)?.id ?? cluster.name}`;
    if (!this.#targets.has(key)) this.#targets.set(key, { objects: new Map(), epoch: 0 });
    return this.#targets.get(key)!;
  }
}

function mirrorsOf({ first }: Cluster): MirrorRow[] {
  return readMirrors(first.tables, namespace).filter(({ definition }) => definition.prefix === prefix);
}

function epochOf({ federation }: Cluster, mirror: MirrorRow): number {
  return isStandby(mirror, federation) ? -1 : (followedHome(mirror, federation)?.tenure.epoch ?? 0);
}
