import { isOwnFor, type ObservedKey, type ObservedTarget, type Step, type StepResult } from '@env-cli/mirroring';
import {
  contentHash,
  type ImportedVariable,
  type ObjectsRequest,
  type ProviderContext,
  type ReadCalls,
  type StoredObject as ListedObject,
  TargetDenial,
  TargetError,
  type WriteCalls,
} from '@env-cli/outbox';
import { type StepOf, stepResults, type StoreCalls } from '@env-cli/provider-common';
import { isUtf8 } from '@env-cli/support';

import type { KubernetesTarget } from './kubernetes-target.ts';
import { managerOf } from './object-manager.ts';
import type { Objects } from './objects.ts';
import { RollbackCopies } from './rollback-copies.ts';
import type { Rollouts } from './rollouts.ts';
import {
  bytesOf,
  type DataCodec,
  dataOf,
  deliveredDataOf,
  type ObjectData,
  type ObjectMetadata,
  ownDataOf,
  stampOf,
  type StoredObject,
} from './stamped-object.ts';

/** Stands for the hash of data that is not text. No real hash is equal to it. */
const binaryHash = 'binary';

/**
 * Secrets or ConfigMaps of one namespace, one for each environment. Variables that other programs add to an object stay. Annotations of the
 * object contain its stamp and the names of the variables that the mirror owns.
 */
export class ObjectStore implements StoreCalls {
  readonly #target: KubernetesTarget;
  readonly #context: ProviderContext;
  readonly #objects: Objects;
  readonly #copies: RollbackCopies;
  /** Null: the mirror restarts no workloads. */
  readonly #rollouts: Rollouts | null;

  constructor(target: KubernetesTarget, context: ProviderContext, objects: Objects, rollouts: Rollouts | null) {
    this.#target = target;
    this.#context = context;
    this.#objects = objects;
    this.#copies = new RollbackCopies(objects);
    this.#rollouts = rollouts;
  }

  async read(environment: string, keys: readonly string[], calls: ReadCalls): Promise<ObservedTarget> {
    const observed: ObservedKey[] = [];
    for (const key of new Set([...keys, this.#target.names.key(environment, '')])) {
      const object = await this.#objects.get(key, calls);
      if (object === null) continue;
      const stamp = stampOf(object.metadata);
      const isOurs = isOwnFor(stamp, this.#context.owner, environment);
      if (!isOurs && !keys.includes(key)) continue;
      const valueHash = this.#hashOf(deliveredDataOf(object));
      const manager = managerOf(object);
      const found = {
        key,
        stamps: stamp === undefined ? [] : [stamp],
        landed: true,
        valueHash,
        version: object.metadata.resourceVersion,
        ...(manager && { manager }),
      };
      if (!isOurs || stamp.valueHash !== valueHash) observed.push(found);
      // Restarts can be switched off during a rollout. The next write then deletes the content for a rollback.
      else if (this.#rollouts === null)
        observed.push({ ...found, landed: (await this.#copies.get({ key, stamp }, calls)) === null });
      else observed.push({ ...found, ...(await this.#rollouts.observe({ key, stamp }, calls)) });
    }
    return { keys: observed };
  }

  apply(steps: readonly Step[], calls: WriteCalls): Promise<readonly StepResult[]> {
    return stepResults(steps, (step) => ('stamp' in step ? this.#write(step, calls) : this.#withdraw(step, calls)));
  }

  async wasCreated({ key }: ObservedKey, _sinceMs: number, calls: ReadCalls): Promise<boolean> {
    const object = await this.#objects.get(key, calls);
    return object !== null && this.#objects.isCreatorOf(object);
  }

  async imported(
    key: string,
    found: ObservedKey,
    _variables: readonly string[],
    calls: ReadCalls,
  ): Promise<readonly ImportedVariable[] | null> {
    return variablesIn(deliveredDataOf(await this.#objects.getFound(key, found, calls)), this.#objects.codec);
  }

  async countOwned(calls: ReadCalls): Promise<number> {
    let count = 0;
    for await (const { length } of this.#objects.ownStamps(calls)) count += length;
    return count;
  }

  async *ownedEnvironments(calls: ReadCalls): AsyncGenerator<string> {
    for await (const stamps of this.#objects.ownStamps(calls)) yield* stamps.map(({ environment }) => environment);
  }

  async *objects({ environment, withValues }: ObjectsRequest, calls: ReadCalls): AsyncGenerator<ListedObject> {
    const { names } = this.#target;
    const name = environment === null ? null : names.key(environment, '');
    for await (const page of this.#objects.list(name === null ? {} : { fieldSelector: `metadata.name=${name}` }, calls)) {
      for (const metadata of page) {
        if (names.environmentOf(metadata.name) !== null) yield await this.#listed(metadata, withValues, calls);
      }
    }
  }

  async close(): Promise<void> {
    this.#objects.close();
  }

  async #listed(metadata: ObjectMetadata, withValues: boolean, calls: ReadCalls): Promise<ListedObject> {
    const { name: key } = metadata;
    const stamp = stampOf(metadata);
    // A Role can allow single names.
    const read = () =>
      this.#objects.get(key, calls).catch((error: unknown) => {
        if (!(error instanceof TargetDenial)) throw error;
        return { problem: `cannot be read without the permission ${error.permission}` };
      });
    const found = withValues ? await read() : null;
    return {
      key,
      environment: stamp?.environment ?? this.#target.names.environmentOf(key),
      changedMs: null,
      secret: this.#target.object === 'secret',
      ...(found === null || 'problem' in found ? { variables: null, ...found } : this.#valueOf(found)),
      stamps: async () => (stamp === undefined ? [] : [stamp]),
      obstacle: async () => {
        const object = found ?? (await read());
        if (object === null || 'problem' in object) return object;
        if (object.immutable === true) return { problem: 'is immutable' };
        const manager = managerOf(object);
        return manager === undefined ? null : { manager };
      },
    };
  }

  #valueOf({ data }: StoredObject): Pick<ListedObject, 'variables' | 'problem'> {
    const variables = variablesIn(data ?? {}, this.#objects.codec);
    return variables === null
      ? { variables, problem: 'contains binary data, and a variable needs text in UTF-8' }
      : { variables };
  }

  async #write(step: StepOf<'write' | 'mark'>, calls: WriteCalls): Promise<string> {
    const { key } = step;
    const found = step.found === null ? null : await this.#objects.getFound(key, step.found, calls);
    const previous = found === null ? undefined : stampOf(found.metadata);
    const current = isOwnFor(previous, step.stamp, step.stamp.environment) ? previous : undefined;
    const delivered = found === null ? {} : deliveredDataOf(found);
    const wanted = step.kind === 'mark' ? delivered : dataOf(step.bytes, this.#objects.codec);
    const taken = takenNames(found, wanted);
    const data = Object.fromEntries(Object.entries(wanted).filter(([name]) => !taken.includes(name)));
    const stamp = taken.length === 0 ? step.stamp : { ...step.stamp, valueHash: this.#hashOf(data) };
    let version = found?.metadata.resourceVersion ?? '';
    // True if only a rollout is not complete, or if only variables of other programs are missing.
    const isWritten = current !== undefined && current.valueHash === stamp.valueHash && isSame(delivered, data);
    if (!isWritten) {
      const isIntact = found !== null && current?.valueHash === this.#hashOf(delivered);
      if (isIntact) await this.#rollouts?.refuseFailed({ key, stamp: current }, found, stamp, calls);
      if (isIntact) await this.#rollouts?.prepare({ key, stamp: current }, found, calls);
    }
    if (!isWritten || current.origin !== stamp.origin) {
      version = (await this.#objects.write(key, { data, stamp, found }, calls)).resourceVersion;
    }
    if (this.#rollouts === null) await this.#copies.delete({ key, stamp }, calls);
    const running = await this.#rollouts?.advance({ key, stamp: isWritten ? current : stamp }, calls);
    if (taken.length > 0) {
      const problem = `another program added ${taken.join(', ')} to the ${this.#objects.kind}: remove it there, or rename it here`;
      throw new TargetError('refused', `${problem}. All other variables are up to date`);
    }
    // The next read confirms the rollout, and the status then names the workloads.
    if (running !== undefined && running !== '') throw new TargetError('in-progress', running, 0);
    return version;
  }

  async #withdraw({ kind, key, found }: StepOf<'delete' | 'release'>, calls: WriteCalls): Promise<string> {
    const object = await this.#objects.getFound(key, found, calls);
    const stamp = stampOf(object.metadata);
    if (stamp !== undefined) await this.#copies.delete({ key, stamp }, calls);
    if (kind === 'delete') await this.#objects.delete(key, object, calls);
    else await this.#objects.release(object.metadata, [], calls);
    return '';
  }

  #hashOf(data: ObjectData): string {
    const { codec } = this.#objects;
    return variablesIn(data, codec) === null ? binaryHash : contentHash(this.#context.hash, bytesOf(data, codec), '');
  }
}

/** The wanted variables that another program added with another value. The mirror does not replace them. */
function takenNames(found: StoredObject | null, wanted: ObjectData): readonly string[] {
  const own = found === null ? {} : ownDataOf(found);
  const others = Object.entries(found?.data ?? {}).filter(([name]) => !Object.hasOwn(own, name));
  return others.filter(([name, value]) => (wanted[name] ?? value) !== value).map(([name]) => name);
}

/** Null if a value is not text. */
function variablesIn(data: ObjectData, codec: DataCodec): readonly ImportedVariable[] | null {
  const variables = Object.entries(data).map(([name, value]) => ({ name, value: codec.decode(value) }));
  return variables.every(({ value }) => isUtf8(value)) ? variables : null;
}

function isSame(a: ObjectData, b: ObjectData): boolean {
  const names = Object.keys(a);
  return names.length === Object.keys(b).length && names.every((name) => a[name] === b[name]);
}
