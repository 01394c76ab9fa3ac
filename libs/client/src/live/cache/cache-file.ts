import { createHash } from 'node:crypto';
import { open } from 'node:fs/promises';
import { join } from 'node:path';

import { type Environment, withDates } from '../../environments/environment.ts';
import { unseal, seal } from './seal.ts';
import { removeFile, replaceFile } from './replace-file.ts';

/** Replaces the id if the client may not read it. */
export const unknownClusterId = 'unknown';

/** The content of a cache file. */
export interface Cached {
  readonly clusterId: string;
  readonly epoch: number;
  /** The cluster addresses when the file was written. */
  readonly addresses: readonly string[];
  readonly environment: Environment;
  /** When the cluster last confirmed the state, in milliseconds since 1970 on the clock of this machine. */
  readonly confirmedMs: number;
  /** What a router has seen. */
  readonly seen?: string | undefined;
}

/** What the encryption binds a file to. */
export interface CacheBinding {
  readonly namespace: string;
  readonly environment: string;
  readonly view: 'masked' | 'full';
}

export type Loaded = { readonly kind: 'loaded'; readonly cached: Cached } | { readonly kind: 'refused'; readonly why: string };

/** Maximum size of a valid file. An environment has at most 2 MiB of values, and JSON needs up to 6 bytes for one byte. */
const fileBytesMax = 32 * 1024 * 1024;
/**
 * Stores the last state of one environment in an encrypted file with mode 0600. Every write replaces the whole file.
 *
 * Writes run one after another, and only the newest waiting write is executed. Methods never reject; errors are reported as
 * `problem`.
 */
export class CacheFile {
  readonly path: string;
  readonly #key: Uint8Array;
  readonly #binding: string;
  #next: (() => Promise<void>) | null = null;
  #working: Promise<void> | null = null;
  #problem: string | null = null;
  #confirmedMs: number | null = null;

  constructor(directory: string, key: Uint8Array, binding: CacheBinding) {
    this.#binding = JSON.stringify(['live cache 1', binding.namespace, binding.environment, binding.view]);
    // The file name is a hash, because environment names contain slashes and can be confidential.
    const name = `${createHash('sha256').update(this.#binding).digest('hex').slice(0, 32)}.live`;
    this.path = join(directory, name);
    this.#key = key;
  }

  /** Why the file was not used or could not be written; null if there is no problem. */
  get problem(): string | null {
    return this.#problem;
  }

  /**
   * When the cluster last confirmed the content of the file, in milliseconds since 1970; null if the file has no usable content.
   */
  get confirmedMs(): number | null {
    return this.#confirmedMs;
  }

  /** Records that the loaded content is not used. */
  markUnusable(why: string): void {
    this.#problem = why;
    this.#confirmedMs = null;
  }

  /** Reads the file. `rejectionReason` returns why the content must not be used, or null. */
  async load(rejectionReason: (cached: Cached) => string | null): Promise<Cached | null> {
    const loaded = await this.#read();
    const why = loaded.kind === 'refused' ? loaded.why : rejectionReason(loaded.cached);
    if (loaded.kind === 'refused' || why !== null) {
      this.markUnusable(`the cache file ${this.path} was not used: ${why}`);
      return null;
    }
    this.#problem = null;
    this.#confirmedMs = loaded.cached.confirmedMs;
    return loaded.cached;
  }

  /** Writes a state, unless the file has a later state of the same cluster. Another process can write the same file. */
  save(cached: Cached, confirmMs = 0): void {
    this.#schedule(async () => {
      const stored = await this.#read();
      if (stored.kind === 'loaded' && isLater(stored.cached, cached)) return;
      const isRecent = stored.kind === 'loaded' && Math.abs(cached.confirmedMs - stored.cached.confirmedMs) < confirmMs;
      if (isRecent && isSameContent(stored.cached, cached)) return;
      await replaceFile(this.path, (file) => file.writeFile(seal(JSON.stringify(cached), this.#key, this.#binding)));
      this.#confirmedMs = cached.confirmedMs;
    });
  }

  /** Removes the file of a deleted environment. */
  remove(): void {
    this.#schedule(async () => {
      await removeFile(this.path);
      this.#confirmedMs = null;
    });
  }

  /** Resolves when all requested writes are complete or have failed. */
  async flush(): Promise<void> {
    while (this.#working !== null) await this.#working;
  }

  #schedule(work: () => Promise<void>): void {
    this.#next = work;
    this.#working ??= this.#run();
  }

  async #run(): Promise<void> {
    for (let work = this.#next; work !== null; work = this.#next) {
      this.#next = null;
      try {
        await work();
        this.#problem = null;
      } catch (error) {
        const { code = 'unknown' } = error as NodeJS.ErrnoException;
        this.#problem = `the cache file ${this.path} could not be written (${code})`;
      }
    }
    this.#working = null;
  }

  async #read(): Promise<Loaded> {
    let bytes: Buffer;
    try {
      const file = await open(this.path, 'r');
      try {
        const { size } = await file.stat();
        if (size > fileBytesMax) return { kind: 'refused', why: `it has ${size} bytes, and the limit is ${fileBytesMax} bytes` };
        bytes = await file.readFile();
      } finally {
        await file.close();
      }
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      return { kind: 'refused', why: code === 'ENOENT' ? 'it does not exist yet' : `it cannot be read (${code})` };
    }
    const content = unseal(bytes, this.#key, this.#binding);
    if (content.kind === 'refused') return content;
    // The encryption guarantees that this client wrote the content.
    const cached = JSON.parse(content.text) as Cached;
    return { kind: 'loaded', cached: { ...cached, environment: withDates(cached.environment) } };
  }
}

function isSameContent(a: Cached, b: Cached): boolean {
  return JSON.stringify({ ...a, confirmedMs: 0 }) === JSON.stringify({ ...b, confirmedMs: 0 });
}

function isLater(stored: Cached, cached: Cached): boolean {
  if (stored.clusterId !== cached.clusterId) return false;
  // Without the epoch, a higher revision can be one from before a restore.
  if (cached.clusterId === unknownClusterId) return false;
  if (stored.epoch !== cached.epoch) return stored.epoch > cached.epoch;
  return stored.environment.modifyRevision > cached.environment.modifyRevision;
}
