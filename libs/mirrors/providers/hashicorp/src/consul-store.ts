import {
  isOwn,
  isOwnFor,
  type ObservedKey,
  type ObservedTarget,
  type Stamp,
  type Step,
  type StepResult,
} from '@env-cli/mirroring';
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
import { batchesOf, changedMeanwhile, formOf, type StoreCalls, storedValueOf, variablesOf } from '@env-cli/provider-common';
import { decodeUtf8 } from '@env-cli/support';

import { operationsOf, type PlannedStep, stateOf, transactionsOf, versionOf } from './consul-steps.ts';
import { type Entry, type Operation, operationsMax, readEntries, refusedBy, sendTransaction } from './consul-transaction.ts';
import type { HashicorpTarget } from './hashicorp-target.ts';
import type { HttpApi } from './http-api.ts';
import { SharedTransactions } from './shared-transactions.ts';
import { stampsInDocument } from './stamp-document.ts';

/**
 * Consul has no tags, so each key has a second one with its stamp, in this folder below the prefix.
 *
 * The field `Flags` has only 64 bits. One document with all stamps would cause conflicts between transactions, and could exceed 512 KiB.
 */
const stampFolder = '.env-cli/';
/** Time in milliseconds for which a successful check of the permission counts. Without it, each new environment would need a check. */
const permissionMs = 10_000;

const locked = { manager: { name: 'a session of Consul', writesValue: true } } as const;

/** Keys below a prefix in Consul. A key and its stamp change in one transaction. */
export class ConsulStore implements StoreCalls {
  readonly #target: HashicorpTarget;
  readonly #context: ProviderContext;
  readonly #api: HttpApi;
  /** The parameter that selects the datacenter, or an empty string. */
  readonly #query: string;
  /** The time of the last successful check of the permission. */
  #permittedMs = -Infinity;
  /** The running check of the permission. */
  #permissionCheck: Promise<unknown> | null = null;
  readonly #reads: SharedTransactions;
  readonly #writes: SharedTransactions;

  constructor(target: HashicorpTarget, context: ProviderContext, api: HttpApi) {
    const datacenter = target.optionValues['datacenter']!;
    this.#target = target;
    this.#context = context;
    this.#api = api;
    this.#query = datacenter === '' ? '' : `?dc=${datacenter}`;
    const send = (operations: readonly Operation[], signal: AbortSignal) => sendTransaction(api, this.#query, operations, signal);
    this.#reads = new SharedTransactions(send);
    this.#writes = new SharedTransactions(send);
  }

  async read(environment: string, keys: readonly string[], calls: ReadCalls): Promise<ObservedTarget> {
    const folder = this.#target.names.folder(environment);
    const marked = folder === null ? [this.#target.names.key(environment, '')] : await this.#markedKeys(folder, '/', calls);
    const all = [...new Set([...keys, ...marked])];
    const entries = await this.#entries(
      all.flatMap((key) => [key, this.#stampKey(key)]),
      calls,
    );
    const observed = all.flatMap((key) => this.#observed(key, entries) ?? []);
    return {
      keys: observed.filter(({ key, stamps }) => keys.includes(key) || isOwnFor(stamps.at(-1), this.#context.owner, environment)),
    };
  }

  /** Writes as many steps as possible in one transaction, so that readers never see half of an environment. */
  async apply(steps: readonly Step[], calls: WriteCalls): Promise<readonly StepResult[]> {
    const results: StepResult[] = [];
    for (const batch of transactionsOf(
      steps.map((step) => ({ step, operations: operationsOf(step, this.#stampKey(step.key)) })),
    )) {
      results.push(...(await this.#commit(batch, calls)));
    }
    return results;
  }

  /** A mirror creates a key and its stamp in one transaction. */
  async wasCreated({ key }: ObservedKey, _sinceMs: number, calls: ReadCalls): Promise<boolean> {
    const [value, stamp] = (await this.#entries([key, this.#stampKey(key)], calls)).values();
    return stamp !== undefined && stamp.createdIndex === value?.createdIndex;
  }

  async imported(
    key: string,
    found: ObservedKey,
    variables: readonly string[],
    calls: ReadCalls,
  ): Promise<readonly ImportedVariable[] | null> {
    const entry = (await this.#entries([key], calls)).get(key);
    if (entry === undefined || entry.index !== stateOf(found).value) throw changedMeanwhile(key);
    return variablesOf(this.#target, variables, entry.bytes);
  }

  async countOwned(calls: ReadCalls): Promise<number> {
    let count = 0;
    for await (const { length } of this.#ownStamps(calls)) count += length;
    return count;
  }

  async *ownedEnvironments(calls: ReadCalls): AsyncGenerator<string> {
    const seen = new Set<string>();
    for await (const stamps of this.#ownStamps(calls)) {
      for (const { environment } of stamps) {
        if (seen.has(environment)) continue;
        seen.add(environment);
        yield environment;
      }
    }
  }

  async *objects({ environment, withValues }: ObjectsRequest, calls: ReadCalls): AsyncGenerator<StoredObject> {
    const { names, prefix } = this.#target;
    const folder = environment === null ? prefix : names.folder(environment);
    const listed =
      folder === null ? [names.key(environment!, '')] : await this.#keys(folder, environment === null ? '' : '/', calls);
    const keys = listed.filter((key) => !key.startsWith(`${prefix}${stampFolder}`));
    for (const batch of batchesOf(keys, operationsMax)) {
      const entries = withValues || folder === null ? await this.#entries(batch, calls) : null;
      for (const key of batch) {
        const entry = entries?.get(key);
        // The key does not exist, or was deleted after it was listed.
        if (entries !== null && entry === undefined) continue;
        yield {
          key,
          environment: names.environmentOf(key),
          changedMs: null,
          secret: true,
          ...storedValueOf(this.#target, key, withValues && entry !== undefined ? entry.bytes : null),
          obstacle: async () => ((entry ?? (await this.#entries([key], calls)).get(key))?.isLocked === true ? locked : null),
          stamps: async () => {
            const stampKey = this.#stampKey(key);
            const stamp = (await this.#entries([stampKey], calls)).get(stampKey);
            return stamp === undefined ? [] : stampsOf(stamp.bytes);
          },
        };
      }
    }
  }

  async close(): Promise<void> {
    this.#api.close();
  }

  #entries(keys: readonly string[], calls: ReadCalls): Promise<Map<string, Entry>> {
    return readEntries(keys, (operations) => this.#reads.execute(operations, (call) => calls.read(call)));
  }

  #stampKey(key: string): string {
    const { prefix } = this.#target;
    return `${prefix}${stampFolder}${key.slice(prefix.length)}`;
  }

  /** The keys below `folder` that have a stamp. `separator` stops at the first one: deeper folders belong to other environments. */
  async #markedKeys(folder: string, separator: '/' | '', calls: ReadCalls): Promise<string[]> {
    const { prefix } = this.#target;
    const marked = await this.#keys(this.#stampKey(folder), separator, calls);
    return marked.map((name) => `${prefix}${name.slice(prefix.length + stampFolder.length)}`);
  }

  /**
   * The keys below a folder, as {@link #markedKeys}. It lists only names, because Consul returns a whole folder in one response.
   * With their values, 100,000 stamps have 50 MB.
   */
  async #keys(folder: string, separator: '/' | '', calls: ReadCalls): Promise<string[]> {
    const doing = `listing ${folder}`;
    const query = `${this.#query === '' ? '?' : `${this.#query}&`}keys&consistent${separator === '' ? '' : `&separator=${separator}`}`;
    const path = `/v1/kv/${folder.split('/').map(encodeURIComponent).join('/')}${query}`;
    const { status, body } = await calls.read((signal) =>
      this.#api.send({ method: 'GET', path, doing, permission: 'key:list' }, signal),
    );
    if (status === 404) {
      await this.#checkPermission(calls);
      return [];
    }
    if (status !== 200 || !Array.isArray(body))
      throw new TargetError('connection-lost', `${doing}: the response is not a list of keys`);
    return (body as string[]).filter((name) => !name.endsWith('/'));
  }

  /** Consul leaves out keys that the token must not read, so that a list can be empty for that reason. It refuses to read a single key. */
  async #checkPermission(calls: ReadCalls): Promise<void> {
    if (performance.now() - this.#permittedMs < permissionMs) return;
    const doing = `reading ${this.#target.prefix}`;
    const path = `/v1/kv/${encodeURI(this.#stampKey(this.#target.prefix))}permission${this.#query}`;
    this.#permissionCheck ??= calls
      .read((signal) => this.#api.send({ method: 'GET', path, doing, permission: 'key:read' }, signal))
      .finally(() => (this.#permissionCheck = null));
    await this.#permissionCheck;
    this.#permittedMs = performance.now();
  }

  async *#ownStamps(calls: ReadCalls): AsyncGenerator<readonly Stamp[]> {
    const names = (await this.#markedKeys(this.#target.prefix, '', calls)).map((key) => this.#stampKey(key));
    for (let at = 0; at < names.length; at += operationsMax) {
      const entries = await this.#entries(names.slice(at, at + operationsMax), calls);
      yield [...entries.values()].flatMap(({ bytes }) => stampsOf(bytes)).filter((stamp) => isOwn(stamp, this.#context.owner));
    }
  }

  #observed(key: string, entries: ReadonlyMap<string, Entry>): ObservedKey | null {
    const value = entries.get(key);
    const stamp = entries.get(this.#stampKey(key));
    if (value === undefined && stamp === undefined) return null;
    return {
      key,
      stamps: stamp === undefined ? [] : stampsOf(stamp.bytes),
      landed: true,
      valueHash: value === undefined ? null : contentHash(this.#context.hash, value.bytes, ''),
      version: versionOf(value, stamp),
      ...(value !== undefined && formOf(this.#target, this.#context.hash, value.bytes)),
      ...(value?.isLocked === true && locked),
    };
  }

  /** Commits the steps of a transaction. Steps whose keys have changed fail, and the others are committed without them. */
  async #commit(batch: readonly PlannedStep[], calls: WriteCalls): Promise<readonly StepResult[]> {
    const results: StepResult[] = [];
    let left = batch;
    while (left.length > 0) {
      const planned = left;

      try {
        const result = await this.#writes.execute(
          planned.flatMap(({ operations }) => operations),
          (call) => calls.write(call),
        );
        if (result.kind === 'committed') {
          for (const { step } of planned) {
            const version = versionOf(result.entries.get(step.key), result.entries.get(this.#stampKey(step.key)));
            results.push({ key: step.key, failure: null, version: 'stamp' in step ? version : '' });
          }
          return results;
        }
        const owners = planned.flatMap(({ step, operations }) => operations.map(() => step));
        const failed = new Map([...result.problems].map(([index, problem]) => [owners[index], problem]));
        if (failed.size === 0)
          throw new TargetError('unavailable', `writing ${planned[0]!.step.key}: Consul rejected the transaction`);
        for (const [step, problem] of failed) {
          if (step === undefined) continue;
          const error = problem === 'no-permission' ? refusedBy(`writing ${step.key}`, 'key:write') : changedMeanwhile(step.key);
          results.push({ key: step.key, failure: error.failure, version: '' });
        }
        left = planned.filter(({ step }) => !failed.has(step));
      } catch (error) {
        if (!(error instanceof TargetError)) throw error;
        return [...results, ...planned.map(({ step }) => ({ key: step.key, failure: error.failure, version: '' }))];
      }
    }
    return results;
  }
}

function stampsOf(bytes: Uint8Array): readonly Stamp[] {
  return stampsInDocument(decodeUtf8(bytes));
}
