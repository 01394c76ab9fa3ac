import { isOwnFor, type ObservedKey, type ObservedTarget, type Step, type StepResult } from '@env-cli/mirroring';
import {
  contentHash,
  type ImportedVariable,
  type ObjectsRequest,
  type ProviderContext,
  type ReadCalls,
  type StoredObject,
  TargetError,
  type WriteCalls,
} from '@env-cli/outbox';
import {
  changedMeanwhile,
  executeSteps,
  formOf,
  type StepOf,
  type StoreCalls,
  storedValueOf,
  variablesOf,
} from '@env-cli/provider-common';

import type { DockerTarget } from './docker-target.ts';
import type { Rollouts } from './rollouts.ts';
import {
  foreignLabelsOf,
  groupedByKey,
  isOriginal,
  type KeyObjects,
  keyObjectsOf,
  keyOf,
  labelsOf,
  managerOf,
  nameOfRevision,
  originalLabel,
  type SwarmObject,
  variableIn,
} from './swarm-object.ts';
import type { SwarmObjects } from './swarm-objects.ts';

/** Stands for the hash of a value that the engine does not show. It equals no hash. */
const unknownHash = 'unknown';

type Found = ReadonlyMap<string, KeyObjects>;

/**
 * Secrets or configs of a Swarm. Their values cannot change, so the mirror creates a new object for each new value. It deletes the old one when no
 * service uses it.
 */
export class ObjectStore implements StoreCalls {
  readonly #target: DockerTarget;
  readonly #context: ProviderContext;
  readonly #objects: SwarmObjects;
  readonly #rollouts: Rollouts;
  readonly #close: () => void;

  constructor(target: DockerTarget, context: ProviderContext, objects: SwarmObjects, rollouts: Rollouts, close: () => void) {
    this.#target = target;
    this.#context = context;
    this.#objects = objects;
    this.#rollouts = rollouts;
    this.#close = close;
  }

  async read(environment: string, keys: readonly string[], calls: ReadCalls): Promise<ObservedTarget> {
    const found = await this.#find(environment, calls);
    const { note, isLanded } = await this.#rollouts.observe(environment, found, calls);
    const observed = [...found.values()].flatMap((objects): readonly ObservedKey[] => {
      const { key, own } = objects;
      const current = currentOf(objects);
      if (current === undefined || (own.length === 0 && !keys.includes(key))) return [];
      const { stamp, value } = current;
      const manager = managerOf(current);
      const common = {
        key,
        valueHash: this.#hashOf(current),
        version: current.id,
        ...(manager && { manager }),
        ...(value !== null && formOf(this.#target, this.#context.hash, value)),
      };
      if (stamp === undefined) return [{ ...common, stamps: [], landed: true, ...this.#remarkOn(current) }];
      return [{ ...common, stamps: [stamp], landed: own.length === 0 || isLanded(key) }];
    });
    // The note is about the environment, and each key can have one.
    return { keys: observed.map((key, index) => (index === 0 && note !== '' ? { ...key, note } : key)) };
  }

  async apply(steps: readonly Step[], calls: WriteCalls): Promise<readonly StepResult[]> {
    const environment = environmentOf(steps[0]!);
    const found = await this.#find(environment, calls);
    const results = await executeSteps(steps, {
      write: (step) => this.#write(step, found, calls),
      mark: (step) => this.#mark(step, found, calls),
      delete: (step) => this.#delete(step, found, calls),
      release: (step) => this.#release(step, found, calls),
    });
    if (steps.some(({ kind }) => kind === 'delete' || kind === 'release') || results.some(({ failure }) => failure !== null))
      return results;
    try {
      const running = await this.#rollouts.advance(environment, await this.#find(environment, calls), calls);
      // The next read confirms the rollout, and the status then names the services.
      if (running !== '') throw new TargetError('in-progress', running, 0);
      return results;
    } catch (error) {
      if (!(error instanceof TargetError)) throw error;
      return results.map(({ key }) => ({ key, failure: error.failure, version: '' }));
    }
  }

  /** A mirror cannot adopt a secret, and names its own configs by the revision in their stamps. */
  async wasCreated({ key, stamps }: ObservedKey, _sinceMs: number, calls: ReadCalls): Promise<boolean> {
    if (this.#target.kind === 'secret') return true;
    const first = (await this.#find(stamps.at(-1)?.environment ?? '', calls)).get(key)?.own[0];
    return (
      first !== undefined &&
      !isOriginal(first) &&
      `${first.name}.`.startsWith(`${nameOfRevision(key, first.stamp.revision, [])}.`)
    );
  }

  async imported(
    key: string,
    found: ObservedKey,
    variables: readonly string[],
    calls: ReadCalls,
  ): Promise<readonly ImportedVariable[] | null> {
    const { value } = expected(key, found, await this.#find(found.stamps.at(-1)?.environment ?? '', calls))!;
    return value === null ? null : variablesOf(this.#target, variables, value);
  }

  async countOwned(calls: ReadCalls): Promise<number> {
    return new Set((await this.#objects.owned(calls)).map(keyOf)).size;
  }

  async *ownedEnvironments(calls: ReadCalls): AsyncGenerator<string> {
    yield* new Set((await this.#objects.owned(calls)).map(({ stamp }) => stamp.environment));
  }

  async *objects({ environment, withValues }: ObjectsRequest, calls: ReadCalls): AsyncGenerator<StoredObject> {
    const { names, prefix, kind } = this.#target;
    const spelled = environment === null ? null : names.environmentOf(names.key(environment, 'x'));
    const all = await this.#objects.startingWith(environment === null ? prefix : this.#startOf(environment), calls);
    for (const [key, objects] of groupedByKey(all)) {
      const current = objects.at(-1)!;
      const { stamp, value, createdMs } = current;
      const place = names.environmentOf(key);
      const isWanted = stamp === undefined ? place === spelled : stamp.environment === environment;
      if (environment !== null && !isWanted) continue;
      yield {
        key,
        environment: stamp?.environment ?? place,
        changedMs: createdMs,
        secret: kind === 'secret',
        ...storedValueOf(this.#target, key, withValues ? value : null, variableIn(current)),
        stamps: async () => (stamp === undefined ? [] : [stamp]),
        obstacle: async () => {
          if (value === null) return { problem: 'is a secret, whose value Docker shows only to tasks' };
          const manager = managerOf(current);
          return manager === undefined ? null : { manager };
        },
      };
    }
  }

  async close(): Promise<void> {
    this.#close();
  }

  /** All objects with names of the environment, by key. */
  async #find(environment: string, calls: ReadCalls): Promise<Found> {
    return keyObjectsOf(await this.#objects.startingWith(this.#startOf(environment), calls), this.#context.owner, environment);
  }

  /** The start of all names of an environment. */
  #startOf(environment: string): string {
    const { names, prefix } = this.#target;
    return names.environmentPart(names.key(environment, 'x')) || prefix;
  }

  async #write(step: StepOf<'write'>, found: Found, calls: WriteCalls): Promise<string> {
    const { key, stamp, bytes, variables } = step;
    const current = expected(key, step.found, found);
    const objects = found.get(key);
    const name = nameOfRevision(key, stamp.revision, [...(objects?.own ?? []), ...(objects?.others ?? [])]);
    const labels = { ...(current && foreignLabelsOf(current)), ...labelsOf(stamp, this.#variableOf(variables)) };
    return this.#objects.create({ name, labels, templating: current?.templating }, bytes, calls);
  }

  /** Writes a stamp to an object with the wanted value. It has one already if only a rollout is not complete. */
  async #mark(step: StepOf<'mark'>, found: Found, calls: WriteCalls): Promise<string> {
    const { key, stamp, variables } = step;
    const current = expected(key, step.found, found)!;
    const { own, others } = found.get(key)!;
    const isOwn = own.length > 0;
    if (isOwn && current.stamp?.valueHash === stamp.valueHash) return current.id;
    const previous = isOwn ? undefined : current.stamp;
    // An older object with the stamp of the previous owner would count as current after a release.
    if (previous !== undefined)
      await this.#unlabel(
        others.slice(0, -1).filter((each) => isOwnFor(each.stamp, previous, previous.environment)),
        calls,
      );
    const kept = isOwn ? current.labels : { ...foreignLabelsOf(current), [originalLabel]: 'true' };
    await this.#objects.relabel(current, { ...kept, ...labelsOf(stamp, this.#variableOf(variables)) }, calls);
    return current.id;
  }

  async #release(step: StepOf<'release'>, found: Found, calls: WriteCalls): Promise<string> {
    expected(step.key, step.found, found);
    await this.#unlabel(found.get(step.key)!.own, calls);
    return '';
  }

  /** `objects` starts with the oldest one. Without stamps, the order of these calls decides which one is current. */
  async #unlabel(objects: readonly SwarmObject[], calls: WriteCalls): Promise<void> {
    for (const object of objects) await this.#objects.relabel(object, foreignLabelsOf(object), calls);
  }

  async #delete(step: StepOf<'delete'>, found: Found, calls: WriteCalls): Promise<string> {
    const { key } = step;
    expected(key, step.found, found);
    for (const object of found.get(key)!.own) {
      if (await this.#objects.delete(object, calls)) continue;
      const services = await this.#rollouts.usersOf(object, calls);
      const problem = `${services} uses the ${this.#objects.kind} ${object.name}, so Docker does not delete it`;
      throw new TargetError('refused', `${problem}. Remove it from the service, then run env-cli mirror retry`);
    }
    return '';
  }

  #hashOf({ value, stamp }: SwarmObject): string {
    // Nothing can change the value of a secret, so the hash in its labels is right.
    return value === null ? (stamp?.valueHash ?? unknownHash) : contentHash(this.#context.hash, value, '');
  }

  #remarkOn({ value, name }: SwarmObject): Pick<ObservedKey, 'remark'> {
    if (value !== null) return {};
    return { remark: `the secret ${name}, whose value cannot be read. Delete it, or use another prefix` };
  }

  #variableOf(variables: readonly string[]): string | null {
    return this.#target.layout === 'per-variable' ? (variables[0] ?? null) : null;
  }
}

/** The object that counts: the newest one of the mirror, or else that of another program. */
function currentOf({ own, others }: KeyObjects): SwarmObject | undefined {
  return own.at(-1) ?? others.at(-1);
}

/** The current object of a key. Throws a `conflict` if it is not the one that was found. */
function expected(key: string, wanted: ObservedKey | null, found: Found): SwarmObject | undefined {
  const objects = found.get(key);
  const current = objects === undefined ? undefined : currentOf(objects);
  if (current?.id !== wanted?.version) throw changedMeanwhile(key);
  return current;
}

function environmentOf(step: Step): string {
  return 'stamp' in step ? step.stamp.environment : (step.found.stamps.at(-1)?.environment ?? '');
}
