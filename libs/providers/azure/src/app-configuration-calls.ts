import type { AppConfigurationClient, ConfigurationSetting } from '@azure/app-configuration';
import type { SecretClient } from '@azure/keyvault-secrets';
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
  type StepOf,
  type StoreCalls,
  storedValueOf,
  variablesOf,
} from '@env-cli/provider-common';
import { decodeUtf8, encodeUtf8 } from '@env-cli/support';

import type { AppConfigurationTarget } from './app-configuration-target.ts';
import { reasonOf } from './failure.ts';
import type { RenewedClient } from './renewed-client.ts';
import { readCall, writeCall } from './sdk-call.ts';
import { SettingNames } from './setting-names.ts';
import { referenceAttributesOf, secretHashOf } from './setting-rendering.ts';
import { marks, stampOf, type Tags, tagsOf } from './stamp-tags.ts';

const referenceMediaType = 'application/vnd.microsoft.appconfig.keyvaultref+json';
const referenceType = `${referenceMediaType};charset=utf-8`;
const blobType = 'application/json';
/** The tag with the hash of the secret to which a key-value refers. */
const secretTag = 'env-cli-secret';

/** Time for which the number of keys is kept, in milliseconds. The store allows few calls, and each deletion asks for the number. */
const countMsMax = 60_000;

type ChangeStep = Exclude<Step, { kind: 'delete' }>;

/** The key-values of one store below a prefix. Each environment is a label. */
export class AppConfigurationCalls implements StoreCalls {
  readonly #target: AppConfigurationTarget;
  readonly #context: ProviderContext;
  readonly #clients: RenewedClient<AppConfigurationClient>;
  /** The vault with the secrets; null if the mirror refuses secrets. */
  readonly #vaults: RenewedClient<SecretClient> | null;
  /** The number of keys with the stamp of this mirror, and when they were counted on the clock of `performance.now`. */
  #counted: { keys: number; readonly atMs: number } | null = null;

  constructor(
    target: AppConfigurationTarget,
    context: ProviderContext,
    clients: RenewedClient<AppConfigurationClient>,
    vaults: RenewedClient<SecretClient> | null,
  ) {
    this.#target = target;
    this.#context = context;
    this.#clients = clients;
    this.#vaults = vaults;
  }

  async read(environment: string, keys: readonly string[], calls: ReadCalls): Promise<ObservedTarget> {
    const { owner } = this.#context;
    const observed: ObservedKey[] = [];
    for await (const settings of this.#pages(environment, calls)) {
      for (const setting of settings) {
        const key = SettingNames.nameOf(environment, setting.key);
        const stamp = stampOf(setting.tags);
        const isOurs = isOwnFor(stamp, owner, environment);
        if (!isOurs && !keys.includes(key)) continue;
        observed.push({
          key,
          stamps: stamp === null ? [] : [stamp],
          landed: true,
          valueHash: this.#hashOf(setting),
          version: setting.etag ?? '',
          ...(setting.isReadOnly ? { remark: 'it is read-only' } : {}),
        });
      }
    }
    return { keys: observed };
  }

  async apply(steps: readonly Step[], calls: WriteCalls): Promise<readonly StepResult[]> {
    const isSentinel = ({ key }: Step) => this.#target.sentinel !== '' && SettingNames.partsOf(key).key === this.#target.sentinel;
    const results = await this.#execute(
      steps.filter((step) => !isSentinel(step)),
      calls,
    );
    const sentinels = steps.filter(isSentinel);
    // Readers refresh when the sentinel changes, so all other keys must be up to date. A refused key will not change soon.
    const waiting = results.find(({ failure }) => failure !== null && failure.class !== 'refused');
    if (waiting !== undefined) return [...results, ...sentinels.map(({ key }) => ({ ...waiting, key }))];
    if (sentinels.length === 0 && steps[0]?.kind === 'delete') await this.#touchSentinel(steps[0].key, calls);
    return [...results, ...(await this.#execute(sentinels, calls))];
  }

  async imported(
    key: string,
    found: ObservedKey,
    variables: readonly string[],
    calls: ReadCalls,
  ): Promise<readonly ImportedVariable[] | null> {
    const setting = await this.#get(key, calls);
    if (setting === null || setting.etag !== found.version) throw changedMeanwhile(key);
    if (variables.length === 0 || setting.contentType === referenceType) return null;
    return variablesOf(this.#target, variables, encodeUtf8(setting.value ?? ''));
  }

  async countOwned(calls: ReadCalls): Promise<number> {
    if (this.#counted !== null && performance.now() - this.#counted.atMs <= countMsMax) return this.#counted.keys;
    const counted = { keys: 0, atMs: performance.now() };
    for await (const settings of this.#owned(calls)) counted.keys += settings.length;
    this.#counted = counted;
    return counted.keys;
  }

  async *ownedEnvironments(calls: ReadCalls): AsyncGenerator<string> {
    const seen = new Set<string>();
    for await (const settings of this.#owned(calls)) {
      for (const { tags } of settings) {
        const environment = stampOf(tags)?.environment;
        if (environment === undefined || seen.has(environment)) continue;
        seen.add(environment);
        yield environment;
      }
    }
  }

  async *objects({ environment, withValues }: ObjectsRequest, calls: ReadCalls): AsyncGenerator<StoredObject> {
    for await (const settings of this.#pages(environment, calls)) {
      for (const { key: name, label, value, contentType, tags, lastModified } of settings) {
        if (name === this.#target.sentinel) continue;
        const key = SettingNames.nameOf(label ?? '', name);
        const stamp = stampOf(tags);
        const isReference = contentType?.startsWith(referenceMediaType) === true;
        const variable = isReference ? this.#target.names.variableOf(key) : null;
        // The hashes of another cluster have another key.
        const valueHash = stamp?.clusterId === this.#context.owner.clusterId ? (tags?.[secretTag] ?? null) : null;
        yield {
          key,
          environment: label ?? null,
          changedMs: lastModified?.getTime() ?? null,
          secret: false,
          ...storedValueOf(this.#target, key, withValues && !isReference ? encodeUtf8(value ?? '') : null),
          ...(isReference ? { problem: 'is a reference to Key Vault' } : {}),
          ...(variable === null ? {} : { reference: { variable, valueHash } }),
          stamps: async () => (stamp === null ? [] : [stamp]),
        };
      }
    }
  }

  async close(): Promise<void> {}

  async *#owned(calls: ReadCalls): AsyncGenerator<readonly ConfigurationSetting[]> {
    for await (const page of this.#pages(null, calls)) yield page.filter(({ tags }) => marks(tags, this.#context.owner));
  }

  /** The key-values below the prefix with one label, or with any label. */
  async *#pages(environment: string | null, calls: ReadCalls): AsyncGenerator<readonly ConfigurationSetting[]> {
    const filters = {
      keyFilter: `${escaped(this.#target.prefix)}*`,
      labelFilter: environment === null ? '*' : escaped(environment),
    };
    let continuationToken: string | undefined;
    do {
      const page = await readCall(calls, `listing the key-values of ${this.#target.host}`, async (abortSignal) => {
        const pages = this.#clients.current.listConfigurationSettings({ ...filters, abortSignal });
        const settings = continuationToken === undefined ? {} : { continuationToken };
        const { value } = await pages.byPage(settings)[Symbol.asyncIterator]().next();
        return value as { readonly items: ConfigurationSetting[]; readonly continuationToken?: string };
      });
      yield page.items;
      continuationToken = page.continuationToken;
    } while (continuationToken !== undefined);
  }

  async #get(name: string, calls: ReadCalls): Promise<ConfigurationSetting | null> {
    return readCall(calls, `reading ${name}`, async (abortSignal) => {
      try {
        return await this.#clients.current.getConfigurationSetting(SettingNames.partsOf(name), { abortSignal });
      } catch (error) {
        if (isNotFound(error)) return null;
        throw error;
      }
    });
  }

  #hashOf({ value = '', contentType, tags }: ConfigurationSetting): string {
    const attributes = contentType === referenceType ? referenceAttributesOf(tags?.[secretTag] ?? '') : '';
    return contentHash(this.#context.hash, encodeUtf8(value), attributes);
  }

  #execute(steps: readonly Step[], calls: WriteCalls): Promise<StepResult[]> {
    return executeSteps(steps, {
      write: (step) => this.#write(step, calls),
      mark: (step) => this.#mark(step, calls),
      delete: (step) => this.#delete(step.key, step.found, calls),
    });
  }

  async #write(step: StepOf<'write'>, calls: WriteCalls): Promise<string> {
    const { key, bytes, attributes, found } = step;
    const value = decodeUtf8(bytes);
    const secretHash = secretHashOf(attributes);
    if (secretHash !== null) await this.#checkSecret(key, value, secretHash, calls);
    const before = found === null ? null : await this.#unchanged(key, found, calls);
    const contentType = this.#contentTypeOf(step, secretHash, before);
    const tags = {
      ...tagsOf(step.stamp, step.variables, before?.tags),
      ...(secretHash === null ? {} : { [secretTag]: secretHash }),
    };
    return this.#set(key, { value, tags, ...(contentType === undefined ? {} : { contentType }) }, found?.version ?? null, calls);
  }

  #contentTypeOf({ variables }: ChangeStep, secretHash: string | null, before: ConfigurationSetting | null): string | undefined {
    if (secretHash !== null) return referenceType;
    if (this.#target.layout === 'blob' && variables.length > 0) return blobType;
    return before?.contentType === referenceType ? undefined : before?.contentType;
  }

  async #mark({ key, found, stamp, variables }: StepOf<'mark'>, calls: WriteCalls): Promise<string> {
    const { value = '', contentType, tags } = await this.#unchanged(key, found, calls);
    const secretHash = tags?.[secretTag];
    const marked = { ...tagsOf(stamp, variables, tags), ...(secretHash === undefined ? {} : { [secretTag]: secretHash }) };
    const setting = { value, tags: marked, ...(contentType === undefined ? {} : { contentType }) };
    return this.#set(key, setting, found.version, calls);
  }

  /** Writes a key-value if it still has this etag. Null: if it does not exist. */
  async #set(
    name: string,
    setting: { readonly value: string; readonly tags: Tags; readonly contentType?: string },
    found: string | null,
    calls: WriteCalls,
  ): Promise<string> {
    const written = { ...SettingNames.partsOf(name), ...setting, tags: { ...setting.tags } };
    const { etag } = await writeCall(calls, `writing ${name}`, (abortSignal) =>
      found === null
        ? this.#clients.current.addConfigurationSetting(written, { abortSignal })
        : this.#clients.current.setConfigurationSetting({ ...written, etag: found }, { abortSignal, onlyIfUnchanged: true }),
    );
    if (found === null && this.#counted !== null) this.#counted.keys++;
    return etag ?? '';
  }

  async #delete(name: string, { version }: ObservedKey, calls: WriteCalls): Promise<string> {
    await writeCall(calls, `deleting ${name}`, (abortSignal) =>
      this.#clients.current.deleteConfigurationSetting(
        { ...SettingNames.partsOf(name), etag: version },
        { abortSignal, onlyIfUnchanged: true },
      ),
    );
    if (this.#counted !== null) this.#counted.keys--;
    return '';
  }

  /** The key-value that a step replaces. Its tags of other programs must survive. */
  async #unchanged(name: string, found: ObservedKey, calls: ReadCalls): Promise<ConfigurationSetting> {
    const setting = await this.#get(name, calls);
    if (setting === null || setting.etag !== found.version) throw changedMeanwhile(name);
    return setting;
  }

  /**
   * Changes the tags of the sentinel after deletions, which follow all writes. This is not ideal because readers keep the deleted keys until the
   * next change if the leader fails in between.
   */
  async #touchSentinel(deleted: string, calls: WriteCalls): Promise<void> {
    if (this.#target.sentinel === '') return;
    const name = SettingNames.nameOf(SettingNames.partsOf(deleted).label, this.#target.sentinel);
    const setting = await this.#get(name, calls);
    if (setting === null || !marks(setting.tags, this.#context.owner)) return;
    const count = Number(setting.tags?.['env-cli-deletions'] ?? 0) + 1;
    const tags = { ...setting.tags, 'env-cli-deletions': String(count) };
    await this.#set(name, { value: setting.value ?? '', tags }, setting.etag ?? '', calls);
  }

  /** A reference must not lead to a missing or an old secret. The mirror to Key Vault delivers independently of this one. */
  async #checkSecret(name: string, reference: string, secretHash: string, calls: ReadCalls): Promise<void> {
    const { uri } = JSON.parse(reference) as { readonly uri: string };
    const secretName = uri.slice(uri.lastIndexOf('/') + 1);
    const tags = await readCall(calls, `reading the secret ${secretName}`, async (abortSignal) => {
      try {
        return (await this.#vaults!.current.getSecret(secretName, { abortSignal })).properties.tags;
      } catch (error) {
        if (reasonOf(error) === 'SecretNotFound') return {};
        throw error;
      }
    });
    const stamp = stampOf(tags);
    if (stamp?.clusterId === this.#context.owner.clusterId && stamp.valueHash === secretHash) return;
    const problem = `${name} waits for the secret ${secretName}: a mirror to azure-key-vault must write its newest value first`;
    throw new TargetError('unavailable', problem);
  }
}

/** Escapes the special characters of a filter. */
function escaped(text: string): string {
  return text.replaceAll(/[*,\\]/g, String.raw`\$&`);
}

function isNotFound(error: unknown): boolean {
  return (
    typeof error === 'object' && error !== null && 'statusCode' in error && error.statusCode === 404 && reasonOf(error) === ''
  );
}
