import type { ObservedTarget, Stamp, Step, StepResult } from '@env-cli/mirroring';
import { decodeUtf8, encodeUtf8, unreachable } from '@env-cli/support';

import type { Host } from '../ports.ts';
import {
  type CloudProvider,
  type OpenProvider,
  type PlainVariable,
  type ProviderContext,
  type ReadCalls,
  type RenderedKey,
  TargetError,
  type TargetLimits,
  type WriteCalls,
} from '../provider.ts';

/** A secret in the store. */
interface Secret {
  bytes: Uint8Array;
  stamp: Stamp | null;
  version: number;
}

/**
 * A secret store of a cloud in memory: one secret per variable, with the stamp in its tags. Names cannot contain `_`, values
 * cannot be empty, and calls have a rate limit. Tests can add faults. The store outlives the workers that write to it.
 */
export class FakeCloud {
  readonly secrets = new Map<string, Secret>();
  /** All names that ever had a stamp, by environment. */
  readonly marked = new Map<string, Set<string>>();
  limits: TargetLimits = { callMsMax: 1_000, callsPerSecond: 1_000, callsBurst: 1_000, deliveriesMax: 64, perMember: false };
  /** All calls, as `read NAME`, `write NAME`, `tag NAME`, `untag NAME`, `delete NAME` or `list`. */
  readonly calls: string[] = [];
  /** Awaited before each call. If it throws, the call fails with that error. */
  before: (call: string, signal: AbortSignal) => Promise<void> = () => Promise.resolve();
  #version = 0;

  /** Opens providers for this store. */
  readonly open: OpenProvider = (_definition, context) => new FakeCloudProvider(this, context);

  /** Writes a secret as another program would. An existing stamp stays. */
  changeExternally(name: string, value: string): void {
    this.secrets.set(name, {
      bytes: encodeUtf8(value),
      stamp: this.secrets.get(name)?.stamp ?? null,
      version: ++this.#version,
    });
  }

  /** Writes a secret with a changed stamp of another one, like a late call or an earlier epoch of the cluster. */
  restamp(from: string, to: string, change: Partial<Stamp>, value: string): void {
    const stamp = this.secrets.get(from)?.stamp;
    if (stamp) this.put(to, encodeUtf8(value), { ...stamp, ...change });
  }

  /** All values as strings. */
  values(): Record<string, string> {
    return Object.fromEntries([...this.secrets].map(([name, { bytes }]) => [name, decodeUtf8(bytes)]));
  }

  /** The calls that changed something. */
  writes(): readonly string[] {
    return this.calls.filter((call) => !/^(read|list)/.test(call));
  }

  async call<T>(call: string, signal: AbortSignal, work: () => T): Promise<T> {
    this.calls.push(call);
    await this.before(call, signal);
    return work();
  }

  put(name: string, bytes: Uint8Array, stamp: Stamp): string {
    this.secrets.set(name, { bytes, stamp, version: ++this.#version });
    const marked = this.marked.get(stamp.environment) ?? new Set();
    this.marked.set(stamp.environment, marked.add(name));
    return String(this.#version);
  }
}

/** Records the times of all calls. */
export function recordCallTimes(cloud: FakeCloud, host: Host): number[] {
  const moments: number[] = [];
  const { before } = cloud;
  cloud.before = (call, signal) => {
    moments.push(host.nowMs());
    return before(call, signal);
  };
  return moments;
}

class FakeCloudProvider implements CloudProvider {
  readonly #cloud: FakeCloud;
  readonly #context: ProviderContext;

  constructor(cloud: FakeCloud, context: ProviderContext) {
    this.#cloud = cloud;
    this.#context = context;
  }

  get limits(): TargetLimits {
    return this.#cloud.limits;
  }

  render(environment: string, variables: readonly PlainVariable[]): readonly RenderedKey[] {
    return variables.map(({ name, value }) => {
      const key = `${environment}--${name.replaceAll('_', '-')}`;
      if (value.length > 0) return { key, variables: [name], content: { kind: 'value', bytes: value } };
      const reason = 'the store does not accept an empty value';
      return { key, variables: [name], content: { kind: 'refused', reason, refusals: [{ variable: name, reason }] } };
    });
  }

  async read(environment: string, keys: readonly string[], calls: ReadCalls): Promise<ObservedTarget> {
    const { owner, hash } = this.#context;
    const names = await calls.read((signal) => this.#cloud.call('list', signal, () => this.#cloud.marked.get(environment) ?? []));
    const observed = [];
    for (const name of new Set([...keys, ...names])) {
      const stamp = this.#cloud.secrets.get(name)?.stamp;
      const ours = stamp?.mirror === owner.mirror && stamp.clusterId === owner.clusterId && stamp.environment === environment;
      if (!ours && !keys.includes(name)) continue;
      const secret = await calls.read((signal) => this.#cloud.call(`read ${name}`, signal, () => this.#cloud.secrets.get(name)));
      if (secret === undefined) continue;
      const stamps = secret.stamp === null ? [] : [secret.stamp];
      observed.push({ key: name, stamps, landed: true, valueHash: hash(secret.bytes), version: String(secret.version) });
    }
    return { keys: observed };
  }

  async apply(steps: readonly Step[], calls: WriteCalls): Promise<readonly StepResult[]> {
    return Promise.all(
      steps.map(async (step) => {
        try {
          return { key: step.key, failure: null, version: await calls.write((signal) => this.#execute(step, signal)) };
        } catch (error) {
          if (!(error instanceof TargetError)) throw error;
          return { key: step.key, failure: error.failure, version: '' };
        }
      }),
    );
  }

  async countOwned(calls: ReadCalls): Promise<number> {
    const { owner } = this.#context;
    const secrets = await calls.read((signal) => this.#cloud.call('list', signal, () => [...this.#cloud.secrets.values()]));
    return secrets.filter(({ stamp }) => stamp?.mirror === owner.mirror).length;
  }

  async *ownedEnvironments(calls: ReadCalls): AsyncGenerator<string> {
    const secrets = await calls.read((signal) => this.#cloud.call('list', signal, () => [...this.#cloud.secrets.values()]));
    const ours = secrets.filter(({ stamp }) => stamp?.mirror === this.#context.owner.mirror);
    yield* new Set(ours.map(({ stamp }) => stamp!.environment));
  }

  async close(): Promise<void> {}

  #execute(step: Step, signal: AbortSignal): Promise<string> {
    const { key } = step;
    switch (step.kind) {
      case 'write':
        return this.#cloud.call(`write ${key}`, signal, () => this.#cloud.put(key, step.bytes, step.stamp));
      case 'mark':
        return this.#cloud.call(`tag ${key}`, signal, () =>
          this.#cloud.put(key, this.#cloud.secrets.get(key)!.bytes, step.stamp),
        );
      case 'delete':
        return this.#cloud.call(`delete ${key}`, signal, () => {
          this.#cloud.secrets.delete(key);
          return '';
        });
      case 'release':
        return this.#cloud.call(`untag ${key}`, signal, () => {
          const secret = this.#cloud.secrets.get(key);
          if (secret !== undefined) secret.stamp = null;
          return '';
        });
      default:
        return unreachable(step);
    }
  }
}
