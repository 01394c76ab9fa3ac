import type { DeletedSecret, KeyVaultSecret, SecretClient, SecretProperties } from '@azure/keyvault-secrets';
import type { Stamp } from '@env-cli/mirroring';
import { type ReadCalls, TargetDenial } from '@env-cli/outbox';
import { changedMeanwhile } from '@env-cli/provider-common';
import { encodeUtf8 } from '@env-cli/support';

import { reasonOf } from './failure.ts';
import type { RenewedClient } from './renewed-client.ts';
import { readCall } from './sdk-call.ts';
import { stampOf } from './stamp-tags.ts';

/** Stands for a secret or version that is disabled, so that its value cannot be read. As a hash, it is equal to no real one. */
export const disabled = 'disabled';

/** The newest version of a secret. `value` is null if the version is disabled. */
export interface Current {
  readonly version: string;
  readonly value: Uint8Array | null;
  readonly properties: SecretProperties;
  /** The time of the read by the clock of the vault. That of the member can be wrong. */
  readonly readMs: number;
}

/** The secrets of one vault. An error never means that a secret is missing. */
export class VaultReader {
  readonly #clients: RenewedClient<SecretClient>;
  readonly #host: string;
  /** The time of the last response to the read of a secret, by the clock of the vault. */
  #readMs = 0;

  constructor(clients: RenewedClient<SecretClient>, host: string) {
    this.#clients = clients;
    this.#host = host;
  }

  /** All secrets in pages, without their values and versions. Deleted secrets are not included. */
  secrets(calls: ReadCalls): AsyncGenerator<readonly SecretProperties[]> {
    const list = (abortSignal: AbortSignal) => this.#clients.current.listPropertiesOfSecrets({ abortSignal }).byPage();
    return pagesOf(calls, `listing the secrets of ${this.#host}`, list);
  }

  /** A version of a secret; the newest one if `version` is empty. Null: it does not exist. */
  async get(key: string, version: string, calls: ReadCalls): Promise<KeyVaultSecret | typeof disabled | null> {
    return readCall(calls, `reading ${key}`, async (abortSignal) => {
      try {
        const secret = await this.#clients.current.getSecret(key, {
          abortSignal,
          onResponse: ({ headers }) => void (this.#readMs = Date.parse(headers.get('date') ?? '')),
          ...(version === '' ? {} : { version }),
        });
        if (secret.name.toLowerCase() !== key) throw new Error('the response is about another secret');
        return secret;
      } catch (error) {
        const reason = reasonOf(error);
        if (reason === 'SecretNotFound') return null;
        if (reason === 'SecretDisabled') return disabled;
        throw error;
      }
    });
  }

  /** The newest version of a secret; null if there is no such secret. */
  async current(key: string, calls: ReadCalls): Promise<Current | null> {
    const secret = await this.get(key, '', calls);
    if (secret === null) return null;
    const readMs = this.#readMs || Date.now();
    if (secret === disabled) {
      // An earlier version can be of the same second.
      const newest = (await this.versions(key, calls)).find(({ enabled }) => enabled === false);
      if (newest === undefined) throw changedMeanwhile(key);
      return { version: newest.version ?? '', value: null, properties: newest, readMs };
    }
    return {
      version: secret.properties.version ?? '',
      value: encodeUtf8(secret.value ?? ''),
      properties: secret.properties,
      readMs,
    };
  }

  /** The newest stamp in the versions of a secret. Another program that writes a new version does not copy the tags. */
  async lastStamp(key: string, calls: ReadCalls): Promise<Stamp | null> {
    const stamps = (await this.versions(key, calls)).flatMap(({ tags }) => stampOf(tags) ?? []);
    return stamps.toSorted((a, b) => b.epoch - a.epoch || b.revision - a.revision)[0] ?? null;
  }

  /** A deleted secret without its value. Null: there is none with this name. */
  async deleted(key: string, calls: ReadCalls): Promise<Pick<DeletedSecret, 'properties' | 'scheduledPurgeDate'> | null> {
    const found = await readCall(calls, `reading the deleted secret ${key}`, async (abortSignal) => {
      try {
        return await this.#clients.current.getDeletedSecret(key, { abortSignal });
      } catch (error) {
        const reason = reasonOf(error);
        if (reason === 'SecretNotFound') return null;
        if (reason === 'SecretDisabled') return disabled;
        throw error;
      }
    });
    if (found !== disabled) return found;
    // Only the list shows the tags of a deleted secret that is disabled.
    const list = (abortSignal: AbortSignal) => this.#clients.current.listDeletedSecrets({ abortSignal }).byPage();
    for await (const page of pagesOf(calls, `listing the deleted secrets of ${this.#host}`, list)) {
      const listed = page.find(({ name }) => name.toLowerCase() === key);
      if (listed !== undefined) return listed;
    }
    throw changedMeanwhile(key);
  }

  /** The versions of a secret, newest first. Key Vault sorts them by their random IDs and knows their time to the second. */
  async versions(key: string, calls: ReadCalls): Promise<readonly SecretProperties[]> {
    const found: SecretProperties[] = [];
    const list = (abortSignal: AbortSignal) =>
      this.#clients.current.listPropertiesOfSecretVersions(key, { abortSignal }).byPage();
    for await (const page of pagesOf(calls, `listing the versions of ${key}`, list)) found.push(...page);
    return found.toSorted((a, b) => createdMsOf(b) - createdMsOf(a));
  }
}

/** Reads a list. Each page is a call of its own. */
async function* pagesOf<Item>(
  calls: ReadCalls,
  doing: string,
  list: (signal: AbortSignal) => AsyncIterableIterator<Item[]>,
): AsyncGenerator<readonly Item[]> {
  let pages: AsyncIterableIterator<Item[]> | null = null;
  for (;;) {
    let next: Promise<IteratorResult<Item[]>> | null = null;
    const page = await readCall(calls, doing, (signal) => {
      pages ??= list(signal);
      // A repeated read gets the same failure. The iterator ends after one, so the list would seem to be complete.
      return (next ??= pages.next());
    });
    if (page.done === true) return;
    yield page.value;
  }
}

/** Returns a denial, and throws all other errors again. A condition of a role can deny single secrets. */
export function denialOf(error: unknown): TargetDenial {
  if (error instanceof TargetDenial) return error;
  throw error;
}

export function updatedMsOf({ updatedOn }: SecretProperties): number {
  return updatedOn?.getTime() ?? 0;
}

export function createdMsOf({ createdOn }: SecretProperties): number {
  return createdOn?.getTime() ?? 0;
}
