import { createHash } from 'node:crypto';
import { open } from 'node:fs/promises';
import { join } from 'node:path';

import { type Environment, withDates } from '../../environments/environment.ts';
import { isLater, type Origin } from '../origin.ts';
import { unseal, seal } from './seal.ts';
import { afterFailedWrite, removeFile, replaceFile } from './replace-file.ts';
import { WriteQueue } from './write-queue.ts';

/** The content of a cache file. */
export interface Cached extends Omit<Origin, 'revision'> {
  readonly environment: Environment;
  /** When the cluster last confirmed the state, in milliseconds since 1970 on the clock of this machine. */
  readonly confirmedMs: number;
}

export function originOf({ clusterId, epoch, addresses, seen, environment }: Cached): Origin {
  return { clusterId, epoch, addresses, seen, revision: revisionOf(environment) };
}

/** 0 for a state from another region, whose revisions have no order with those of the cluster. */
export function revisionOf({ home, modifyRevision }: Environment): number {
  return home === undefined ? modifyRevision : 0;
}

/** What the encryption binds a file to. */
export interface CacheBinding {
  readonly namespace: string;
  readonly environment: string;
  readonly view: 'masked' | 'full';
}

export type Loaded =
  | { readonly kind: 'loaded'; readonly cached: Cached }
  | { readonly kind: 'refused'; readonly why: string; readonly isMissing?: boolean };

/** Maximum size of a valid file. An environment has at most 2 MiB of values, and JSON needs up to 6 bytes for one byte. */
const fileBytesMax = 32 * 1024 * 1024;
/**
 * Stores the last state of one environment in an encrypted file with mode 0600. Every write replaces the whole file.
 *
 * A file that cannot be updated is removed. Methods never reject; errors are reported as `problem`.
 */
export class CacheFile {
  readonly path: string;
  readonly #key: Uint8Array;
  readonly #binding: string;
  readonly #queue = new WriteQueue();
  /** What this process has last loaded or written. */
  #own: Cached | null = null;
  #problem: string | null = null;
  #isMissing = false;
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

  /** Whether the problem is only that the file does not exist yet. */
  get isMissing(): boolean {
    return this.#problem !== null && this.#isMissing;
  }

  /**
   * When the cluster last confirmed the content of the file, in milliseconds since 1970; null if the file has no usable content.
   */
  get confirmedMs(): number | null {
    return this.#confirmedMs;
  }

  /** Resolves when the writes requested so far are complete or have failed. Null if there are none. */
  get pending(): Promise<void> | null {
    return this.#queue.pending;
  }

  markUsable({ confirmedMs }: Cached): void {
    this.#problem = null;
    this.#confirmedMs = confirmedMs;
  }

  markUnused(why: string): void {
    this.markUnusable(`the cache file ${this.path} was not used: ${why}`);
  }

  /** Records that the loaded content is not used. */
  markUnusable(why: string): void {
    this.#problem = why;
    this.#isMissing = false;
    this.#confirmedMs = null;
  }

  /** Reads the file. `rejectionReason` returns why the content must not be used, or null. */
  async load(rejectionReason: (cached: Cached) => string | null): Promise<Cached | null> {
    const loaded = await this.#read();
    const why = loaded.kind === 'refused' ? loaded.why : rejectionReason(loaded.cached);
    this.#own = loaded.kind === 'refused' ? null : loaded.cached;
    if (why !== null) this.markUnused(why);
    this.#isMissing = loaded.kind === 'refused' && loaded.isMissing === true;
    return why === null ? this.#own : null;
  }

  /** Writes a state, unless another process has written a later one. */
  save(cached: Cached, confirmMs = 0): void {
    this.#queue.add(async () => {
      const read = await this.#read();
      const stored = read.kind === 'loaded' ? read.cached : null;
      if (stored !== null) {
        const isAhead = isLater(originOf(stored), originOf(cached)) && !isSameContent(stored, this.#own);
        const isRecent = Math.abs(cached.confirmedMs - stored.confirmedMs) < confirmMs && isSameContent(stored, cached);
        if (isAhead || isRecent) return this.markUsable(stored);
      }
      try {
        await replaceFile(this.path, (file) => file.writeFile(seal(JSON.stringify(cached), this.#key, this.#binding)));
        this.#own = cached;
        this.markUsable(cached);
      } catch (error) {
        const isOutdated = JSON.stringify(stored?.environment) !== JSON.stringify(cached.environment);
        await this.#onFailure(error, isOutdated);
      }
    });
  }

  /** Removes the file of a deleted environment. */
  remove(): void {
    this.#queue.add(async () => {
      this.#confirmedMs = null;
      this.#problem = null;
      await removeFile(this.path).catch((error: unknown) => this.#onFailure(error, true));
    });
  }

  /** Resolves when all requested writes are complete or have failed. */
  flush(): Promise<void> {
    return this.#queue.flush();
  }

  async #onFailure(error: unknown, isOutdated: boolean): Promise<void> {
    this.#problem = await afterFailedWrite(this.path, error, isOutdated);
    this.#isMissing = false;
    if (isOutdated) this.#confirmedMs = null;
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
      if (code === 'ENOENT') return { kind: 'refused', why: 'it does not exist yet', isMissing: true };
      return { kind: 'refused', why: `it cannot be read (${code})` };
    }
    const content = unseal(bytes, this.#key, this.#binding);
    if (content.kind === 'refused') return content;
    // The encryption guarantees that this client wrote the content.
    const cached = JSON.parse(content.text) as Cached;
    return { kind: 'loaded', cached: { ...cached, environment: withDates(cached.environment) } };
  }
}

function isSameContent(a: Cached, b: Cached | null): boolean {
  return JSON.stringify({ ...a, confirmedMs: 0 }) === JSON.stringify({ ...b, confirmedMs: 0 });
}
