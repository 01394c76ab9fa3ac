import {
  CreateSecretCommand,
  DeleteSecretCommand,
  type DescribeSecretCommandOutput,
  RestoreSecretCommand,
  type SecretsManagerClient,
  TagResourceCommand,
  UntagResourceCommand,
} from '@aws-sdk/client-secrets-manager';
import type { ObservedKey, Step, StepResult } from '@env-cli/mirroring';
import { type KeyedHash, type ReadCalls, TargetError, type WriteCalls } from '@env-cli/outbox';
import { changedMeanwhile, executeSteps, needsWriteAfterRestore, stampOfValue, type StepOf } from '@env-cli/provider-common';
import { decodeUtf8 } from '@env-cli/support';

import type { AwsTarget } from './aws-target.ts';
import { newTagsOf } from './object-settings.ts';
import { requestToken } from './request-token.ts';
import { writeCall } from './sdk-call.ts';
import { SecretReader } from './secret-reader.ts';
import { bytesOf, currentVersionOf, SecretVersions } from './secret-versions.ts';
import { checkStamp, deletingTag, releasedTagNames, type Tag, tagsOf, writtenTag } from './stamp-tags.ts';

/** Executes steps at Secrets Manager. */
export class SecretWriter {
  readonly #target: AwsTarget;
  readonly #client: SecretsManagerClient;
  readonly #hash: KeyedHash;
  readonly #reader: SecretReader;
  readonly #versions: SecretVersions;

  constructor(target: AwsTarget, client: SecretsManagerClient, hash: KeyedHash) {
    this.#target = target;
    this.#client = client;
    this.#hash = hash;
    this.#reader = new SecretReader(client);
    this.#versions = new SecretVersions(client, hash);
  }

  async apply(steps: readonly Step[], calls: WriteCalls): Promise<readonly StepResult[]> {
    return executeSteps(steps, {
      write: (step) => (step.found === null ? this.#create(step, calls) : this.#update(step, step.found, calls)),
      mark: (step) => this.#mark(step, calls),
      release: (step) => this.#release(step, calls),
      delete: (step) => this.#delete(step, calls),
    });
  }

  async #create(step: StepOf<'write'>, calls: WriteCalls): Promise<string> {
    const { key, stamp, bytes } = step;
    const { kmsKeyId } = this.#target;
    const command = new CreateSecretCommand({
      Name: key,
      SecretString: decodeUtf8(bytes),
      ClientRequestToken: requestToken(key, stamp),
      Tags: [...newTagsOf(this.#target), ...tagsOf(stamp, null)],
      ...(kmsKeyId === '' ? {} : { KmsKeyId: kmsKeyId }),
    });
    const response = await writeCall('write', calls, `writing ${key}`, (abortSignal) =>
      this.#client.send(command, { abortSignal }),
    );
    return response.VersionId ?? '';
  }

  async #update(step: StepOf<'write'>, found: ObservedKey, calls: WriteCalls): Promise<string> {
    const { key, stamp } = step;
    let secret = await this.#describeUnchanged(key, found, calls);
    if (secret.DeletedDate !== undefined) {
      await writeCall('write', calls, `restoring ${key}`, (abortSignal) =>
        this.#client.send(new RestoreSecretCommand({ SecretId: key }), { abortSignal }),
      );
      secret = (await this.#reader.describe(key, calls)) ?? secret;
      await this.#tag(key, [writtenTag], calls);
      const value = (await this.#reader.values([key], calls)).get(key);
      if (value instanceof TargetError) throw value;
      if (!needsWriteAfterRestore(this.#target, step, value === undefined ? null : this.#hash(bytesOf(value))))
        return this.#mark({ ...step, kind: 'mark', found: { ...found, version: currentVersionOf(secret) } }, calls);
    }
    const before = stampOfValue(found);
    await this.#tag(key, tagsOf(stamp, before, secret.Tags), calls);
    return this.#versions.write(step, secret, calls);
  }

  async #mark(step: StepOf<'mark'>, calls: WriteCalls): Promise<string> {
    const { key, found, stamp } = step;
    const { Tags } = await this.#describeUnchanged(key, found, calls);
    await this.#tag(key, tagsOf(stamp, null, Tags), calls);
    return found.version;
  }

  async #release({ key, found }: StepOf<'release'>, calls: WriteCalls): Promise<string> {
    const TagKeys = releasedTagNames((await this.#reader.describe(key, calls))?.Tags ?? [], found);
    if (TagKeys.length === 0) return found.version;
    await writeCall('mark', calls, `releasing ${key}`, (abortSignal) =>
      this.#client.send(new UntagResourceCommand({ SecretId: key, TagKeys }), { abortSignal }),
    );
    return found.version;
  }

  async #delete(step: StepOf<'delete'>, calls: WriteCalls): Promise<string> {
    const { key, found } = step;
    const secret = await this.#reader.describe(key, calls);
    // The secret is already deleted.
    if (secret === null || secret.DeletedDate !== undefined) return '';
    checkUnchanged(secret, found);
    const replicas = (secret.ReplicationStatus ?? []).map(({ Region }) => Region);
    if (replicas.length > 0) {
      throw new TargetError(
        'refused',
        `AWS does not delete ${key} while it has replicas: remove those in ${replicas.join(', ')}`,
      );
    }
    await this.#tag(key, [deletingTag], calls);
    const RecoveryWindowInDays = Number(this.#target.optionValues['recovery_days']);
    await writeCall('write', calls, `deleting ${key}`, (abortSignal) =>
      this.#client.send(new DeleteSecretCommand({ SecretId: key, RecoveryWindowInDays }), { abortSignal }),
    );
    return '';
  }

  /** Describes a secret. Rejects as `conflict` if it is not equal to `found`. */
  async #describeUnchanged(key: string, found: ObservedKey, calls: ReadCalls): Promise<DescribeSecretCommandOutput> {
    const secret = await this.#reader.describe(key, calls);
    if (secret === null) throw changedMeanwhile(key);
    checkUnchanged(secret, found);
    return secret;
  }

  async #tag(key: string, Tags: Tag[], calls: WriteCalls): Promise<void> {
    await writeCall('mark', calls, `marking ${key}`, (abortSignal) =>
      this.#client.send(new TagResourceCommand({ SecretId: key, Tags }), { abortSignal }),
    );
  }
}

function checkUnchanged(secret: DescribeSecretCommandOutput, found: ObservedKey): void {
  const version = secret.DeletedDate === undefined ? currentVersionOf(secret) : '';
  if (version !== found.version) throw changedMeanwhile(found.key);
  checkStamp(secret.Tags ?? [], found);
}
