import type { protos } from '@google-cloud/secret-manager';
// The index of the package also loads the beta API and 1.2 MB of message classes that this client does not use.
import { SecretManagerServiceClient } from '@google-cloud/secret-manager/build/src/v1/index.js';
import { isOwn, type ObservedKey, type Stamp } from '@env-cli/mirroring';
import type { ProviderContext, ReadCalls } from '@env-cli/outbox';

import { Connection } from './connection.ts';
import { notFound } from './failure.ts';
import type { GoogleSettings } from './google-settings.ts';
import type { GoogleTarget } from './google-target.ts';
import { RecentWrites } from './recent-writes.ts';
import { filterOf, labelsOf, readAnnotation } from './secret-stamp.ts';
import { type NewestVersion, SecretVersions } from './secret-versions.ts';

export type Secret = protos.google.cloud.secretmanager.v1.ISecret;
type SecretPage = protos.google.cloud.secretmanager.v1.IListSecretsResponse;

/** Maximum number of secrets in a page (ListSecretsRequest.page_size in service.proto). */
const pageMax = 25_000;

/** Reads the secrets below a prefix. It corrects old responses of Google with the latest writes of this process. */
export class Secrets {
  readonly connection: Connection;
  readonly versions: SecretVersions;
  readonly recent = new RecentWrites<Secret>();
  /** The metadata behind the keys of the latest reads. An update then needs no further read of the scarce quota. */
  readonly metadata = new WeakMap<ObservedKey, Secret>();
  readonly #target: GoogleTarget;
  readonly #context: ProviderContext;

  constructor(target: GoogleTarget, context: ProviderContext, settings: GoogleSettings) {
    this.#target = target;
    this.#context = context;
    this.connection = new Connection({ service: 'secretmanager', place: target, settings, client: SecretManagerServiceClient });
    this.versions = new SecretVersions(this.connection);
  }

  /** The names of secrets that this process wrote for an environment. A list can be older than they are. */
  recentKeys(environment: string): readonly string[] {
    const labels = Object.entries(labelsOf({ ...this.#context.owner, environment }));
    return [...this.recent.existing()].flatMap(([key, secret]) =>
      labels.every(([name, value]) => secret.labels?.[name] === value) ? [key] : [],
    );
  }

  /** Secrets with this mirror's stamp, of one environment or of all. */
  async *owned(calls: ReadCalls, environment: string | null): AsyncGenerator<Secret> {
    const { owner } = this.#context;
    for await (const secret of this.listed(calls, filterOf(owner, environment))) {
      const newest = stampsOf(secret).at(-1);
      if (newest === undefined || !isOwn(newest, owner)) continue;
      if (environment === null || newest.environment === environment) yield secret;
    }
  }

  /** Secrets below the prefix that match a filter. An empty filter matches all. */
  async *listed(calls: ReadCalls, filter: string): AsyncGenerator<Secret> {
    const parent = this.parent;
    const request = { parent, filter, pageSize: pageMax };
    let pageToken = '';
    do {
      const call = {
        method: 'listSecrets',
        request: { ...request, pageToken },
        routing: { parent },
        doing: `listing the secrets of ${parent}`,
        isPage: true,
      } as const;
      const page = await calls.read((signal) => this.connection.attempt<SecretPage>(call, signal), 'read');
      for (const listed of page.response?.secrets ?? []) {
        const secret = this.recent.current(keyOf(listed), listed);
        if (secret !== null && keyOf(secret).startsWith(this.#prefix)) yield secret;
      }
      pageToken = page.response?.nextPageToken ?? '';
    } while (pageToken !== '');
  }

  /** The metadata of a secret; null if it does not exist. */
  async get(key: string, calls: ReadCalls): Promise<Secret | null> {
    const name = this.nameOf(key);
    const call = { method: 'getSecret', request: { name }, routing: { name }, doing: `reading ${key}`, expected: [notFound] };
    const { response } = await calls.read((signal) => this.connection.attempt<Secret>(call, signal), 'read');
    if (response !== null) return this.recent.current(key, response);
    const recent = this.recent.get(key)?.metadata ?? null;
    // Google can report for some minutes that a new secret does not exist. Its version, read by its number, shows whether it does.
    return recent === null || (await this.newest(key, calls)).kind === 'none' ? null : recent;
  }

  newest(key: string, calls: ReadCalls): Promise<NewestVersion> {
    return this.versions.newest(this.nameOf(key), key, this.recent.get(key)?.version ?? 0, calls);
  }

  get #prefix(): string {
    return this.#target.optionValues['prefix']!;
  }

  get parent(): string {
    const { project, location } = this.#target;
    return location === '' ? `projects/${project}` : `projects/${project}/locations/${location}`;
  }

  nameOf(key: string): string {
    return `${this.parent}/secrets/${key}`;
  }
}

/** The name of a secret below its project. Google replaces the ID of the project with its number. */
export function keyOf({ name }: Secret): string {
  return (name ?? '').slice((name ?? '').lastIndexOf('/') + 1);
}

export function stampsOf(secret: Secret): readonly Stamp[] {
  return readAnnotation(secret).stamps;
}

/** The number of the newest version, and the etag of the secret. */
export function versionOf({ version }: ObservedKey): { readonly number: number; readonly etag: string } {
  const end = version.indexOf(' ');
  return { number: Number(version.slice(0, end)), etag: version.slice(end + 1) };
}
