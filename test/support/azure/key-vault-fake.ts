/**
 * Our own fake of the secrets of Azure Key Vault. It is written from the documentation of Microsoft and from the types of
 * `@azure/keyvault-secrets`. Nothing here was compared with a real vault. The sources of its rules:
 *
 * - paths, fields, times in seconds, no `previousVersion` except for certificates: types and requests of `@azure/keyvault-secrets` 4.12
 * - names, 25,000 bytes, tags, reads of versions outside of their time: "About Azure Key Vault secrets" and "About keys, secrets, and certificates"
 * - 25 entries in a page: "Get Secrets" in the REST reference
 * - soft delete, the three codes of 409, names that stay reserved: "Soft-delete overview", azure-sdk-for-net#26027
 * - `SecretDisabled` with status 403: azure-sdk-for-js#24756
 * - the order of versions by their random IDs: nagyesta/lowkey-vault#467
 * - a new version has none of the tags, content type and times of the one before: Azure/AzureKeyVault#17, "Set Secret" in the REST reference
 * - the secret of a certificate is `managed` and read-only: "About Azure Key Vault certificates"
 * - no empty `tags`, no value in a recovery, short pages, no versions of a missing secret: test recordings of azure-sdk-for-cpp and azure-sdk-for-js
 * - policies that require a content type and a limited validity: Azure/Azure-Landing-Zones#188 and #217
 */
import { randomBytes } from 'node:crypto';
import { EventEmitter, once } from 'node:events';

import { azureError, type FakeRequest, type FakeResponse } from './fake-http.ts';
import { VaultKeysFake } from './vault-keys-fake.ts';

interface Version {
  readonly id: string;
  readonly value: string;
  created: number;
  updated: number;
  enabled: boolean;
  contentType?: string;
  tags: Record<string, string>;
  exp?: number;
  nbf?: number;
  managed?: true;
}

type Properties = Pick<Version, 'contentType' | 'exp' | 'nbf' | 'managed'>;

interface Secret {
  readonly name: string;
  readonly versions: Version[];
  deletedAtMs: number | null;
  /** Number of reads until a deletion or recovery is complete. */
  pendingReads: number;
}

/** The versions of a cloud that gets new ones late (Azure/azure-sdk-for-js#21152). */
const apiVersions = ['7.2', '7.3', '7.4', '7.5'];
const pageMax = 25;
const retentionDays = 90;

/** The secrets of one vault. */
export class KeyVaultFake {
  readonly keys = new VaultKeysFake();
  readonly #host: string;
  readonly #secrets = new Map<string, Secret>();
  readonly #changes = new EventEmitter();
  /** Number of reads for which each deletion and recovery stays incomplete. */
  pendingReads = 0;
  /** The longest validity that an Azure Policy allows, which then also requires a content type. Null: there is no policy. */
  policyDaysMax: number | null = null;

  constructor(host: string) {
    this.#host = host;
  }

  /** The newest values by name, as another program reads them. Secrets that are disabled or deleted are missing. */
  values(): Record<string, string> {
    const live = [...this.#secrets.values()].filter(({ deletedAtMs }) => deletedAtMs === null);
    return Object.fromEntries(live.map(({ name, versions }) => [name, versions.at(-1)!.value]));
  }

  /** All versions of a secret, oldest first. */
  versions(name: string): readonly Readonly<Version>[] {
    return this.#secrets.get(name.toLowerCase())?.versions ?? [];
  }

  /** Writes a new version as another program does: without the tags of the version before. */
  put(name: string, value: string, tags: Record<string, string> = {}, properties: Properties = {}): string {
    return this.#add(name, { value, tags, ...properties }).id;
  }

  /** Waits until the newest value of a secret is the given one. Null: until it is deleted. */
  async written(name: string, value: string | null): Promise<void> {
    while ((this.values()[name] ?? null) !== value) await once(this.#changes, 'change');
  }

  /** Deletes a secret as another program does. */
  remove(name: string): void {
    this.#secrets.get(name.toLowerCase())!.deletedAtMs = Date.now();
  }

  /** Recovers a deleted secret as an operator does. */
  recover(name: string): void {
    this.#recover(this.#secrets.get(name.toLowerCase()));
  }

  /** Makes the versions of a secret older, by default an hour. Key Vault knows their time only to the second. */
  age(name: string, ageSeconds = 3_600): void {
    for (const version of this.#secrets.get(name.toLowerCase())!.versions) {
      version.created -= ageSeconds;
      version.updated -= ageSeconds;
      if (version.exp !== undefined) version.exp -= ageSeconds;
      if (version.nbf !== undefined) version.nbf -= ageSeconds;
    }
  }

  disable(name: string): void {
    Object.assign(this.versions(name).at(-1)!, { enabled: false, updated: seconds() });
  }

  handle(request: FakeRequest): FakeResponse {
    if (!apiVersions.includes(request.query.get('api-version') ?? ''))
      return azureError(400, 'BadParameter', 'The specified version is not recognized.');
    const [, collection = '', name = '', version = ''] = request.path.split('/');
    if (collection === 'keys') return this.keys.handle(request);
    if (name !== '' && !/^[0-9a-zA-Z-]{1,127}$/.test(name))
      return azureError(400, 'BadParameter', 'The request URI contains an invalid name.');
    const secret = this.#secrets.get(name.toLowerCase());
    const action = `${request.method} ${collection}${name === '' ? '' : '/name'}${version === 'versions' || version === 'recover' ? `/${version}` : ''}`;
    if (request.method !== 'GET' && secret?.versions.at(-1)?.managed)
      return azureError(403, 'Forbidden', 'The secret is managed.');
    switch (action) {
      case 'GET secrets':
        return this.#list(request);
      case 'GET secrets/name':
        return this.#get(secret, version);
      case 'GET secrets/name/versions':
        return this.#listVersions(request, secret);
      case 'PUT secrets/name':
        return this.#put(request, name, secret);
      case 'PATCH secrets/name':
        return this.#patch(request, secret, version);
      case 'DELETE secrets/name':
        return this.#delete(secret);
      case 'GET deletedsecrets':
        return this.#listDeleted(request);
      case 'GET deletedsecrets/name':
        return this.#getDeleted(secret);
      case 'POST deletedsecrets/name/recover':
        return this.#recover(secret);
      default:
        // A mirror never purges.
        return azureError(403, 'Forbidden', `the fake does not allow ${action}`, 'AccessDenied');
    }
  }

  #list({ query, host }: FakeRequest): FakeResponse {
    const all = [...this.#secrets.values()].toSorted((a, b) => (a.name < b.name ? -1 : 1));
    return page(
      all.map((secret) =>
        isReadable(secret) ? { ...this.#item(secret.versions.at(-1)!), id: this.#id('secrets', secret.name) } : null,
      ),
      query,
      `https://${host}/secrets`,
    );
  }

  #listDeleted({ query, host }: FakeRequest): FakeResponse {
    const items = [...this.#secrets.values()].map((secret) => (secret.deletedAtMs === null ? null : this.#deletedBundle(secret)));
    return page(items, query, `https://${host}/deletedsecrets`);
  }

  #listVersions({ query, host }: FakeRequest, secret: Secret | undefined): FakeResponse {
    if (secret === undefined || !isReadable(secret)) return page([], query, '');
    const sorted = secret.versions.toSorted((a, b) => (a.id < b.id ? -1 : 1));
    const items = sorted.map((version) => ({ ...this.#item(version), id: this.#id('secrets', secret.name, version.id) }));
    return page(items, query, `https://${host}/secrets/${secret.name}/versions`);
  }

  #get(secret: Secret | undefined, version: string): FakeResponse {
    if (secret !== undefined && secret.deletedAtMs === null && secret.pendingReads > 0) secret.pendingReads--;
    if (secret === undefined || !isReadable(secret)) return notFound;
    const found = version === '' ? secret.versions.at(-1) : secret.versions.find(({ id }) => id === version);
    if (found === undefined) return notFound;
    if (!found.enabled)
      return azureError(403, 'Forbidden', 'Operation get is not allowed on a disabled secret.', 'SecretDisabled');
    return { status: 200, body: this.#bundle(secret, found) };
  }

  #put({ body }: FakeRequest, name: string, secret: Secret | undefined): FakeResponse {
    const state = secret === undefined ? null : conflictOf(secret);
    if (state !== null) return azureError(409, 'Conflict', `Secret ${name} cannot be written now.`, state);
    const {
      value,
      tags = {},
      contentType,
      attributes = {},
    } = JSON.parse(body) as {
      value?: unknown;
      tags?: Record<string, string>;
      contentType?: string;
      attributes?: Pick<Version, 'exp' | 'nbf'>;
    };
    if (typeof value !== 'string' || Buffer.byteLength(value) > 25_000)
      return azureError(400, 'BadParameter', `the value ${String(value)} is not valid`);
    if (!validTags(tags)) return azureError(400, 'BadParameter', 'the tags are not valid');
    const validDays = ((attributes.exp ?? Infinity) - (attributes.nbf ?? seconds())) / 86_400;
    if (this.policyDaysMax !== null && (!contentType || validDays > this.policyDaysMax))
      return azureError(403, 'Forbidden', `Secret ${name} was disallowed by policy.`, 'ForbiddenByGovernancePolicy');
    const written = this.#add(name, { value, tags, ...attributes, ...(contentType === undefined ? {} : { contentType }) });
    return { status: 200, body: this.#bundle(this.#secrets.get(name.toLowerCase())!, written) };
  }

  #patch({ body }: FakeRequest, secret: Secret | undefined, version: string): FakeResponse {
    const found = secret !== undefined && isReadable(secret) ? secret.versions.find(({ id }) => id === version) : undefined;
    if (secret === undefined || found === undefined) return notFound;
    const { tags } = JSON.parse(body) as { tags?: Record<string, string> };
    if (tags !== undefined && !validTags(tags)) return azureError(400, 'BadParameter', 'the tags are not valid');
    found.tags = tags ?? found.tags;
    found.updated = seconds();
    return { status: 200, body: { ...this.#bundle(secret, found), value: undefined } };
  }

  #delete(secret: Secret | undefined): FakeResponse {
    if (secret === undefined || !isReadable(secret)) return notFound;
    secret.deletedAtMs = Date.now();
    secret.pendingReads = this.pendingReads;
    this.#changes.emit('change');
    return { status: 200, body: this.#deletedBundle(secret) };
  }

  #getDeleted(secret: Secret | undefined): FakeResponse {
    if (secret === undefined || secret.deletedAtMs === null || secret.pendingReads-- > 0) return notFound;
    secret.pendingReads = 0;
    if (!secret.versions.at(-1)!.enabled)
      return azureError(403, 'Forbidden', 'Operation get is not allowed on a disabled secret.', 'SecretDisabled');
    return { status: 200, body: this.#deletedBundle(secret) };
  }

  #recover(secret: Secret | undefined): FakeResponse {
    if (secret === undefined || secret.deletedAtMs === null) return notFound;
    if (secret.pendingReads > 0) return azureError(409, 'Conflict', 'Secret is being deleted.', 'ObjectIsBeingDeleted');
    secret.deletedAtMs = null;
    secret.pendingReads = this.pendingReads;
    return { status: 200, body: { ...this.#bundle(secret, secret.versions.at(-1)!), value: undefined } };
  }

  #add(name: string, parts: Pick<Version, 'value' | 'tags'> & Properties): Version {
    const secret = this.#secrets.get(name.toLowerCase()) ?? { name, versions: [], deletedAtMs: null, pendingReads: 0 };
    const version = {
      id: randomBytes(16).toString('hex'),
      created: seconds(),
      updated: seconds(),
      enabled: true,
      ...parts,
    };
    secret.versions.push(version);
    this.#secrets.set(name.toLowerCase(), secret);
    this.#changes.emit('change');
    return version;
  }

  #bundle(secret: Secret, version: Version) {
    return { ...this.#item(version), value: version.value, id: this.#id('secrets', secret.name, version.id) };
  }

  #deletedBundle(secret: Secret) {
    const deletedDate = Math.floor(secret.deletedAtMs! / 1_000);
    return {
      ...this.#item(secret.versions.at(-1)!),
      id: this.#id('secrets', secret.name, secret.versions.at(-1)!.id),
      recoveryId: this.#id('deletedsecrets', secret.name),
      deletedDate,
      scheduledPurgeDate: deletedDate + retentionDays * 86_400,
    };
  }

  #item({ tags, contentType, enabled, created, updated, exp, nbf, managed }: Version) {
    const attributes = {
      enabled,
      created,
      updated,
      exp,
      nbf,
      recoveryLevel: 'Recoverable+Purgeable',
      recoverableDays: retentionDays,
    };
    return {
      attributes,
      ...(Object.keys(tags).length > 0 && { tags }),
      managed,
      ...(contentType === undefined ? {} : { contentType }),
    };
  }

  #id(...parts: readonly string[]): string {
    return [`https://${this.#host}`, ...parts].join('/');
  }
}

const notFound = azureError(404, 'SecretNotFound', 'A secret with this name was not found in this key vault.');

function isReadable({ deletedAtMs, pendingReads }: Secret): boolean {
  return deletedAtMs === null && pendingReads === 0;
}

/** The innermost code of the error for a write; null if the secret accepts it. */
function conflictOf({ deletedAtMs, pendingReads }: Secret): string | null {
  if (deletedAtMs === null) return pendingReads === 0 ? null : 'ObjectIsBeingRecovered';
  return pendingReads === 0 ? 'ObjectIsDeletedButRecoverable' : 'ObjectIsBeingDeleted';
}

function validTags(tags: Readonly<Record<string, string>>): boolean {
  const entries = Object.entries(tags);
  return entries.length <= 15 && entries.every(([name, value]) => name.length <= 512 && value.length <= 512);
}

/** Null stands for an entry that the list omits, so that a page before the last can be short or empty. */
function page(items: readonly (object | null)[], query: URLSearchParams, url: string): FakeResponse {
  const from = Number(query.get('$skiptoken') ?? 0);
  const size = Math.min(pageMax, Number(query.get('maxresults') ?? pageMax));
  const rest = new URLSearchParams({
    'api-version': query.get('api-version')!,
    $skiptoken: String(from + size),
    maxresults: String(size),
  });
  const nextLink = from + size < items.length ? `${url}?${rest}` : null;
  return { status: 200, body: { value: items.slice(from, from + size).filter((item) => item !== null), nextLink } };
}

function seconds(): number {
  return Math.floor(Date.now() / 1_000);
}
