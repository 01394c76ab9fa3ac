import type { ObservedKey, ObservedTarget, Step, StepResult, WantedKey } from '@env-cli/mirroring';
import {
  type CloudProvider,
  type ImportedVariable,
  type ObjectsRequest,
  type PlainVariable,
  type ReadCalls,
  type RenderedKey,
  type StoredObject,
  TargetError,
  type TargetLimits,
  type WriteCalls,
} from '@env-cli/outbox';

/** The methods of a provider that make calls. */
export type StoreCalls = Required<Omit<CloudProvider, 'limits' | 'render' | 'objects' | 'wasCreated'>> &
  Pick<CloudProvider, 'objects' | 'wasCreated'>;

/** A target whose limits and rendering need no SDK. The first call loads {@link StoreCalls}, because the SDK of a vendor is large. */
export class LazyStore implements CloudProvider {
  readonly limits: TargetLimits;
  readonly #render: CloudProvider['render'];
  readonly #load: () => Promise<StoreCalls>;
  #loaded: Promise<StoreCalls> | null = null;

  constructor(limits: TargetLimits, render: CloudProvider['render'], load: () => Promise<StoreCalls>) {
    this.limits = limits;
    this.#render = render;
    this.#load = load;
  }

  render(environment: string, variables: readonly PlainVariable[]): readonly RenderedKey[] {
    return this.#render(environment, variables);
  }

  async read(
    environment: string,
    keys: readonly string[],
    calls: ReadCalls,
    wanted?: readonly WantedKey[],
  ): Promise<ObservedTarget> {
    return (await this.#store()).read(environment, keys, calls, wanted);
  }

  async apply(steps: readonly Step[], calls: WriteCalls): Promise<readonly StepResult[]> {
    return (await this.#store()).apply(steps, calls);
  }

  async imported(
    key: string,
    found: ObservedKey,
    variables: readonly string[],
    calls: ReadCalls,
  ): Promise<readonly ImportedVariable[] | null> {
    return (await this.#store()).imported(key, found, variables, calls);
  }

  async wasCreated(found: ObservedKey, sinceMs: number, calls: ReadCalls): Promise<boolean> {
    return (await (await this.#store()).wasCreated?.(found, sinceMs, calls)) ?? false;
  }

  async countOwned(calls: ReadCalls): Promise<number> {
    return (await this.#store()).countOwned(calls);
  }

  async *ownedEnvironments(calls: ReadCalls): AsyncGenerator<string> {
    yield* (await this.#store()).ownedEnvironments(calls);
  }

  async *objects(request: ObjectsRequest, calls: ReadCalls): AsyncGenerator<StoredObject> {
    const store = await this.#store();
    if (store.objects === undefined) throw new TargetError('refused', 'this version cannot list the objects of this provider');
    yield* store.objects(request, calls);
  }

  async close(): Promise<void> {
    // The call that loaded the store has reported the failure.
    const store = await this.#loaded?.catch(() => null);
    await store?.close();
  }

  #store(): Promise<StoreCalls> {
    // A failed load is repeated by the next call.
    this.#loaded ??= this.#load().catch((error: unknown) => {
      this.#loaded = null;
      throw error;
    });
    return this.#loaded;
  }
}
