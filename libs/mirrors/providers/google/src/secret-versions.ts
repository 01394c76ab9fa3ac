import type { protos } from '@google-cloud/secret-manager';
import { type ReadCalls, TargetError, type WriteCalls } from '@env-cli/outbox';

import type { Connection } from './connection.ts';
import { crc32c } from './crc32c.ts';
import { failedPrecondition, notFound, versionRefused } from './failure.ts';
import { KeyUnusable } from './obstacles.ts';

type Access = protos.google.cloud.secretmanager.v1.IAccessSecretVersionResponse;
type Version = protos.google.cloud.secretmanager.v1.ISecretVersion;
type VersionPage = protos.google.cloud.secretmanager.v1.IListSecretVersionsResponse;

/** Maximum number of versions in a page (ListSecretVersionsRequest.page_size in service.proto). */
const pageMax = 25_000;

/**
 * The newest version of a secret. Readers get it as `latest`, even if it is disabled or destroyed: then their calls fail
 * (AccessSecretVersionRequest in service.proto).
 */
export type NewestVersion =
  /** The secret has no version, or does not exist. */
  | { readonly kind: 'none'; readonly number: 0 }
  | { readonly kind: 'disabled' | 'destroyed'; readonly number: number }
  | { readonly kind: 'value'; readonly number: number; readonly bytes: Uint8Array };

/** Reads and writes the values of secrets. `name` is the full name of a secret, `key` its name in messages. */
export class SecretVersions {
  readonly #connection: Connection;

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /**
   * Reads the newest version. `knownNumber` is the number of a version that exists. Google can return an older one as `latest` for some
   * minutes, but never by its number.
   */
  async newest(name: string, key: string, knownNumber: number, calls: ReadCalls): Promise<NewestVersion> {
    const latest = await this.read(name, key, 'latest', calls);
    // After an undone removal, the state of `latest` can be old too.
    if (latest.number > knownNumber || (latest.number === knownNumber && latest.kind !== 'disabled')) return latest;
    const known = await this.read(name, key, String(knownNumber), calls);
    // The secret was deleted and created again, so its numbers started again.
    return known.kind === 'none' ? latest : known;
  }

  /** Adds a version and returns its number. */
  async add(name: string, key: string, data: Uint8Array, calls: WriteCalls): Promise<number> {
    const call = {
      method: 'addSecretVersion',
      request: { parent: name, payload: { data, dataCrc32c: crc32c(data) } },
      routing: { parent: name },
      doing: `writing ${key}`,
      precondition: versionRefused,
    };
    const { response } = await calls.write((signal) => this.#connection.attempt<Version>(call, signal), 'write');
    return numberOf(response?.name);
  }

  /** Destroys a version. It can be destroyed already. */
  async destroy(name: string, key: string, number: number, calls: WriteCalls): Promise<void> {
    const version = `${name}/versions/${number}`;
    const call = {
      method: 'destroySecretVersion',
      request: { name: version },
      routing: { name: version },
      doing: `destroying version ${number} of ${key}`,
      expected: [failedPrecondition, notFound],
    };
    await calls.write((signal) => this.#connection.attempt(call, signal), 'write');
  }

  async setEnabled(name: string, key: string, number: number, isEnabled: boolean, calls: WriteCalls): Promise<void> {
    const request = { name: `${name}/versions/${number}` };
    const call = {
      method: isEnabled ? 'enableSecretVersion' : 'disableSecretVersion',
      request,
      routing: request,
      doing: `${isEnabled ? 'enabling' : 'disabling'} version ${number} of ${key}`,
    };
    await calls.write((signal) => this.#connection.attempt(call, signal), 'write');
  }

  /** The enabled and the disabled versions, oldest first. Reads no value. */
  async live(parent: string, key: string, calls: ReadCalls): Promise<readonly (Version & { readonly number: number })[]> {
    const versions = [];
    let pageToken = '';
    do {
      const call = {
        method: 'listSecretVersions',
        request: { parent, pageSize: pageMax, pageToken },
        routing: { parent },
        doing: `listing the versions of ${key}`,
        isPage: true,
        expected: [notFound],
      } as const;
      const { response } = await calls.read((signal) => this.#connection.attempt<VersionPage>(call, signal), 'read');
      for (const version of response?.versions ?? [])
        if (version.state !== 'DESTROYED') versions.push({ ...version, number: numberOf(version.name) });
      pageToken = response?.nextPageToken ?? '';
    } while (pageToken !== '');
    return versions.toSorted((a, b) => a.number - b.number);
  }

  /** Whether a version exists and is not destroyed. Reads no value. */
  async exists(name: string, key: string, number: number, calls: ReadCalls): Promise<boolean> {
    return (await this.#stateOf(name, key, number, calls)) !== 'DESTROYED';
  }

  /** Whether the newest version is enabled. Reads no value. */
  async isEnabled(name: string, key: string, calls: ReadCalls): Promise<boolean> {
    return (await this.#stateOf(name, key, 'latest', calls)) === 'ENABLED';
  }

  /** A missing version counts as destroyed. */
  async #stateOf(name: string, key: string, number: number | 'latest', calls: ReadCalls): Promise<Version['state']> {
    const request = { name: `${name}/versions/${number}` };
    const call = { method: 'getSecretVersion', request, routing: request, doing: `reading ${key}`, expected: [notFound] };
    const { response } = await calls.read((signal) => this.#connection.attempt<Version>(call, signal), 'read');
    return response?.state ?? 'DESTROYED';
  }

  /** Reads a version by its number, or `latest`. */
  async read(name: string, key: string, id: string, calls: ReadCalls): Promise<NewestVersion> {
    const version = `${name}/versions/${id}`;
    const doing = `reading ${key}`;
    const access = {
      method: 'accessSecretVersion',
      request: { name: version },
      routing: { name: version },
      doing,
      expected: [notFound, failedPrecondition],
    };
    const { code, response } = await calls.read((signal) => this.#connection.attempt<Access>(access, signal), 'access');
    if (code === notFound) return { kind: 'none', number: 0 };
    if (response !== null) return valueOf(response, doing);
    const get = { ...access, method: 'getSecretVersion', expected: [notFound] };
    const found = await calls.read((signal) => this.#connection.attempt<Version>(get, signal), 'read');
    if (found.response === null) return { kind: 'none', number: 0 };
    if (found.response.state === 'ENABLED') throw keyUnusable(found.response, doing);
    const isDestroyed = found.response.state === 'DESTROYED';
    return { kind: isDestroyed ? 'destroyed' : 'disabled', number: numberOf(found.response.name) };
  }
}

/** Google refuses to read an enabled version if it cannot use its KMS key. That is no change by another program. */
function keyUnusable({ customerManagedEncryption, replicationStatus }: Version, doing: string): TargetError {
  const replicas = [replicationStatus?.automatic, ...(replicationStatus?.userManaged?.replicas ?? [])];
  const keys = [customerManagedEncryption, ...replicas.map((replica) => replica?.customerManagedEncryption)].flatMap(
    (encryption) => encryption?.kmsKeyVersionName || [],
  );
  const problem =
    keys.length === 0
      ? 'the version is enabled, but Google does not return its value'
      : `Google cannot use the KMS key ${keys.join(', ')}: enable the key, and check the rights of the service agent of Secret Manager`;
  return new KeyUnusable('unavailable', `${doing}: FAILED_PRECONDITION: ${problem}`);
}

function valueOf({ name, payload }: Access, doing: string): NewestVersion {
  const data = payload?.data;
  const bytes = typeof data === 'string' ? Buffer.from(data, 'base64') : (data ?? new Uint8Array());
  const sum = payload?.dataCrc32c;
  if (sum !== null && sum !== undefined && Number(sum) !== crc32c(bytes)) {
    throw new TargetError('connection-lost', `${doing}: the value was damaged on its way`);
  }
  return { kind: 'value', number: numberOf(name), bytes };
}

/** The number at the end of a version's name. */
function numberOf(name: string | null | undefined): number {
  return Number(/\/versions\/(\d+)$/.exec(name ?? '')?.[1] ?? 0);
}
