import type { ObservedKey, ObservedTarget, Step, StepResult } from '@env-cli/mirroring';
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
  type StepOf,
  type StoreCalls,
  storedValueOf,
  variablesOf,
} from '@env-cli/provider-common';

import type { DockerTarget } from './docker-target.ts';
import type { Rollouts } from './rollouts.ts';
import {
  groupedByKey,
  type KeyObjects,
  keyObjectsOf,
  keyOf,
  labelsOf,
  nameOfRevision,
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
      const { stamp } = current;
      const common = { key, valueHash: this.#hashOf(current), version: current.id };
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
    });
    if (steps.some(({ kind }) => kind === 'delete') || results.some(({ failure }) => failure !== null)) return results;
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
    const all = await this.#objects.startingWith(prefix, calls);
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
      };
    }
  }

  async close(): Promise<void> {
    this.#close();
  }

  /** All objects with names of the environment, by key. */
  async #find(environment: string, calls: ReadCalls): Promise<Found> {
    const { names, prefix } = this.#target;
    const start = names.environmentPart(names.key(environment, 'x')) || prefix;
    return keyObjectsOf(await this.#objects.startingWith(start, calls), this.#context.owner, environment);
  }

  async #write(step: StepOf<'write'>, found: Found, calls: WriteCalls): Promise<string> {
    const { key, stamp, bytes, variables } = step;
    expected(key, step.found, found);
    const objects = found.get(key);
    const name = nameOfRevision(key, stamp.revision, [...(objects?.own ?? []), ...(objects?.others ?? [])]);
    return this.#objects.create(name, bytes, labelsOf(stamp, this.#variableOf(variables)), calls);
  }

  /** Writes a stamp to an object with the wanted value. It has one already if only a rollout is not complete. */
  async #mark(step: StepOf<'mark'>, found: Found, calls: WriteCalls): Promise<string> {
    const { key, stamp, variables } = step;
    const current = expected(key, step.found, found)!;
    const isOwn = found.get(key)?.own.includes(current as KeyObjects['own'][number]) === true;
    if (!isOwn || current.stamp?.valueHash !== stamp.valueHash) {
      await this.#objects.relabel(current, { ...current.labels, ...labelsOf(stamp, this.#variableOf(variables)) }, calls);
    }
    return current.id;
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
  return step.kind === 'delete' ? (step.found.stamps.at(-1)?.environment ?? '') : step.stamp.environment;
}
