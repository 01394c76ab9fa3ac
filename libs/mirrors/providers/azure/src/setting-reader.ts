import type { AppConfigurationClient, ConfigurationSetting } from '@azure/app-configuration';
import type { StampOwner } from '@env-cli/mirroring';
import { type ReadCalls, TargetError } from '@env-cli/outbox';

import type { AppConfigurationTarget } from './app-configuration-target.ts';
import { reasonOf } from './failure.ts';
import type { RenewedClient } from './renewed-client.ts';
import { readCall } from './sdk-call.ts';
import { noLabel, SettingNames } from './setting-names.ts';
import { marks } from './stamp-tags.ts';

/** Age up to which the history is complete, in milliseconds: the 7 days of the free tier, less an hour for differing clocks. */
const historyMsMax = (7 * 24 - 1) * 3_600_000;

interface Page {
  readonly items: readonly ConfigurationSetting[];
  readonly nextLink?: string;
}

/** The key-values of one store below a prefix. A value can be null, although the types of the SDK do not say so. */
export class SettingReader {
  readonly #target: AppConfigurationTarget;
  readonly #clients: RenewedClient<AppConfigurationClient>;

  constructor(target: AppConfigurationTarget, clients: RenewedClient<AppConfigurationClient>) {
    this.#target = target;
    this.#clients = clients;
  }

  /** The key-values below the prefix with one label, or with any label. */
  async *pages(environment: string | null, calls: ReadCalls): AsyncGenerator<readonly ConfigurationSetting[]> {
    const filters = {
      keyFilter: `${escaped(this.#target.prefix)}*`,
      labelFilter: environment === null ? '*' : labelFilterOf(environment),
    };
    let continuationToken: string | undefined;
    do {
      const page = await readCall(calls, `listing the key-values of ${this.#target.host}`, async (abortSignal) => {
        const pages = this.#clients.current.listConfigurationSettings({ ...filters, abortSignal });
        const settings = continuationToken === undefined ? {} : { continuationToken };
        const { value } = await pages.byPage(settings)[Symbol.asyncIterator]().next();
        return value as Page;
      });
      yield page.items;
      continuationToken = page.nextLink ? decodeURIComponent(/[?&]after=([^&]*)/.exec(page.nextLink)![1]!) : undefined;
    } while (continuationToken !== undefined);
  }

  /** A key-value as it is now, or as it was at an earlier time. Null: it does not exist. */
  async get(name: string, calls: ReadCalls, at?: Date): Promise<ConfigurationSetting | null> {
    return readCall(calls, `reading ${name}`, async (abortSignal) => {
      try {
        return await this.#clients.current.getConfigurationSetting(SettingNames.idOf(name), {
          abortSignal,
          ...(at && { acceptDateTime: at }),
        });
      } catch (error) {
        if (isNotFound(error)) return null;
        throw error;
      }
    });
  }

  /** Whether the history shows that a key-value did not exist before its first revision with the stamp of a mirror. */
  async wasCreatedBy(owner: StampOwner, name: string, calls: ReadCalls): Promise<boolean> {
    const { label, key } = SettingNames.partsOf(name);
    const filters = { keyFilter: escaped(key), labelFilter: labelFilterOf(label) };
    try {
      const { items, nextLink } = await readCall(calls, `listing the revisions of ${name}`, async (abortSignal) => {
        const pages = this.#clients.current.listRevisions({ ...filters, abortSignal }).byPage();
        return (await pages.next()).value as Page;
      });
      if (nextLink || items.length === 0 || !items.every(({ tags }) => marks(tags, owner))) return false;
      // The revision of another program can have left the list. The store knows times only to the second.
      const beforeMs = Math.min(...items.map(({ lastModified }) => lastModified?.getTime() ?? 0)) - 1_000;
      return Date.now() - beforeMs <= historyMsMax && (await this.get(name, calls, new Date(beforeMs))) === null;
    } catch (error) {
      if (error instanceof TargetError && (error.class === 'refused' || error.class === 'conflict')) return false;
      throw error;
    }
  }
}

function labelFilterOf(environment: string): string {
  return escaped(environment === noLabel ? '\0' : environment);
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
