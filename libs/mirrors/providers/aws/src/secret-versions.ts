import {
  type DescribeSecretCommandOutput,
  GetSecretValueCommand,
  PutSecretValueCommand,
  type SecretsManagerClient,
  type SecretValueEntry,
  UpdateSecretVersionStageCommand,
} from '@aws-sdk/client-secrets-manager';
import { contentHash, type KeyedHash, type ReadCalls, TargetDenial, type WriteCalls } from '@env-cli/outbox';
import { changedMeanwhile, type StepOf } from '@env-cli/provider-common';
import { decodeUtf8, encodeUtf8 } from '@env-cli/support';

import { nameOfError } from './failure.ts';
import { canBeRequestToken, requestToken } from './request-token.ts';
import { readCall, writeCall } from './sdk-call.ts';

/** The staging label of the version that readers get. */
const current = 'AWSCURRENT';
/** The staging label that AWS gives to the previously current version. */
const previous = 'AWSPREVIOUS';

/** Changes the current version of existing secrets. */
export class SecretVersions {
  readonly #client: SecretsManagerClient;
  readonly #hash: KeyedHash;

  constructor(client: SecretsManagerClient, hash: KeyedHash) {
    this.#client = client;
    this.#hash = hash;
  }

  /**
   * Makes the value of a step current and returns the ID of its version. `secret` is the result of the latest DescribeSecret.
   * Rejects as `conflict` if another program changed the secret in the meantime.
   */
  async write(step: StepOf<'write'>, secret: DescribeSecretCommandOutput, calls: WriteCalls): Promise<string> {
    const { key, stamp, bytes } = step;
    const token = requestToken(key, stamp);
    const isBinary = stamp.origin !== 'created' && isBinaryVersion(await this.#version(key, currentVersionOf(secret), calls));
    const ids = [token, versionWith(previous, secret)].filter((id) => id !== currentVersionOf(secret));
    const existing = await this.#existingVersion(key, ids, { valueHash: stamp.valueHash, isBinary }, calls);
    if (existing !== null) {
      try {
        await this.#moveCurrent(key, { to: existing, from: currentVersionOf(secret) }, calls);
        return existing;
      } catch (error) {
        // The return to the previous version only saves a new one.
        if (!(error instanceof TargetDenial) || existing === token) throw error;
      }
    }
    const command = new PutSecretValueCommand({
      SecretId: key,
      ...(isBinary ? { SecretBinary: bytes } : { SecretString: decodeUtf8(bytes) }),
      ClientRequestToken: token,
      VersionStages: [current],
    });
    const written = await writeCall('write', calls, `writing ${key}`, (abortSignal) =>
      this.#client.send(command, { abortSignal }),
    );
    // AWS ignores a write with a known token and reports success. The next attempt finds the existing version and moves the label
    // to it.
    if (written.VersionStages?.includes(current) !== true) throw changedMeanwhile(key);
    return written.VersionId ?? '';
  }

  /**
   * The first of the given versions that exists and has the wanted value and form; null if there is none. The versions are
   * read by ID, because AWS does not list versions without a label. A version loses its last label when two newer versions follow
   * it.
   */
  async #existingVersion(
    key: string,
    ids: readonly string[],
    { valueHash, isBinary }: { readonly valueHash: string; readonly isBinary: boolean },
    calls: ReadCalls,
  ): Promise<string | null> {
    for (const id of ids) {
      const found = await this.#version(key, id, calls);
      if (found === null || contentHash(this.#hash, bytesOf(found), '') !== valueHash) continue;
      // The mirror cannot write its own version again in another form, because the token would be the same.
      if (isBinaryVersion(found) === isBinary || canBeRequestToken(id)) return id;
    }
    return null;
  }

  /** Null if the version does not exist. */
  async #version(key: string, VersionId: string, calls: ReadCalls): Promise<SecretValueEntry | null> {
    if (VersionId === '') return null;
    return readCall('read', calls, `reading ${key}`, async (abortSignal) => {
      try {
        return await this.#client.send(new GetSecretValueCommand({ SecretId: key, VersionId }), { abortSignal });
      } catch (error) {
        if (nameOfError(error) === 'ResourceNotFoundException') return null;
        throw error;
      }
    });
  }

  async #moveCurrent(key: string, { to, from }: { to: string; from: string }, calls: WriteCalls): Promise<void> {
    const command = new UpdateSecretVersionStageCommand({
      SecretId: key,
      VersionStage: current,
      MoveToVersionId: to,
      ...(from === '' ? {} : { RemoveFromVersionId: from }),
    });
    await writeCall('write', calls, `moving ${current} of ${key}`, async (abortSignal) => {
      try {
        await this.#client.send(command, { abortSignal });
      } catch (error) {
        // `from` is no longer current, because another program changed it first.
        if (nameOfError(error) === 'InvalidParameterException') throw changedMeanwhile(key);
        throw error;
      }
    });
  }
}

/** The ID of the current version; empty if the secret has no value. */
export function currentVersionOf(secret: DescribeSecretCommandOutput): string {
  return versionWith(current, secret);
}

export function bytesOf({ SecretString, SecretBinary }: Pick<SecretValueEntry, 'SecretString' | 'SecretBinary'>): Uint8Array {
  return SecretString === undefined ? (SecretBinary ?? new Uint8Array()) : encodeUtf8(SecretString);
}

/** Readers of such a version get the field `SecretBinary`, even if it contains text. */
function isBinaryVersion(version: SecretValueEntry | null): boolean {
  return version?.SecretBinary !== undefined;
}

function versionWith(label: string, { VersionIdsToStages: stages = {} }: DescribeSecretCommandOutput): string {
  return Object.keys(stages).find((id) => stages[id]?.includes(label)) ?? '';
}
