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
  formOf,
  managerOfTags,
  type StepOf,
  type StoreCalls,
  variablesOf,
} from '@env-cli/provider-common';
import { decodeUtf8, encodeUtf8 } from '@env-cli/support';

import type { AppConfigurationTarget } from './app-configuration-target.ts';
import { reasonOf } from './failure.ts';
import type { RenewedClient } from './renewed-client.ts';
import { ScannedSettings } from './scanned-settings.ts';
import { readCall, writeCall } from './sdk-call.ts';
import { SettingNames } from './setting-names.ts';
import { objectOf, referenceMediaType, secretTag } from './setting-objects.ts';
import { SettingReader } from './setting-reader.ts';
import { referenceAttributesOf, secretHashOf } from './setting-rendering.ts';
import { foreignTagsOf, marks, stampOf, tagsOf } from './stamp-tags.ts';

const referenceType = `${referenceMediaType};charset=utf-8`;
const blobType = 'application/json';

/** What a write changes in a key-value. An empty content type removes it. */
type Change = Pick<ConfigurationSetting, 'value' | 'tags' | 'contentType'>;

/** The key-values of one store below a prefix. Each environment is a label. */
export class AppConfigurationCalls implements StoreCalls {
  readonly #target: AppConfigurationTarget;
  readonly #context: ProviderContext;
  readonly #clients: RenewedClient<AppConfigurationClient>;
  readonly #store: SettingReader;
  /** The vault with the secrets; null if the mirror refuses secrets. */
  readonly #vaults: RenewedClient<SecretClient> | null;
  readonly #scanned: ScannedSettings;
  /** The key-values behind the results of `read`. A write is conditional on their ETag, so it needs no second read. */
  readonly #listed = new WeakMap<ObservedKey, ConfigurationSetting>();

  constructor(
    target: AppConfigurationTarget,
    context: ProviderContext,
    clients: RenewedClient<AppConfigurationClient>,
    vaults: RenewedClient<SecretClient> | null,
  ) {
    this.#target = target;
    this.#context = context;
    this.#clients = clients;
    this.#store = new SettingReader(target, clients);
    this.#scanned = new ScannedSettings(this.#store);
    this.#vaults = vaults;
  }

  async read(environment: string, keys: readonly string[], calls: ReadCalls): Promise<ObservedTarget> {
    const { owner, hash } = this.#context;
    const wanted = new Set(keys);
    const observed: ObservedKey[] = [];
    for await (const settings of this.#scanned.pages(environment, calls)) {
      for (const setting of settings) {
        const key = SettingNames.nameOf(environment, setting.key);
        const stamp = stampOf(setting.tags);
        const isOurs = isOwnFor(stamp, owner, environment);
        if (!isOurs && !wanted.has(key)) continue;
        const manager = managerOfTags(setting.tags);
        const found: ObservedKey = {
          key,
          stamps: stamp === null ? [] : [stamp],
          landed: true,
          valueHash: this.#hashOf(setting),
          version: setting.etag ?? '',
          ...(manager && { manager }),
          ...(setting.contentType !== referenceType && formOf(this.#target, hash, encodeUtf8(setting.value ?? ''))),
          ...(setting.isReadOnly ? { remark: 'it is read-only' } : {}),
        };
        this.#listed.set(found, setting);
        observed.push(found);
      }
    }
    return { keys: observed };
  }

  async apply(steps: readonly Step[], calls: WriteCalls): Promise<readonly StepResult[]> {
    const results = await this.#execute(
      steps.filter((step) => !this.#isSentinel(step.key)),
      calls,
    );
    const sentinels = steps.filter((step) => this.#isSentinel(step.key));
    // Readers refresh when the sentinel changes, so all other keys must be up to date. A refused key will not change soon.
    const waiting = results.find(({ failure }) => failure !== null && failure.class !== 'refused');
    if (waiting !== undefined) return [...results, ...sentinels.map(({ key }) => ({ ...waiting, key }))];
    const deletion = steps.find(({ kind }) => kind === 'delete');
    if (sentinels.length === 0 && deletion !== undefined) await this.#touchSentinel(deletion.key, calls);
    return [...results, ...(await this.#execute(sentinels, calls))];
  }

  async wasCreated({ key }: ObservedKey, _sinceMs: number, calls: ReadCalls): Promise<boolean> {
    // The value of the sentinel is a keyed hash, which no other program can have written.
    return this.#isSentinel(key) || this.#store.wasCreatedBy(this.#context.owner, key, calls);
  }

  async imported(
    key: string,
    found: ObservedKey,
    variables: readonly string[],
    calls: ReadCalls,
  ): Promise<readonly ImportedVariable[] | null> {
    const setting = await this.#store.get(key, calls);
    if (setting === null || setting.etag !== found.version) throw changedMeanwhile(key);
    if (variables.length === 0 || setting.contentType === referenceType) return null;
    return variablesOf(this.#target, variables, encodeUtf8(setting.value ?? ''));
  }

  async countOwned(calls: ReadCalls): Promise<number> {
    let count = 0;
    for await (const page of this.#store.pages(null, calls))
      count += page.filter(({ tags }) => marks(tags, this.#context.owner)).length;
    return count;
  }

  ownedEnvironments(calls: ReadCalls): AsyncIterable<string> {
    return this.#scanned.environmentsOf(this.#context.owner, calls);
  }

  async *objects({ environment, withValues }: ObjectsRequest, calls: ReadCalls): AsyncGenerator<StoredObject> {
    for await (const settings of this.#store.pages(environment, calls)) {
      for (const setting of settings) {
        if (setting.key !== this.#target.sentinel)
          yield objectOf(this.#target, this.#context.owner.clusterId, setting, withValues);
      }
    }
  }

  async close(): Promise<void> {}

  #isSentinel(name: string): boolean {
    return this.#target.sentinel !== '' && SettingNames.partsOf(name).key === this.#target.sentinel;
  }

  #hashOf({ value, contentType, tags }: ConfigurationSetting): string {
    const attributes = contentType === referenceType ? referenceAttributesOf(tags?.[secretTag] ?? '') : '';
    return contentHash(this.#context.hash, encodeUtf8(value ?? ''), attributes);
  }

  #execute(steps: readonly Step[], calls: WriteCalls): Promise<StepResult[]> {
    return executeSteps(steps, {
      write: (step) => this.#write(step, calls),
      mark: (step) => this.#mark(step, calls),
      delete: (step) => this.#delete(step.key, step.found, calls),
      release: (step) => this.#release(step, calls),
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
      ...tagsOf(step.stamp, step.variables, before === null ? this.#target.tags : before.tags),
      ...(secretHash === null ? {} : { [secretTag]: secretHash }),
    };
    return this.#set(key, before, { value, tags, contentType }, calls);
  }

  #contentTypeOf({ variables, stamp }: StepOf<'write'>, secretHash: string | null, before: ConfigurationSetting | null): string {
    if (secretHash !== null) return referenceType;
    const kept = before?.contentType?.startsWith(referenceMediaType) ? '' : (before?.contentType ?? '');
    // Readers split a value with a JSON type into several settings, so a key-value of another program must not get one.
    const isOwnBlob = this.#target.layout === 'blob' && variables.length > 0 && (before === null || stamp.origin === 'created');
    return isOwnBlob ? kept || blobType : kept;
  }

  async #mark({ key, found, stamp, variables }: StepOf<'mark'>, calls: WriteCalls): Promise<string> {
    const before = await this.#unchanged(key, found, calls);
    const secretHash = before.tags?.[secretTag];
    const tags = { ...tagsOf(stamp, variables, before.tags), ...(secretHash === undefined ? {} : { [secretTag]: secretHash }) };
    return this.#set(key, before, { tags }, calls);
  }

  async #release({ key, found }: StepOf<'release'>, calls: WriteCalls): Promise<string> {
    const before = this.#listed.get(found) ?? (await this.#store.get(key, calls));
    if (before === null || !marks(before.tags, this.#context.owner)) return before?.etag ?? '';
    return this.#set(key, before, { tags: foreignTagsOf(before.tags) }, calls);
  }

  /** Changes a key-value if it is still `before`, and keeps its other fields. With null, it must not exist. */
  async #set(name: string, before: ConfigurationSetting | null, change: Change, calls: WriteCalls): Promise<string> {
    const { value, tags = {}, contentType, description } = { ...before, ...change };
    const fields = {
      ...(value !== undefined && { value }),
      ...(contentType && { contentType }),
      ...(description && { description }),
    };
    const written = { ...SettingNames.idOf(name), ...fields, tags };
    const { etag } = await writeCall(calls, `writing ${name}`, (abortSignal) =>
      before === null
        ? this.#clients.current.addConfigurationSetting(written, { abortSignal })
        : this.#clients.current.setConfigurationSetting(
            { ...written, etag: before.etag ?? '' },
            { abortSignal, onlyIfUnchanged: true },
          ),
    ).finally(() => this.#scanned.forget(SettingNames.partsOf(name).label));
    return etag ?? '';
  }

  async #delete(name: string, { version }: ObservedKey, calls: WriteCalls): Promise<string> {
    await writeCall(calls, `deleting ${name}`, (abortSignal) =>
      this.#clients.current.deleteConfigurationSetting(
        { ...SettingNames.idOf(name), etag: version },
        { abortSignal, onlyIfUnchanged: true },
      ),
    ).finally(() => this.#scanned.forget(SettingNames.partsOf(name).label));
    return '';
  }

  /** The key-value that a step replaces. Its tags of other programs must survive. */
  async #unchanged(name: string, found: ObservedKey, calls: ReadCalls): Promise<ConfigurationSetting> {
    const setting = this.#listed.get(found) ?? (await this.#store.get(name, calls));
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
    const setting = await this.#store.get(name, calls);
    if (setting === null || !marks(setting.tags, this.#context.owner)) return;
    const count = Number(setting.tags?.['env-cli-deletions'] ?? 0) + 1;
    const tags = { ...setting.tags, 'env-cli-deletions': String(count) };
    await this.#set(name, setting, { tags }, calls);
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
