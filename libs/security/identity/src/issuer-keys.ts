import { mkdir, readFile, rename, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { createLocalJWKSet, type JSONWebKeySet, type LocalJWKSet } from 'jose';

import type { loadJson } from './https-document.ts';
import type { IssuerSettings } from './issuer.ts';
import { publicKeysIn } from './issuer-rules.ts';

/** Time between two loads of the keys. */
const reloadIntervalMs = 600_000;
/** The wait after a failed load. It doubles up to {@link reloadIntervalMs}. */
const retryMs = 5_000;
/** Keys of an issuer that does not respond are used for this time. */
export const keysAgeMaxMs = 86_400_000;
/** An unknown key causes a load at most this often. Anyone can send tokens with unknown keys. */
const unknownKeyIntervalMs = 30_000;
/** A problem can quote a document of the issuer. */
const problemLengthMax = 500;
/** A check causes a load at most this often. An open console asks for one every few seconds. */
const checkIntervalMs = 10_000;

/** The result of the last load. */
export interface IssuerState {
  readonly name: string;
  /** Empty after a success. */
  readonly problem: string;
  /** The end of the known keys in milliseconds since 1970. Null without keys. */
  readonly keysEndMs: number | null;
  /** Whether the first load, or that of a check, is still running. */
  readonly pending: boolean;
}

export interface IssuerKeysOptions {
  readonly issuer: IssuerSettings;
  /** The last good keys are stored here. Null stores nothing. */
  readonly file: string | null;
  readonly load: typeof loadJson;
  /** Milliseconds since 1970. */
  readonly now: () => number;
  readonly log: (message: string) => void;
  /** Called after a load that changed the keys. */
  readonly onChanged: () => void;
}

interface LoadedKeys {
  readonly text: string;
  readonly atMs: number;
  readonly set: LocalJWKSet;
}

/**
 * The public keys of one issuer. They come from the settings or from the issuer. A member loads them every 10 minutes and keeps
 * the last good set for a day, so that an outage of the issuer ends no access.
 */
export class IssuerKeys {
  readonly #options: IssuerKeysOptions;
  #keys: LoadedKeys | null = null;
  #running: Promise<void> | null = null;
  #failures = 0;
  #problem = '';
  #isPending = true;
  #checkedMs = -Infinity;
  #loadedForUnknownKeyMs = -Infinity;
  #timer: NodeJS.Timeout | null = null;
  #isStopped = false;

  constructor(options: IssuerKeysOptions) {
    this.#options = options;
    const { keys } = options.issuer;
    if (keys !== '') this.#keys = { text: keys, atMs: Infinity, set: createLocalJWKSet(JSON.parse(keys) as JSONWebKeySet) };
  }

  /** The usable keys. Null if none were loaded within a day. */
  get usable(): LocalJWKSet | null {
    return this.#keys !== null && this.ageMs! <= keysAgeMaxMs ? this.#keys.set : null;
  }

  /** Time since the last successful load. 0 for keys in the settings, null if no keys are known. */
  get ageMs(): number | null {
    return this.#keys === null ? null : Math.max(0, this.#options.now() - this.#keys.atMs);
  }

  /** Whether the last load failed. */
  get isAway(): boolean {
    return this.#failures > 0;
  }

  /** Null for keys in the settings. */
  get state(): IssuerState | null {
    const { name, keys } = this.#options.issuer;
    const keysEndMs = this.#keys === null ? null : this.#keys.atMs + keysAgeMaxMs;
    return keys === '' ? { name, problem: this.#problem, keysEndMs, pending: this.#isPending } : null;
  }

  /** Loads the keys, so that {@link state} shows whether the issuer responds now. Never rejects. */
  async check(): Promise<void> {
    const { issuer, now } = this.#options;
    if (issuer.keys !== '') return;
    if (Math.abs(now() - this.#checkedMs) >= checkIntervalMs) {
      this.#checkedMs = now();
      this.#isPending = true;
      await this.reload();
    } else if (this.#isPending) {
      await this.#running;
    }
  }

  /** Reads the stored keys, loads the current ones, and then loads them regularly. Resolves after the first load. */
  async start(): Promise<void> {
    if (this.#options.issuer.keys !== '') return;
    await this.#readFile();
    await this.reload();
  }

  stop(): void {
    this.#isStopped = true;
    if (this.#timer !== null) clearTimeout(this.#timer);
  }

  /** Loads the keys. Never rejects. Concurrent calls share one load. */
  reload(): Promise<void> {
    this.#running ??= this.#reload().finally(() => {
      this.#running = null;
      this.#isPending = false;
    });
    return this.#running;
  }

  /** Loads the keys because a token names an unknown one. Returns whether they can have changed. */
  async reloadForUnknownKey(): Promise<boolean> {
    const { issuer, now } = this.#options;
    if (issuer.keys !== '') return false;
    if (this.#running === null && now() - this.#loadedForUnknownKeyMs < unknownKeyIntervalMs) return false;
    this.#loadedForUnknownKeyMs = now();
    const { text } = this.#keys ?? {};
    await this.reload();
    return text !== this.#keys?.text;
  }

  async #reload(): Promise<void> {
    const { issuer, load, log, now } = this.#options;
    if (this.#timer !== null) clearTimeout(this.#timer);
    try {
      const address = issuer.keysUrl === '' ? await this.#discover() : issuer.keysUrl;
      const text = JSON.stringify(await load(address, issuer.ca));
      if (publicKeysIn(text) === null) throw new Error(`${address} contains no public keys`);
      this.#accept(text, now());
      this.#failures = 0;
      this.#problem = '';
      await this.#writeFile();
    } catch (error) {
      this.#problem = (error as Error).message.slice(0, problemLengthMax);
      if (this.#failures++ === 0) log(`the keys of the issuer ${issuer.name} cannot be loaded: ${this.#problem}`);
    }
    if (this.#isStopped) return;
    const waitMs = this.#failures === 0 ? reloadIntervalMs : Math.min(reloadIntervalMs, retryMs * 2 ** (this.#failures - 1));
    this.#timer = setTimeout(() => void this.reload(), waitMs);
    this.#timer.unref();
  }

  /** OpenID Connect Discovery 1.0, section 4. The document must name the issuer itself, so that one issuer cannot pose as another. */
  async #discover(): Promise<string> {
    const { issuer, load } = this.#options;
    const address = `${issuer.url.replace(/\/$/, '')}/.well-known/openid-configuration`;
    const found = (await load(address, issuer.ca)) as { readonly issuer?: unknown; readonly jwks_uri?: unknown } | null;
    if (found?.issuer !== issuer.url) throw new Error(`${address} describes the issuer ${String(found?.issuer)}`);
    const keys = String(found.jwks_uri);
    if (!keys.startsWith('https://')) throw new Error(`${address} names no https address of its keys`);
    return keys;
  }

  #accept(text: string, atMs: number): void {
    const isChanged = text !== this.#keys?.text;
    const set = isChanged ? createLocalJWKSet(JSON.parse(text) as JSONWebKeySet) : this.#keys!.set;
    this.#keys = { text, atMs, set };
    if (isChanged) this.#options.onChanged();
  }

  async #readFile(): Promise<void> {
    const { file, issuer } = this.#options;
    if (file === null) return;
    try {
      const stored = JSON.parse(await readFile(file, 'utf8')) as {
        readonly of: string;
        readonly atMs: number;
        readonly keys: string;
      };
      // A check can have loaded newer keys meanwhile.
      if (this.#keys === null && stored.of === sourceOf(issuer) && publicKeysIn(stored.keys) !== null)
        this.#accept(stored.keys, stored.atMs);
    } catch {
      // The file is missing or damaged. The issuer has the keys.
    }
  }

  async #writeFile(): Promise<void> {
    const { file, issuer, log } = this.#options;
    if (file === null || this.#keys === null) return;
    try {
      await mkdir(dirname(file), { recursive: true, mode: 0o700 });
      const { text, atMs } = this.#keys;
      await writeFile(`${file}.new`, JSON.stringify({ of: sourceOf(issuer), atMs, keys: text }), { mode: 0o600 });
      await rename(`${file}.new`, file);
    } catch (error) {
      log(`the keys of the issuer ${issuer.name} cannot be stored: ${(error as Error).message}`);
    }
  }
}

function sourceOf({ url, keysUrl }: IssuerSettings): string {
  return `${url} ${keysUrl}`;
}
