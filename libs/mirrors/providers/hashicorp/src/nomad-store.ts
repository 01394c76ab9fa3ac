import { isOwn, isOwnFor, type ObservedKey, type ObservedTarget, type Step, type StepResult } from '@env-cli/mirroring';
import {
  contentHash,
  type ImportedVariable,
  type ObjectsRequest,
  type ProviderContext,
  type ReadCalls,
  type StoredObject,
  TargetDenial,
  TargetError,
  type WriteCalls,
} from '@env-cli/outbox';
import {
  blobOf,
  changedMeanwhile,
  executeSteps,
  type StepOf,
  type StoreCalls,
  storedValueOf,
  variablesOf,
} from '@env-cli/provider-common';
import { decodeUtf8, encodeUtf8 } from '@env-cli/support';

import type { HashicorpTarget } from './hashicorp-target.ts';
import type { ApiResponse, HttpApi } from './http-api.ts';
import { stampDocument, stampsInDocument } from './stamp-document.ts';

/** The item with the stamp. Jobs that turn all items into environment variables need a valid name. */
export const stampItem = 'ENV_CLI_MIRROR';
/** Number of variables in a page of a list. */
const pageSize = 1_000;

const denied = { problem: 'cannot be read without the permission variables:read for its path' } as const;
const locked = { manager: { name: 'the holder of a lock in Nomad', writesValue: true } } as const;

interface Variable {
  /** Without the stamp. */
  readonly items: Readonly<Record<string, string>>;
  readonly stamp: string;
  readonly index: number;
  readonly createdIndex: number;
  readonly createdMs: number;
  readonly isLocked: boolean;
}

interface RawVariable {
  readonly Items?: Readonly<Record<string, string>> | null;
  readonly ModifyIndex?: number;
  readonly CreateIndex?: number;
  /** Nanoseconds since 1970. */
  readonly CreateTime?: number;
  readonly Lock?: object | null;
}

interface ListedVariable {
  readonly Path: string;
  /** Nanoseconds since 1970. */
  readonly ModifyTime?: number;
}

/**
 * Variables of Nomad below a prefix, one for each environment. The stamp is an item of the same variable, because Nomad has no
 * transactions over several variables.
 */
export class NomadStore implements StoreCalls {
  readonly #target: HashicorpTarget;
  readonly #context: ProviderContext;
  readonly #api: HttpApi;

  constructor(target: HashicorpTarget, context: ProviderContext, api: HttpApi) {
    this.#target = target;
    this.#context = context;
    this.#api = api;
  }

  async read(environment: string, keys: readonly string[], calls: ReadCalls): Promise<ObservedTarget> {
    const observed: ObservedKey[] = [];
    for (const key of new Set([...keys, this.#target.names.key(environment, '')])) {
      const found = this.#observed(key, await this.#variable(key, calls));
      const newest = found?.stamps.at(-1);
      const isOurs = isOwnFor(newest, this.#context.owner, environment);
      if (found !== null && (isOurs || keys.includes(key))) observed.push(found);
    }
    return { keys: observed };
  }

  apply(steps: readonly Step[], calls: WriteCalls): Promise<readonly StepResult[]> {
    return executeSteps(steps, {
      write: (step) => this.#put(step, { ...itemsOf(step.bytes), [stampItem]: stampDocument(step.stamp) }, calls),
      mark: async (step) =>
        this.#put(step, { ...(await this.#currentItems(step, calls)), [stampItem]: stampDocument(step.stamp) }, calls),
      delete: (step) => this.#delete(step, calls),
      release: async (step) => {
        const items = await this.#currentItems(step, calls);
        // Nomad accepts no variable without items.
        return Object.keys(items).length === 0 ? this.#delete(step, calls) : this.#put(step, items, calls);
      },
    });
  }

  /** A variable that never changed has had its stamp from the start. */
  async wasCreated({ key }: ObservedKey, sinceMs: number, calls: ReadCalls): Promise<boolean> {
    const variable = await this.#variable(key, calls);
    return variable !== null && (variable.createdIndex === variable.index || variable.createdMs >= sinceMs);
  }

  async imported(
    key: string,
    found: ObservedKey,
    variables: readonly string[],
    calls: ReadCalls,
  ): Promise<readonly ImportedVariable[] | null> {
    const variable = await this.#variable(key, calls);
    if (variable === null || String(variable.index) !== found.version) throw changedMeanwhile(key);
    return variablesOf(this.#target, variables, bytesOf(variable));
  }

  async countOwned(calls: ReadCalls): Promise<number> {
    let count = 0;
    for await (const environment of this.ownedEnvironments(calls)) if (environment !== '') count++;
    return count;
  }

  async *ownedEnvironments(calls: ReadCalls): AsyncGenerator<string> {
    let denial: TargetDenial | null = null;
    let hasReadable = false;
    for await (const { Path: key } of this.#listed(this.#target.prefix, calls)) {
      const variable = await this.#variableOrDenial(key, calls);
      if (variable instanceof TargetDenial) {
        denial = variable;
        continue;
      }
      hasReadable = true;
      const newest = stampsInDocument(variable?.stamp ?? '').at(-1);
      if (newest !== undefined && isOwn(newest, this.#context.owner)) yield newest.environment;
    }
    // A policy can protect single variables of other programs. If it denies all, the token lacks a permission.
    if (denial !== null && !hasReadable) throw denial;
  }

  async *objects({ environment, withValues }: ObjectsRequest, calls: ReadCalls): AsyncGenerator<StoredObject> {
    const { names } = this.#target;
    const wanted = environment === null ? null : names.key(environment, '');
    for await (const { Path: key, ModifyTime } of this.#listed(wanted ?? this.#target.prefix, calls)) {
      if (wanted !== null && key !== wanted) continue;
      let reading: Promise<Variable | TargetDenial | null> | undefined;
      const read = () => (reading ??= this.#variableOrDenial(key, calls));
      const variable = withValues ? await read() : null;
      yield {
        key,
        environment: names.environmentOf(key),
        changedMs: ModifyTime === undefined ? null : Math.floor(ModifyTime / 1_000_000),
        secret: true,
        ...(variable instanceof TargetDenial
          ? { variables: null, ...denied }
          : storedValueOf(this.#target, key, variable === null ? null : bytesOf(variable))),
        stamps: async () => {
          const found = await read();
          return found instanceof TargetDenial ? [] : stampsInDocument(found?.stamp ?? '');
        },
        obstacle: async () => {
          const found = await read();
          if (found instanceof TargetDenial) return denied;
          return found?.isLocked === true ? locked : null;
        },
      };
    }
  }

  async close(): Promise<void> {
    this.#api.close();
  }

  #variableOrDenial(key: string, calls: ReadCalls): Promise<Variable | TargetDenial | null> {
    return this.#variable(key, calls).catch((error: unknown) => (error instanceof TargetDenial ? error : Promise.reject(error)));
  }

  /** Lists do not contain items. */
  async *#listed(prefix: string, calls: ReadCalls): AsyncGenerator<ListedVariable> {
    const doing = `listing ${prefix}`;
    let token = '';
    do {
      const path = this.#path('/v1/vars', { prefix, per_page: String(pageSize), ...(token === '' ? {} : { next_token: token }) });
      const response = await calls.read((signal) =>
        this.#api.send({ method: 'GET', path, doing, permission: 'variables:list' }, signal),
      );
      if (response.status !== 200 || !Array.isArray(response.body)) throw unexpected(response, doing);
      yield* response.body as ListedVariable[];
      token = String(response.headers['x-nomad-nexttoken'] ?? '');
    } while (token !== '');
  }

  async #variable(key: string, calls: ReadCalls): Promise<Variable | null> {
    const doing = `reading ${key}`;
    const response = await calls.read((signal) =>
      this.#api.send({ method: 'GET', path: this.#variablePath(key), doing, permission: 'variables:read' }, signal),
    );
    if (response.status === 404) return null;
    const { Items, ModifyIndex, CreateIndex = 0, CreateTime = 0, Lock = null } = (response.body ?? {}) as RawVariable;
    if (response.status !== 200 || Items === undefined || ModifyIndex === undefined) throw unexpected(response, doing);
    // A lock needs no items.
    const { [stampItem]: stamp = '', ...items } = Items ?? {};
    return {
      items,
      stamp,
      index: ModifyIndex,
      createdIndex: CreateIndex,
      createdMs: CreateTime / 1_000_000,
      isLocked: Lock !== null,
    };
  }

  #observed(key: string, variable: Variable | null): ObservedKey | null {
    if (variable === null) return null;
    return {
      key,
      stamps: stampsInDocument(variable.stamp),
      landed: true,
      valueHash: contentHash(this.#context.hash, bytesOf(variable), ''),
      version: String(variable.index),
      ...(variable.isLocked && locked),
    };
  }

  async #delete({ key, found }: StepOf<'delete' | 'release'>, calls: WriteCalls): Promise<string> {
    const path = this.#variablePath(key, { cas: found.version });
    const doing = `deleting ${key}`;
    const response = await calls.write((signal) =>
      this.#api.send({ method: 'DELETE', path, doing, permission: 'variables:destroy' }, signal),
    );
    if (response.status === 409) throw changedMeanwhile(key);
    if (response.status !== 200 && response.status !== 204) throw unexpected(response, doing);
    return '';
  }

  async #put({ key, found }: Step, items: Variable['items'], calls: WriteCalls): Promise<string> {
    const path = this.#variablePath(key, { cas: found?.version ?? '0' });
    const doing = `writing ${key}`;
    const body = JSON.stringify({ Path: key, Items: items });
    const response = await calls.write((signal) =>
      this.#api.send({ method: 'PUT', path, body, doing, permission: 'variables:write' }, signal),
    );
    if (response.status === 409) throw changedMeanwhile(key);
    const { ModifyIndex } = (response.body ?? {}) as { readonly ModifyIndex?: number };
    if (response.status !== 200 || ModifyIndex === undefined) throw unexpected(response, doing);
    return String(ModifyIndex);
  }

  async #currentItems({ key, found }: StepOf<'mark' | 'release'>, calls: ReadCalls): Promise<Readonly<Record<string, string>>> {
    const variable = await this.#variable(key, calls);
    if (variable === null || String(variable.index) !== found.version) throw changedMeanwhile(key);
    return variable.items;
  }

  #variablePath(key: string, query: Readonly<Record<string, string>> = {}): string {
    return this.#path(`/v1/var/${key.split('/').map(encodeURIComponent).join('/')}`, query);
  }

  #path(path: string, query: Readonly<Record<string, string>>): string {
    const { namespace, region } = this.#target.optionValues;
    return `${path}?${new URLSearchParams({ namespace: namespace!, ...(region === '' ? {} : { region: region! }), ...query }).toString()}`;
  }
}

function unexpected({ status }: ApiResponse, doing: string): TargetError {
  const isForeign = status === 200 || status === 404;
  const problem = isForeign ? 'the response is not from Nomad' : 'Nomad rejects the request';
  return new TargetError(isForeign ? 'connection-lost' : 'refused', `${doing}: ${problem} (HTTP ${status})`);
}

/** The items in the form in which the mirror renders an environment, so that their hashes can be compared. */
function bytesOf({ items }: Variable): Uint8Array {
  const variables = Object.entries(items).map(([name, value]) => ({ name, value: encodeUtf8(value), secret: true }));
  return blobOf(variables.toSorted((a, b) => (a.name < b.name ? -1 : 1)));
}

function itemsOf(bytes: Uint8Array): Readonly<Record<string, string>> {
  return JSON.parse(decodeUtf8(bytes)) as Record<string, string>;
}
