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
import { blobOf, changedMeanwhile, executeSteps, stampOfValue, type StepOf, type StoreCalls } from '@env-cli/provider-common';
import { isUtf8 } from '@env-cli/support';

import { notFound } from '../failure.ts';
import type { GoogleSettings } from '../google-settings.ts';
import { problemOf } from '../obstacles.ts';
import { RestApi, type RestCall } from '../rest-api.ts';
import { documentOf, stampsIn, withoutStamp } from './config-description.ts';
import type { RuntimeConfigTarget } from './runtime-config-target.ts';

/** Number of entries that the mirror asks for in a page. */
const pageSize = 100;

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

interface Content {
  readonly bytes: Buffer;
  readonly field: 'text' | 'value';
}

type Variables = ReadonlyMap<string, Content>;

const binary = { variables: null, problem: 'contains binary data, and a variable needs text in UTF-8' } as const;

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
      release: async ({ key, found }) =>
        this.#writeDescription(key, await this.#requireUnchanged(key, found, calls), false, calls),
    });
  }

  async imported(
    key: string,
    found: ObservedKey,
    _variables: readonly string[],
    calls: ReadCalls,
  ): Promise<readonly ImportedVariable[] | null> {
    await this.#requireUnchanged(key, found, calls);
    return valueOf(await this.#variables(key, calls)).variables;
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

  async *objects({ environment, withValues, keys }: ObjectsRequest, calls: ReadCalls): AsyncGenerator<StoredObject> {
    const { names } = this.#target;
    const wanted = environment === null ? null : names.key(environment, '');
    for await (const { key, stamp } of keys === undefined ? this.#configs(calls) : this.#named(keys, calls)) {
      if (wanted !== null && key !== wanted) continue;
      yield {
        key,
        environment: stamp?.environment ?? names.environmentOf(key),
        changedMs: null,
        secret: false,
        ...(withValues
          ? await this.#variables(key, calls).then(valueOf, (error: unknown) => ({ variables: null, ...problemOf(error) }))
          : { variables: null }),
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
    const isWriting = stamps.length > 0 && description.endsWith(' writing');
    const base = { key, stamps, landed: !isWriting, version, foreign: withoutStamp(description) };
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
      // Programs read only the field that the variable has had.
      const content = current.get(name)?.field === 'value' ? { value: Buffer.from(text).toString('base64') } : { text };
      const variable = { name: `${this.#resourceOf(key)}/variables/${name}`, ...content };
      if (!current.has(name)) await this.#change({ method: 'POST', path, body: variable }, key, calls);
      else if (current.get(name)!.bytes.toString() !== text) {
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
    const variables = new Map<string, Content>();
    const path = `${this.#pathOf(key)}/variables`;
    for await (const page of this.#pages(path, { returnValues: 'true' }, key, calls)) {
      for (const { name, text = '', value } of page.variables ?? []) {
        const own = name.slice(`${this.#resourceOf(key)}/variables/`.length);
        variables.set(
          own,
          value === undefined
            ? { field: 'text', bytes: Buffer.from(text) }
            : { field: 'value', bytes: Buffer.from(value, 'base64') },
        );
      }
    }
    return variables;
  }

  async *#named(
    keys: readonly string[],
    calls: ReadCalls,
  ): AsyncGenerator<{ readonly key: string; readonly stamp: Stamp | null }> {
    for (const key of keys) {
      const { response } = await this.#read<Config>({ path: this.#pathOf(key), expected: [notFound] }, key, calls);
      if (response !== null) yield { key, stamp: stampsIn(response.description ?? '').at(-1) ?? null };
    }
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
  return blobOf(sorted.map(([name, { bytes }]) => ({ name, value: Buffer.from(bytes.toString()), secret: true })));
}

function valueOf(contents: Variables): Pick<StoredObject, 'variables' | 'problem'> {
  const variables = [...contents].map(([name, { bytes }]) => ({ name, value: bytes }));
  return variables.every(({ value }) => isUtf8(value)) ? { variables } : binary;
}
