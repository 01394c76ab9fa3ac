import {
  BatchGetSecretValueCommand,
  CreateSecretCommand,
  DeleteSecretCommand,
  DescribeSecretCommand,
  type DescribeSecretCommandOutput,
  type Filter,
  ListSecretsCommand,
  RestoreSecretCommand,
  type SecretListEntry,
  type SecretValueEntry,
  TagResourceCommand,
} from '@aws-sdk/client-secrets-manager';
import { isOwnFor, type ObservedKey, type ObservedTarget, type Step, type StepResult } from '@env-cli/mirroring';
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
  batchesOf,
  changedMeanwhile,
  executeSteps,
  forEachConcurrently,
  stampOfValue,
  type StepOf,
  type StoreCalls,
  storedValueOf,
  variablesOf,
} from '@env-cli/provider-common';
import { decodeUtf8 } from '@env-cli/support';

import type { AwsTarget } from './aws-target.ts';
import type { AwsClients } from './clients.ts';
import { nameOfError, targetErrorOf } from './failure.ts';
import { readCall, writeCall } from './sdk-call.ts';
import { requestToken } from './request-token.ts';
import { bytesOf, currentVersionOf, SecretVersions } from './secret-versions.ts';
import { deletingTag, marks, readTags, type Tag, tagNames, tagsOf } from './stamp-tags.ts';

/** Maximum number of IDs in a BatchGetSecretValue, and of secrets in a page of ListSecrets. */
const batchMax = 20;
const listPage = 100;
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
  readonly #versions: SecretVersions;

  constructor(target: AwsTarget, context: ProviderContext, clients: AwsClients) {
    this.#target = target;
    this.#context = context;
    this.#clients = clients;
    this.#versions = new SecretVersions(clients.secretsManager, context.hash);
  }

  async read(environment: string, keys: readonly string[], calls: ReadCalls): Promise<ObservedTarget> {
    const names = new Set([...keys, ...(await this.#listed(environment, calls))]);
    // Values are read before tags, because writers change the tags first. The tags are therefore never older than the value.
    const values = await this.#values([...names], calls);
    const observed: ObservedKey[] = [];
    await forEachConcurrently([...names], async (key) => {
      const secret = await this.#describe(key, calls);
      if (secret === null) {
        if (values.has(key)) throw changedMeanwhile(key);
        return;
      }
      const found = this.#observed(key, secret, values.get(key) ?? null, environment, keys.includes(key));
      if (found !== null) observed.push(found);
    });
    return { keys: observed };
  }

  async apply(steps: readonly Step[], calls: WriteCalls): Promise<readonly StepResult[]> {
    return executeSteps(steps, {
      write: (step) => (step.found === null ? this.#create(step, calls) : this.#update(step, step.found, calls)),
      mark: (step) => this.#mark(step, calls),
      delete: (step) => this.#delete(step, calls),
    });
  }

  async imported(
    key: string,
    found: ObservedKey,
    variables: readonly string[],
    calls: ReadCalls,
  ): Promise<readonly ImportedVariable[] | null> {
    const entry = (await this.#values([key], calls)).get(key);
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
    for await (const entries of this.#listedBelow(place, null, calls)) {
      const found = entries.filter(({ Name }) => environment === null || names.environmentOf(Name!) === environment);
      const keys = found.map(({ Name }) => Name!);
      const values = withValues ? await this.#values(keys, calls) : new Map<string, SecretValueEntry>();
      for (const { Name, Tags, LastChangedDate } of found) {
        const value = values.get(Name!);
        yield {
          key: Name!,
          environment: names.environmentOf(Name!),
          changedMs: LastChangedDate?.getTime() ?? null,
          secret: true,
          ...storedValueOf(this.#target, Name!, value === undefined ? null : bytesOf(value)),
          stamps: async () => readTags(Tags ?? []).stamps,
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
    for await (const entries of this.#listedBelow(prefix, tagNames.mirror, calls)) {
      yield entries.filter(({ Tags }) => marks(Tags ?? [], owner));
    }
  }

  /** Secrets below a prefix in pages, without deleted ones. `tag`: only those with this tag. */
  async *#listedBelow(prefix: string, tag: string | null, calls: ReadCalls): AsyncGenerator<readonly SecretListEntry[]> {
    const filters: Filter[] = tag === null ? [] : [{ Key: 'tag-key', Values: [tag] }];
    if (prefix !== '') filters.push({ Key: 'name', Values: [prefix] });
    let token: string | undefined;
    do {
      const page = await readCall('list', calls, `listing ${prefix}`, (abortSignal) =>
        this.#clients.secretsManager.send(
          new ListSecretsCommand({
            Filters: filters,
            MaxResults: listPage,
            ...(token === undefined ? {} : { NextToken: token }),
          }),
          { abortSignal },
        ),
      );
      yield (page.SecretList ?? []).filter(
        ({ Name, DeletedDate }) => Name?.startsWith(prefix) === true && DeletedDate === undefined,
      );
      token = page.NextToken;
    } while (token !== undefined && token !== '');
  }

  async #values(names: readonly string[], calls: ReadCalls): Promise<Map<string, SecretValueEntry>> {
    const found = new Map<string, SecretValueEntry>();
    for (const SecretIdList of batchesOf(names, batchMax)) {
      let token: string | undefined;
      do {
        const response = await readCall('batch', calls, `reading ${SecretIdList[0]}`, (abortSignal) =>
          this.#clients.secretsManager.send(
            new BatchGetSecretValueCommand({ SecretIdList, ...(token === undefined ? {} : { NextToken: token }) }),
            { abortSignal },
          ),
        );
        for (const entry of response.SecretValues ?? []) found.set(entry.Name!, entry);
        const failed = (response.Errors ?? []).find(({ ErrorCode }) => !absences.includes(ErrorCode ?? ''));
        if (failed !== undefined) {
          const error = Object.assign(new Error(failed.Message), { name: failed.ErrorCode ?? 'InternalServiceError' });
          throw targetErrorOf(Object.assign(error, { $metadata: { httpStatusCode: 400 } }), `reading ${failed.SecretId}`);
        }
        token = response.NextToken;
      } while (token !== undefined && token !== '');
    }
    return found;
  }

  /**
   * Describes a secret; null if it does not exist. The name must be compared, because AWS can find another secret if a name ends
   * like an ARN, with a hyphen and six characters.
   */
  async #describe(key: string, calls: ReadCalls): Promise<DescribeSecretCommandOutput | null> {
    return readCall('read', calls, `reading ${key}`, async (abortSignal) => {
      try {
        const secret = await this.#clients.secretsManager.send(new DescribeSecretCommand({ SecretId: key }), { abortSignal });
        return secret.Name === key ? secret : null;
      } catch (error) {
        if (nameOfError(error) === 'ResourceNotFoundException') return null;
        throw error;
      }
    });
  }

  #observed(
    key: string,
    secret: DescribeSecretCommandOutput,
    value: SecretValueEntry | null,
    environment: string,
    wanted: boolean,
  ): ObservedKey | null {
    const { stamps, deleting } = readTags(secret.Tags ?? []);
    const newest = stamps.at(-1);
    const ours = isOwnFor(newest, this.#context.owner, environment);
    if (!ours && !wanted) return null;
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
    const version = currentVersionOf(secret);
    if (value === null && version !== '') throw changedMeanwhile(key);
    if (value === null && ours) return { key, stamps, landed: false, valueHash: null, version: '' };
    if (value === null) return { key, stamps, landed: true, valueHash: noValue, version: '', remark: 'a secret without a value' };
    const valueHash = contentHash(this.#context.hash, bytesOf(value), '');
    return { key, stamps, landed: true, valueHash, version: value.VersionId ?? '' };
  }

  async #create(step: StepOf<'write'>, calls: WriteCalls): Promise<string> {
    const { key, stamp, bytes } = step;
    const { kmsKeyId } = this.#target;
    const command = new CreateSecretCommand({
      Name: key,
      SecretString: decodeUtf8(bytes),
      ClientRequestToken: requestToken(key, stamp),
      Tags: tagsOf(stamp, null),
      ...(kmsKeyId === '' ? {} : { KmsKeyId: kmsKeyId }),
    });
    const response = await writeCall('write', calls, `writing ${key}`, (abortSignal) =>
      this.#clients.secretsManager.send(command, { abortSignal }),
    );
    return response.VersionId ?? '';
  }

  async #update(step: StepOf<'write'>, found: ObservedKey, calls: WriteCalls): Promise<string> {
    const { key, stamp } = step;
    let secret = await this.#describeUnchanged(key, found, calls);
    if (secret.DeletedDate !== undefined) {
      await writeCall('write', calls, `restoring ${key}`, (abortSignal) =>
        this.#clients.secretsManager.send(new RestoreSecretCommand({ SecretId: key }), { abortSignal }),
      );
      secret = (await this.#describe(key, calls)) ?? secret;
    }
    const before = stampOfValue(found);
    await this.#tag(key, tagsOf(stamp, before), calls);
    return this.#versions.write(step, secret, calls);
  }

  async #mark(step: StepOf<'mark'>, calls: WriteCalls): Promise<string> {
    const { key, found, stamp } = step;
    await this.#describeUnchanged(key, found, calls);
    await this.#tag(key, tagsOf(stamp, null), calls);
    return found.version;
  }

  async #delete(step: StepOf<'delete'>, calls: WriteCalls): Promise<string> {
    const { key, found } = step;
    const secret = await this.#describe(key, calls);
    // The secret is already deleted.
    if (secret === null || secret.DeletedDate !== undefined) return '';
    checkUnchanged(key, secret, found);
    await this.#tag(key, [deletingTag], calls);
    const RecoveryWindowInDays = Number(this.#target.optionValues['recovery_days']);
    await writeCall('write', calls, `deleting ${key}`, (abortSignal) =>
      this.#clients.secretsManager.send(new DeleteSecretCommand({ SecretId: key, RecoveryWindowInDays }), { abortSignal }),
    );
    return '';
  }

  /** Describes a secret. Rejects as `conflict` if it is not equal to `found`. */
  async #describeUnchanged(key: string, found: ObservedKey, calls: ReadCalls): Promise<DescribeSecretCommandOutput> {
    const secret = await this.#describe(key, calls);
    if (secret === null) throw changedMeanwhile(key);
    checkUnchanged(key, secret, found);
    return secret;
  }

  async #tag(key: string, Tags: Tag[], calls: WriteCalls): Promise<void> {
    await writeCall('mark', calls, `marking ${key}`, (abortSignal) =>
      this.#clients.secretsManager.send(new TagResourceCommand({ SecretId: key, Tags }), { abortSignal }),
    );
  }
}

/** Errors of a batch for secrets that do not exist, have no value or are deleted. */
const absences = ['ResourceNotFoundException', 'InvalidRequestException'];

function checkUnchanged(key: string, secret: DescribeSecretCommandOutput, found: ObservedKey): void {
  const isDeleted = secret.DeletedDate !== undefined;
  const version = isDeleted ? '' : currentVersionOf(secret);
  const newest = readTags(secret.Tags ?? []).stamps.at(-1) ?? null;
  if (version !== found.version || JSON.stringify(newest) !== JSON.stringify(found.stamps.at(-1) ?? null)) {
    throw changedMeanwhile(key);
  }
}
