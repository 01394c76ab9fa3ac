import { isOwn, type ObservedTarget, type Stamp, type Step, type StepResult } from '@env-cli/mirroring';
import {
  type CloudProvider,
  type ImportedVariable,
  type PlainVariable,
  type ProviderContext,
  type ReadCalls,
  type RenderedKey,
  TargetError,
  type TargetLimits,
  type WriteCalls,
} from '@env-cli/outbox';
import { type ObjectTarget, render, variablesOf } from '@env-cli/provider-common';
import { encodeUtf8 } from '@env-cli/support';

interface StoredObject {
  readonly bytes: Uint8Array;
  readonly stamp: Stamp | null;
  readonly version: string;
}

/** All stores, by name. A store outlives the providers that write to it. */
const stores = new Map<string, Map<string, StoredObject>>();
let version = 0;

/** The objects of a store. */
export function storeNamed(name: string): Map<string, StoredObject> {
  const store = stores.get(name) ?? new Map<string, StoredObject>();
  stores.set(name, store);
  return store;
}

/** Writes an object as another program would: the stamp stays as it is. */
export function writeExternally(store: string, key: string, value: string): void {
  const stamp = storeNamed(store).get(key)?.stamp ?? null;
  storeNamed(store).set(key, { bytes: encodeUtf8(value), stamp, version: String(++version) });
}

/** Writes a value and its stamp in one step, so that the stamp always matches the value. */
export class MemoryProvider implements CloudProvider {
  readonly limits: TargetLimits = {
    callMsMax: 1_000,
    callsPerSecond: 1_000,
    callsBurst: 1_000,
    deliveriesMax: 8,
    perMember: false,
  };
  readonly #objects: Map<string, StoredObject>;
  readonly #context: ProviderContext;
  readonly #target: ObjectTarget;

  constructor(store: string, context: ProviderContext, target: ObjectTarget) {
    this.#objects = storeNamed(store);
    this.#context = context;
    this.#target = target;
  }

  render(environment: string, variables: readonly PlainVariable[]): readonly RenderedKey[] {
    const rules = {
      nameProblem: () => null,
      valueProblem: (bytes: Uint8Array) => (bytes.length === 0 ? 'the store does not accept an empty value' : null),
      attributes: () => '',
    };
    return render(this.#target, rules, environment, variables);
  }

  read(environment: string, keys: readonly string[], calls: ReadCalls): Promise<ObservedTarget> {
    return calls.read(async () => {
      const found = [...this.#objects].filter(
        ([key, { stamp }]) => keys.includes(key) || (this.#isOwn(stamp) && stamp?.environment === environment),
      );
      return {
        keys: found.map(([key, { bytes, stamp, version: current }]) => ({
          key,
          stamps: stamp === null ? [] : [stamp],
          landed: true,
          valueHash: this.#context.hash(bytes),
          version: current,
        })),
      };
    });
  }

  async apply(steps: readonly Step[], calls: WriteCalls): Promise<readonly StepResult[]> {
    const results: StepResult[] = [];
    for (const step of steps) {
      try {
        results.push({ key: step.key, failure: null, version: await calls.write(async () => this.#execute(step)) });
      } catch (error) {
        if (!(error instanceof TargetError)) throw error;
        results.push({ key: step.key, failure: error.failure, version: '' });
      }
    }
    return results;
  }

  imported(
    key: string,
    _found: unknown,
    variables: readonly string[],
    calls: ReadCalls,
  ): Promise<readonly ImportedVariable[] | null> {
    return calls.read(async () => variablesOf(this.#target, variables, this.#objects.get(key)!.bytes));
  }

  countOwned(calls: ReadCalls): Promise<number> {
    return calls.read(async () => this.#owned().length);
  }

  async *ownedEnvironments(calls: ReadCalls): AsyncGenerator<string> {
    yield* new Set(await calls.read(async () => this.#owned().map(({ environment }) => environment)));
  }

  async close(): Promise<void> {}

  #execute(step: Step): string {
    const { key, found } = step;
    const current = this.#objects.get(key);
    if ((current?.version ?? '') !== (found?.version ?? ''))
      throw new TargetError('conflict', `${key} was changed after it was read`);
    if (step.kind === 'delete') {
      this.#objects.delete(key);
      return '';
    }
    const bytes = step.kind === 'write' ? step.bytes : current!.bytes;
    const next = String(++version);
    this.#objects.set(key, { bytes, stamp: step.kind === 'release' ? null : step.stamp, version: next });
    return next;
  }

  #owned(): Stamp[] {
    return [...this.#objects.values()].flatMap(({ stamp }) => (stamp !== null && this.#isOwn(stamp) ? [stamp] : []));
  }

  #isOwn(stamp: Stamp | null): boolean {
    return stamp !== null && isOwn(stamp, this.#context.owner);
  }
}
