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
  type WriteCalls,
} from '@env-cli/outbox';
import {
  blobOf,
  changedMeanwhile,
  executeSteps,
  type StampField,
  stampFieldsOf,
  stampOfValue,
  stampsOf,
  type StepOf,
  type StoreCalls,
  storedValueOf,
} from '@env-cli/provider-common';

import { notFound } from '../failure.ts';
import type { GoogleSettings } from '../google-settings.ts';
import { RestApi, type RestCall } from '../rest-api.ts';
import type { RuntimeConfigTarget } from './runtime-config-target.ts';

/** Number of entries that the mirror asks for in a page. */
const pageSize = 100;
/** The stamp follows the description of other programs. */
const stampStart = 'env-cli mirror ';

/** A config (RuntimeConfig in google/cloud/runtimeconfig/v1beta1/resources.proto). */
interface Config {
  readonly name: string;
  readonly description?: string;
}

interface Variable {
  readonly name: string;
  readonly text?: string;
  /** Base64. */
  readonly value?: string;
}

interface Page {
  readonly configs?: readonly Config[];
  readonly variables?: readonly Variable[];
  readonly nextPageToken?: string;
}

type Variables = ReadonlyMap<string, string>;

/**
 * The configs of a project below a prefix. Each contains the variables of an environment, and its description contains the stamp.
 *
 * Each variable needs a call of its own. The stamp is written before them with the mark `writing`, and once more after them. A write that was
 * interrupted is therefore no change by another program.
 */
export class RuntimeConfigStore implements StoreCalls {
  readonly #target: RuntimeConfigTarget;
  readonly #context: ProviderContext;
  readonly #api: RestApi;

  constructor(target: RuntimeConfigTarget, context: ProviderContext, settings: GoogleSettings) {
    this.#target = target;
    this.#context = context;
    this.#api = new RestApi('runtimeconfig', target, settings);
  }

  async read(environment: string, keys: readonly string[], calls: ReadCalls): Promise<ObservedTarget> {
    const observed: ObservedKey[] = [];
    for (const key of new Set([...keys, this.#target.names.key(environment, '')])) {
      const found = await this.#observed(key, calls);
      const isOurs = isOwnFor(found?.stamps.at(-1), this.#context.owner, environment);
      if (found !== null && (isOurs || keys.includes(key))) observed.push(found);
    }
    return { keys: observed };
  }

  apply(steps: readonly Step[], calls: WriteCalls): Promise<readonly StepResult[]> {
    return executeSteps(steps, {
      write: (step) => this.#write(step, calls),
      mark: (step) => this.#mark(step, calls),
      delete: (step) => this.#delete(step, calls),
    });
  }

  async imported(
    key: string,
    found: ObservedKey,
    _variables: readonly string[],
    calls: ReadCalls,
  ): Promise<readonly ImportedVariable[] | null> {
    await this.#requireUnchanged(key, found, calls);
    return [...(await this.#variables(key, calls))].map(([name, value]) => ({ name, value: Buffer.from(value) }));
  }

  async countOwned(calls: ReadCalls): Promise<number> {
    let count = 0;
    for await (const { stamp } of this.#configs(calls)) if (stamp !== null && isOwn(stamp, this.#context.owner)) count++;
    return count;
  }

  async *ownedEnvironments(calls: ReadCalls): AsyncGenerator<string> {
    const seen = new Set<string>();
    for await (const { stamp } of this.#configs(calls)) {
      if (stamp === null || !isOwn(stamp, this.#context.owner) || seen.has(stamp.environment)) continue;
      seen.add(stamp.environment);
      yield stamp.environment;
    }
  }

  async *objects({ environment, withValues }: ObjectsRequest, calls: ReadCalls): AsyncGenerator<StoredObject> {
    const { names } = this.#target;
    const wanted = environment === null ? null : names.key(environment, '');
    for await (const { key, stamp } of this.#configs(calls)) {
      if (wanted !== null && key !== wanted) continue;
      yield {
        key,
        environment: stamp?.environment ?? names.environmentOf(key),
        changedMs: null,
        secret: false,
        ...storedValueOf(this.#target, key, withValues ? bytesOf(await this.#variables(key, calls)) : null),
        stamps: async () => (stamp === null ? [] : [stamp]),
      };
    }
  }

  async close(): Promise<void> {}

  async #observed(key: string, calls: ReadCalls): Promise<(ObservedKey & { readonly foreign: string }) | null> {
    const { response: config } = await this.#read<Config>({ path: this.#pathOf(key), expected: [notFound] }, key, calls);
    if (config === null) return null;
    const { description = '' } = config;
    const bytes = bytesOf(await this.#variables(key, calls));
    const valueHash = contentHash(this.#context.hash, bytes, '');
    const stamps = stampsIn(description);
    const version = this.#context.hash(Buffer.from(`${description}\0${valueHash}`));
    const isWriting = description.endsWith(' writing');
    const base = { key, stamps, landed: !isWriting, version, foreign: description.split(stampStart, 1)[0]! };
    if (!isWriting || stamps.some((stamp) => stamp.valueHash === valueHash)) return { ...base, valueHash };
    // A part of the variables is written. The mirror still owns them.
    const [before] = stamps;
    return { ...base, valueHash: stamps.length > 1 ? before!.valueHash : null };
  }

  async #write({ key, stamp, found, bytes }: StepOf<'write'>, calls: WriteCalls): Promise<string> {
    const foreign = found === null ? '' : await this.#requireUnchanged(key, found, calls);
    const before = found === null ? null : stampOfValue(found);
    await this.#writeDescription(key, `${foreign}${documentOf(stamp, before)} writing`, found === null, calls);
    const wanted = new Map(Object.entries(JSON.parse(Buffer.from(bytes).toString()) as Record<string, string>));
    const current = await this.#variables(key, calls);
    const path = `${this.#pathOf(key)}/variables`;
    for (const [name, text] of wanted) {
      const variable = { name: `${this.#resourceOf(key)}/variables/${name}`, text };
      if (!current.has(name)) await this.#change({ method: 'POST', path, body: variable }, key, calls);
      else if (current.get(name) !== text) {
        await this.#change({ method: 'PUT', path: `${path}/${encodeURIComponent(name)}`, body: variable }, key, calls);
      }
    }
    for (const name of current.keys()) {
      if (wanted.has(name)) continue;
      await this.#change({ method: 'DELETE', path: `${path}/${encodeURIComponent(name)}`, expected: [notFound] }, key, calls);
    }
    return this.#writeDescription(key, `${foreign}${documentOf(stamp, null)}`, false, calls);
  }

  async #mark({ key, stamp, found }: StepOf<'mark'>, calls: WriteCalls): Promise<string> {
    const foreign = await this.#requireUnchanged(key, found, calls);
    return this.#writeDescription(key, `${foreign}${documentOf(stamp, null)}`, false, calls);
  }

  async #delete({ key, found }: StepOf<'delete'>, calls: WriteCalls): Promise<string> {
    await this.#requireUnchanged(key, found, calls);
    await this.#change({ method: 'DELETE', path: this.#pathOf(key), expected: [notFound] }, key, calls);
    return '';
  }

  /** Writes the description of a config. Returns an empty version, because the next read calculates it. */
  async #writeDescription(key: string, description: string, isNew: boolean, calls: WriteCalls): Promise<string> {
    const body = { name: this.#resourceOf(key), description };
    if (isNew) await this.#change({ method: 'POST', path: this.#parent, body }, key, calls);
    else await this.#change({ method: 'PUT', path: this.#pathOf(key), body }, key, calls);
    return '';
  }

  /** Returns the description of other programs. */
  async #requireUnchanged(key: string, { version }: ObservedKey, calls: ReadCalls): Promise<string> {
    const observed = await this.#observed(key, calls);
    if (observed?.version !== version) throw changedMeanwhile(key);
    return observed.foreign;
  }

  async #variables(key: string, calls: ReadCalls): Promise<Variables> {
    const variables = new Map<string, string>();
    const path = `${this.#pathOf(key)}/variables`;
    for await (const page of this.#pages(path, { returnValues: 'true' }, key, calls)) {
      for (const { name, text, value = '' } of page.variables ?? []) {
        const own = name.slice(`${this.#resourceOf(key)}/variables/`.length);
        variables.set(own, text ?? Buffer.from(value, 'base64').toString());
      }
    }
    return variables;
  }

  /** All configs below the prefix. */
  async *#configs(calls: ReadCalls): AsyncGenerator<{ readonly key: string; readonly stamp: Stamp | null }> {
    for await (const { configs = [] } of this.#pages(this.#parent, {}, 'the configs', calls)) {
      for (const { name, description = '' } of configs) {
        const key = name.slice(name.lastIndexOf('/') + 1);
        if (key.startsWith(this.#target.prefix)) yield { key, stamp: stampsIn(description).at(-1) ?? null };
      }
    }
  }

  async *#pages(path: string, query: Readonly<Record<string, string>>, key: string, calls: ReadCalls): AsyncGenerator<Page> {
    let pageToken = '';
    do {
      const paged = { ...query, pageSize: String(pageSize), ...(pageToken === '' ? {} : { pageToken }) };
      const { response } = await this.#read<Page>({ path, query: paged }, key, calls);
      yield response!;
      pageToken = response!.nextPageToken ?? '';
    } while (pageToken !== '');
  }

  #read<Response>(call: Omit<RestCall, 'method' | 'doing'>, key: string, calls: ReadCalls) {
    return calls.read((signal) => this.#api.attempt<Response>({ ...call, method: 'GET', doing: `reading ${key}` }, signal));
  }

  #change(call: Omit<RestCall, 'doing'>, key: string, calls: WriteCalls) {
    return calls.write((signal) => this.#api.attempt({ ...call, doing: `writing ${key}` }, signal), 'write');
  }

  get #parent(): string {
    return `v1beta1/projects/${this.#target.project}/configs`;
  }

  #pathOf(key: string): string {
    return `${this.#parent}/${key}`;
  }

  #resourceOf(key: string): string {
    return `projects/${this.#target.project}/configs/${key}`;
  }
}

/** The variables in the form in which the mirror renders an environment, so that their hashes can be compared. */
function bytesOf(variables: Variables): Uint8Array {
  const sorted = [...variables].toSorted(([a], [b]) => (a < b ? -1 : 1));
  return blobOf(sorted.map(([name, value]) => ({ name, value: Buffer.from(value), secret: true })));
}

function documentOf(stamp: Stamp, before: Stamp | null): string {
  return `${stampStart}${JSON.stringify(stampFieldsOf(stamp, before))}`;
}

/** The stamps in a description. Other texts contain none. */
function stampsIn(description: string): readonly Stamp[] {
  const [, json = ''] = /env-cli mirror (\{.*\})/.exec(description) ?? [];
  try {
    const fields = JSON.parse(json) as Partial<Record<StampField, unknown>>;
    return stampsOf((name) => (typeof fields[name] === 'string' ? fields[name] : ''));
  } catch {
    return [];
  }
}
