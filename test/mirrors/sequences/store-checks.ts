import { restoreRevisionStep } from '@env-cli/environments';
import { readClusterIdentity } from '@env-cli/keyspace';
import {
  custodyOf,
  followedHome,
  isResponsible,
  isStandby,
  type MirrorRow,
  readMirrors,
  selects,
  type Step,
} from '@env-cli/mirroring';
import { decodeUtf8 } from '@env-cli/support';

import { Violation } from '../../../libs/consensus/simulation/src/checks.ts';
import type { Cluster } from '../../../libs/consensus/simulation/src/regions/cluster.ts';
import { namespace } from '../../../libs/consensus/simulation/src/regions/commands.ts';
import { pay } from '../../../libs/consensus/simulation/src/regions/scenario.ts';
import type { World } from '../../../libs/consensus/simulation/src/regions/world.ts';
import { liveIn } from '../../../libs/consensus/simulation/src/regions/write-record.ts';
import { environments, originalValue } from './sequence.ts';
import { Store } from './store.ts';

type Values = ReadonlyMap<string, string>;

/** The values of an environment, by the keys of their objects. */
export function valuesIn(cluster: Cluster, environment: string): Values {
  const values = new Map<string, string>();
  for (const cursor = liveIn(cluster, environment)?.variables(); cursor?.next();)
    values.set(`${environment}:${cursor.name}`, decodeUtf8(cursor.valueBytes));
  return values;
}

/** The rules for one store. They follow from the writes of clients, and never from the origin in a stamp or the history of a cluster. */
export class StoreChecks {
  readonly store: Store;
  readonly #name: string;
  readonly #world: World;
  /** All values that clients have set, by key. */
  readonly #written = new Map<string, Set<string>>();
  /** Keys whose variable a client has removed since the object last rested without a stamp. */
  readonly #removed = new Set<string>();
  /** Keys whose variable a client has removed and not set again. A restored copy can get such a removal much later. */
  readonly #missing = new Set<string>();
  /** The environments that a mirror had delivered at the last rest, if only harmless steps have followed. */
  readonly #served = new Map<string, { readonly region: string; readonly mirror: MirrorRow; readonly keys: readonly string[] }>();
  /** What must have happened to objects at the next rest. */
  readonly #expected = new Map<string, 'deleted' | 'abandoned' | 'released' | 'unstamped'>();
  /** Served keys that have lost their tags since the last rest. */
  readonly #untagged = new Set<string>();
  /** `#written` at the last backup of the region of this store. */
  #backedUp = new Map<string, Set<string>>();
  /** Keys with a value that a restore has lost, until a client changes their variable. */
  readonly #onlyCopies = new Set<string>();

  constructor(name: string, world: World) {
    this.#name = name;
    this.#world = world;
    this.store = new Store(
      world.scheduler,
      () => world.cluster('eu').wallMs,
      (step) => this.#checkStep(step),
    );
  }

  /** `regions` are those that get the write. */
  noteWrite(regions: readonly string[], environment: string, before: Values, after: Values): void {
    const served = this.#served.get(environment);
    for (const key of this.#onlyCopies) if (before.get(key) !== after.get(key)) this.#onlyCopies.delete(key);
    for (const [key, value] of after) {
      this.#written.set(key, new Set(this.#written.get(key)).add(value));
      this.#missing.delete(key);
      if (served !== undefined) this.#expected.delete(key);
    }
    for (const key of before.keys()) {
      if (after.has(key)) continue;
      this.#removed.add(key);
      this.#missing.add(key);
      if (served?.keys.includes(key) && regions.includes(served.region) && served.mirror.definition.onLeave === 'delete')
        this.#expected.set(key, 'deleted');
    }
  }

  /** Removes the stamps of all served objects, as Terraform does. */
  loseTags(): void {
    for (const key of [...this.#served.values()].flatMap(({ keys }) => keys)) {
      const object = this.store.objects.get(key)!;
      Object.assign(object, { stamp: null, version: object.version + 1 });
      this.#untagged.add(key);
    }
  }

  disable(environment: string, variable: string): void {
    const object = this.store.objects.get(`${environment}:${variable}`);
    if (object?.stamp) Object.assign(object, { isDisabled: true, version: object.version + 1 });
  }

  noteBackup(): void {
    this.#backedUp = new Map(this.#written);
  }

  noteRestore(): void {
    for (const [key, { value, stamp }] of this.store.objects)
      if (stamp !== null && !key.startsWith(pay.prefix) && !this.#backedUp.get(key)?.has(value)) this.#onlyCopies.add(key);
  }

  noteEnd(region: string, how: string): void {
    const served = [...this.#served].filter(([, each]) => each.region === region);
    this.disturb();
    for (const [environment, { mirror, keys }] of served) {
      const keepsStamps = how === 'abandon' || (how === 'delete' && mirror.definition.onLeave === 'leave');
      for (const key of this.#keysOf(environment)) {
        const stays = (keepsStamps || how === 'release') && keys.includes(key) && !this.#removed.has(key);
        const isOfOthers = this.store.objects.get(key)?.stamp && !this.#isOwn(key, mirror);
        if (stays) this.#expected.set(key, keepsStamps ? 'abandoned' : 'released');
        else if (!keepsStamps && !isOfOthers) this.#expected.set(key, 'unstamped');
      }
    }
  }

  /** Without the history, a mirror recognises a removal only in a local environment that still exists, and with a complete list. */
  noteCompaction(): void {
    if (this.#untagged.size > 0) this.disturb();
    for (const environment of environments) {
      const region = this.#served.get(environment)?.region;
      const exists = region !== undefined && liveIn(this.#world.cluster(region), environment) !== null;
      if (exists && !environment.startsWith(pay.prefix) && !this.store.listsLate) continue;
      this.#served.delete(environment);
      for (const key of this.#keysOf(environment)) this.#expected.delete(key);
    }
  }

  /** After a restore, a move or a change of a mirror, it can be right to keep the object of a removed variable. */
  disturb(): void {
    this.#untagged.clear();
    this.#served.clear();
    this.#expected.clear();
  }

  checkAtRest(): void {
    const { objects } = this.store;
    const blocked = new Set<string>();
    this.#served.clear();
    for (const cluster of this.#world.clusters) {
      const mirror = readMirrors(cluster.first.tables, null).find(({ definition }) => definition.provider === this.#name);
      if (
        mirror === undefined ||
        mirror.definition.paused ||
        isStandby(mirror, cluster.federation) ||
        custodyOf(mirror).fencedEpoch > 0
      )
        continue;
      // A restore gives a removed placement no new epoch. This is not ideal, because a newer stamp then stops an environment until its next write.
      if (followedHome(mirror, cluster.federation)?.settings.isRemoved && cluster.progress.gaps.length > 0) continue;
      for (const environment of environments.filter((name) => isResponsible(mirror, cluster.federation, name)))
        if (!this.#checkDelivery(cluster, mirror, environment)) for (const key of this.#keysOf(environment)) blocked.add(key);
    }
    for (const [key, fate] of this.#expected) {
      if (blocked.has(key)) continue;
      this.#world.scheduler.count(`checked: ${fate}`);
      if (fate === 'deleted') this.#check(!objects.has(key), 'the object of a removed variable is deleted', key);
      else if (fate !== 'abandoned') this.#check(!objects.get(key)?.stamp, 'the end of a mirror leaves no stamp', key);
      if (fate === 'released' || fate === 'abandoned')
        this.#check(objects.has(key), 'a mirror that is released or abandoned deletes nothing', key);
    }
    this.#expected.clear();
    this.#untagged.clear();
    for (const key of this.#removed) if (!objects.get(key)?.stamp) this.#removed.delete(key);
  }

  /** Returns false if an object blocks the environment. The mirror then deletes none of the others. */
  #checkDelivery(cluster: Cluster, mirror: MirrorRow, environment: string): boolean {
    if (!selects(mirror, environment, liveIn(cluster, environment)?.labels() ?? null)) return true;
    const values = valuesIn(cluster, environment);
    const kept = this.#keysOf(environment).filter((key) => this.#mayBeKept(cluster, mirror, key, values.get(key)));
    let isComplete = kept.length === 0;
    for (const [key, value] of values) {
      if (kept.includes(key)) continue;
      const object = this.store.objects.get(key);
      if (this.#isOwn(key, mirror) && object?.value === value) continue;
      const isForeign =
        object !== undefined && !this.#isOwn(key, mirror) && (object.value !== value || object.manager !== undefined);
      this.#check(isForeign && !this.#untagged.has(key), 'a selected variable is delivered', key);
      isComplete = false;
    }
    if (!isComplete) return false;
    for (const key of this.#keysOf(environment))
      this.#check(values.has(key) || !this.#isOwn(key, mirror), 'an object without a variable has no stamp', key);
    this.#served.set(environment, { region: cluster.name, mirror, keys: [...values.keys()] });
    return true;
  }

  #mayBeKept(
    { progress: { gaps }, first, federation }: Cluster,
    mirror: MirrorRow,
    key: string,
    wanted: string | undefined,
  ): boolean {
    const { stamp, value, isDisabled = false } = this.store.objects.get(key) ?? {};
    if (isDisabled || !stamp || value === wanted) return isDisabled;
    const { epoch } = followedHome(mirror, federation)?.tenure ?? readClusterIdentity(first.tables)!;
    const hasDroppedGap = (gaps[0]?.below ?? 0) >= restoreRevisionStep;
    return stamp.epoch < epoch && (hasDroppedGap || gaps.some(({ below }) => stamp.revision > below));
  }

  #checkStep(step: Step): void {
    const { key, kind } = step;
    const object = this.store.objects.get(key);
    const event = `${kind} of ${object?.createdMs === null ? 'an older' : 'a created'} object`;
    this.#world.scheduler.count(object?.stamp && !object.stamp.origin ? `${event} without origin` : event);
    this.#world.scheduler.trace?.(`store ${this.#name}: ${event} ${key}`);
    if (kind === 'write' || kind === 'delete')
      this.#check(!this.#onlyCopies.has(key), 'a value that a restore has lost stays', key);
    if (kind === 'write' && object?.isDisabled)
      this.#check(decodeUtf8(step.bytes) !== object.value, 'a disabled value stays disabled', key);
    if (object?.createdMs !== null) return;
    const written = this.#written.get(key) ?? new Set();
    this.#check(object.manager === undefined, 'a managed object is left alone', key);
    this.#check(written.has(originalValue), 'an object with another value is left alone', key);
    if (kind === 'delete')
      this.#check(this.#removed.has(key) || this.#missing.has(key), 'an object is deleted only if its variable was', key);
    if (kind !== 'write') return;
    const value = decodeUtf8(step.bytes);
    this.#check(value !== object.value && written.has(value), 'an object is changed only if its variable was', key);
  }

  #keysOf(environment: string): string[] {
    return [...this.#written.keys()].filter((key) => key.startsWith(`${environment}:`));
  }

  #isOwn(key: string, { definition }: MirrorRow): boolean {
    return this.store.objects.get(key)?.stamp?.mirror === `${namespace}/${definition.name}`;
  }

  #check(holds: boolean, rule: string, key: string): void {
    if (!holds) this.#world.scheduler.fail(new Violation(rule, `${key} in the store ${this.#name}`));
  }
}
