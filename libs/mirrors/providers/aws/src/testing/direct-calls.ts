/** Calls a provider without a mirror worker. */
import type { Failure, ObservedKey, Stamp, Step } from '@env-cli/mirroring';
import { type CloudProvider, contentHash, type WriteCalls } from '@env-cli/outbox';
import { hash } from '@env-cli/provider-common/testing';
import { encodeUtf8 } from '@env-cli/support';

export const owner = { clusterId: 'c0ffee', mirror: 'default/files' };

export const calls: WriteCalls = {
  read: (call) => call(new AbortController().signal),
  write: (call) => call(new AbortController().signal),
};

/** Lists a target and closes it. Returns the problem or manager of each object, by the last part of its name. */
export async function obstaclesOf(provider: CloudProvider): Promise<Record<string, unknown>> {
  const found: Record<string, unknown> = {};
  for await (const { key, problem, obstacle, stamps } of provider.objects!({ environment: null, withValues: true }, calls)) {
    await stamps();
    found[key.split('/').at(-1)!] = problem ?? (await obstacle?.()) ?? null;
  }
  await provider.close();
  return found;
}

export async function settingsIn(provider: CloudProvider): Promise<unknown[]> {
  const found = [];
  for await (const { settings } of provider.objects!({ environment: null, withValues: false }, calls))
    found.push(await settings!());
  return found;
}

/** One key of the environment `shop`. Stamps have no origin unless a test gives them one, like those of released versions. */
export class DirectKey {
  readonly #provider: CloudProvider;
  readonly #key: string;

  constructor(provider: CloudProvider, key: string) {
    this.#provider = provider;
    this.#key = key;
  }

  async read(): Promise<ObservedKey | null> {
    return (await this.#provider.read('shop', [this.#key], calls)).keys.find(({ key }) => key === this.#key) ?? null;
  }

  async write(value: string, attributes: string, more: Partial<Stamp> = {}): Promise<Failure | null> {
    const bytes = encodeUtf8(value);
    const stamp = stampOf(contentHash(hash, bytes, attributes), more);
    return this.#apply({ kind: 'write', key: this.#key, bytes, attributes, variables: [], stamp, found: await this.read() });
  }

  async mark(more: Partial<Stamp> = {}): Promise<Failure | null> {
    const found = (await this.read())!;
    return this.#apply({ kind: 'mark', key: this.#key, variables: [], stamp: stampOf(found.valueHash!, more), found });
  }

  release(found: ObservedKey): Promise<Failure | null> {
    return this.#apply({ kind: 'release', key: this.#key, found });
  }

  async wasCreated(sinceMs: number): Promise<boolean> {
    return this.#provider.wasCreated!((await this.read())!, sinceMs, calls);
  }

  async #apply(step: Step): Promise<Failure | null> {
    return (await this.#provider.apply([step], calls))[0]!.failure;
  }
}

function stampOf(valueHash: string, more: Partial<Stamp>): Stamp {
  return { ...owner, epoch: 1, environment: 'shop', revision: 1, valueHash, ...more };
}
