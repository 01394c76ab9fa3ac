import type { DescribeSecretCommandOutput, SecretListEntry, SecretValueEntry } from '@aws-sdk/client-secrets-manager';
import { isOwnFor, type ObservedKey, type ObservedTarget, type Step, type StepResult, type WantedKey } from '@env-cli/mirroring';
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
  forEachConcurrently,
  formOf,
  type StoreCalls,
  storedValueOf,
  variablesOf,
} from '@env-cli/provider-common';

import type { AwsTarget } from './aws-target.ts';
import type { AwsClients } from './clients.ts';
import { refusalOf } from './failure.ts';
import { settingsOf } from './object-settings.ts';
import { managerOfSecret, obstacleOf, unreadableKey, unreadableProblem } from './obstacles.ts';
import { canBeRequestToken, requestToken } from './request-token.ts';
import { SecretReader } from './secret-reader.ts';
import { bytesOf, currentVersionOf } from './secret-versions.ts';
import { SecretWriter } from './secret-writer.ts';
import { marks, readTags, tagNames } from './stamp-tags.ts';

/**
 * Stands for the hash of a secret that another program deleted. Its name is not free until the end of the recovery window. No
 * real hash is equal to it.
 */
const scheduledForDeletion = 'scheduled-for-deletion';
/** Stands for the hash of another program's secret without a value. */
const noValue = 'no-value';

/** The secrets of one account and region below a prefix. */
export class SecretsCalls implements StoreCalls {
  readonly #target: AwsTarget;
  readonly #context: ProviderContext;
  readonly #clients: AwsClients;
  readonly #reader: SecretReader;
  readonly #writer: SecretWriter;

  constructor(target: AwsTarget, context: ProviderContext, clients: AwsClients) {
    this.#target = target;
    this.#context = context;
    this.#clients = clients;
    this.#reader = new SecretReader(clients.secretsManager);
    this.#writer = new SecretWriter(target, clients.secretsManager, context.hash);
  }

  async read(
    environment: string,
    keys: readonly string[],
    calls: ReadCalls,
    wanted?: readonly WantedKey[],
  ): Promise<ObservedTarget> {
    const wantedKeys = new Set(wanted?.map(({ key }) => key) ?? keys);
    const names = new Set([...keys, ...(await this.#listed(environment, calls))]);
    // Values are read before tags, because writers change the tags first. The tags are therefore never older than the value.
    const values = await this.#reader.values([...names], calls);
    const observed: ObservedKey[] = [];
    await forEachConcurrently([...names], async (key) => {
      const secret = await this.#reader.describe(key, calls).catch(refusalOf);
      const value = values.get(key) ?? null;
      if (secret instanceof TargetError) {
        if (!(await this.#isListedAsForeign(key, calls))) throw secret;
        if (wantedKeys.has(key)) observed.push(unreadableKey(key, secret));
      } else if (secret !== null) {
        const found = this.#observed(key, secret, value, environment, wantedKeys.has(key));
        if (found !== null) observed.push({ ...found, ...managerOfSecret(secret, this.#target.region) });
      } else if (value !== null) throw value instanceof TargetError ? value : changedMeanwhile(key);
    });
    return { keys: observed };
  }

  apply(steps: readonly Step[], calls: WriteCalls): Promise<readonly StepResult[]> {
    return this.#writer.apply(steps, calls);
  }

  /** The IDs of the versions show their writer. AWS describes only versions with a label, so the time decides after a second write. */
  async wasCreated({ key, stamps }: ObservedKey, sinceMs: number, calls: ReadCalls): Promise<boolean> {
    const secret = await this.#reader.describe(key, calls).catch(refusalOf);
    if (secret === null || secret instanceof TargetError) return false;
    const ids = Object.keys(secret.VersionIdsToStages ?? {});
    if (ids.length === 1 && stamps.some((stamp) => requestToken(key, stamp) === ids[0])) return true;
    return ids.every(canBeRequestToken) && secret.CreatedDate !== undefined && secret.CreatedDate.getTime() >= sinceMs;
  }

  async imported(
    key: string,
    found: ObservedKey,
    variables: readonly string[],
    calls: ReadCalls,
  ): Promise<readonly ImportedVariable[] | null> {
    const entry = (await this.#reader.values([key], calls)).get(key);
    if (entry instanceof TargetError) throw entry;
    if (entry === undefined || entry.VersionId !== found.version) throw changedMeanwhile(key);
    return variablesOf(this.#target, variables, bytesOf(entry));
  }

  async countOwned(calls: ReadCalls): Promise<number> {
    let count = 0;
    for await (const entries of this.#marked(calls)) count += entries.length;
    return count;
  }

  async *ownedEnvironments(calls: ReadCalls): AsyncGenerator<string> {
    const seen = new Set<string>();
    for await (const entries of this.#marked(calls)) {
      for (const { Tags } of entries) {
        const environment = readTags(Tags ?? []).stamps.at(-1)?.environment;
        if (environment === undefined || seen.has(environment)) continue;
        seen.add(environment);
        yield environment;
      }
    }
  }

  async *objects({ environment, withValues }: ObjectsRequest, calls: ReadCalls): AsyncGenerator<StoredObject> {
    const { names, prefix } = this.#target;
    const place = environment === null ? prefix : (names.folder(environment) ?? names.key(environment, ''));
    for await (const entries of this.#reader.listedBelow(place, null, calls)) {
      const found = entries.filter(({ Name }) => environment === null || names.environmentOf(Name!) === environment);
      const keys = found.map(({ Name }) => Name!);
      const values = withValues ? await this.#reader.values(keys, calls) : null;
      for (const secret of found) {
        const { Name, Tags = [], LastChangedDate } = secret;
        yield {
          key: Name!,
          environment: names.environmentOf(Name!),
          changedMs: LastChangedDate?.getTime() ?? null,
          secret: true,
          ...(values === null ? { variables: null } : this.#storedValueOf(Name!, values.get(Name!))),
          stamps: async () => readTags(Tags).stamps,
          settings: async () => settingsOf(Tags, secret.KmsKeyId),
          obstacle: async () => obstacleOf(Tags, managerOfSecret(secret, this.#target.region)),
        };
      }
    }
  }

  async close(): Promise<void> {
    this.#clients.close();
  }

  /** Names of the secrets of an environment with this mirror's stamp. The list of AWS can lag behind. */
  async #listed(environment: string, calls: ReadCalls): Promise<string[]> {
    const { names } = this.#target;
    const folder = names.folder(environment);
    if (folder === null) return [names.key(environment, '')];
    const listed: string[] = [];
    for await (const entries of this.#marked(calls, folder)) {
      for (const { Name } of entries) if (Name !== undefined && names.environmentOf(Name) === environment) listed.push(Name);
    }
    return listed;
  }

  /** Secrets below a prefix with this mirror's stamp, in pages. Deleted secrets are not included. */
  async *#marked(calls: ReadCalls, prefix = this.#target.prefix): AsyncGenerator<readonly SecretListEntry[]> {
    const { owner } = this.#context;
    for await (const entries of this.#reader.listedBelow(prefix, tagNames.mirror, calls)) {
      yield entries.filter(({ Tags }) => marks(Tags ?? [], owner));
    }
  }

  /** Whether the secret exists without this mirror's stamp. A list shows the tags even if the policy of the secret denies everything. */
  async #isListedAsForeign(key: string, calls: ReadCalls): Promise<boolean> {
    for await (const entries of this.#reader.listedBelow(key, null, calls)) {
      const secret = entries.find(({ Name }) => Name === key);
      if (secret !== undefined) return !marks(secret.Tags ?? [], this.#context.owner);
    }
    return false;
  }

  #storedValueOf(key: string, value: SecretValueEntry | TargetError | undefined): Pick<StoredObject, 'variables' | 'problem'> {
    if (value === undefined) return { variables: null, problem: 'has no current value' };
    if (value instanceof TargetError) return { variables: null, problem: unreadableProblem(value) };
    return storedValueOf(this.#target, key, bytesOf(value));
  }

  #observed(
    key: string,
    secret: DescribeSecretCommandOutput,
    value: SecretValueEntry | TargetError | null,
    environment: string,
    wanted: boolean,
  ): ObservedKey | null {
    const { stamps, deleting } = readTags(secret.Tags ?? []);
    const newest = stamps.at(-1);
    const ours = isOwnFor(newest, this.#context.owner, environment);
    // The secret of a removed variable can have lost its stamp.
    if (!ours && !wanted && stamps.length > 0) return null;
    if (secret.DeletedDate !== undefined) {
      // A deleted secret of this mirror counts as removed, unless it is wanted again. Then it is restored.
      if (!wanted) return null;
      // Only a deletion by the mirror leaves its tag `deleting`.
      if (!ours || !deleting) {
        const remark = 'another program deleted it, and the name is free at the end of the recovery window';
        return { key, stamps: ours ? [] : stamps, landed: true, valueHash: scheduledForDeletion, version: '', remark };
      }
      return { key, stamps, landed: false, valueHash: null, version: '' };
    }
    if (value instanceof TargetError) {
      if (ours) throw value;
      return unreadableKey(key, value);
    }
    const version = currentVersionOf(secret);
    if (value === null && version !== '') throw changedMeanwhile(key);
    if (value === null && ours) return { key, stamps, landed: false, valueHash: null, version: '' };
    if (value === null) return { key, stamps, landed: true, valueHash: noValue, version: '', remark: 'a secret without a value' };
    const { hash } = this.#context;
    const bytes = bytesOf(value);
    const valueHash = contentHash(hash, bytes, '');
    return { key, stamps, landed: true, valueHash, version: value.VersionId ?? '', ...formOf(this.#target, hash, bytes) };
  }
}
