import { createHash, randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, realpathSync, rmSync, symlinkSync } from 'node:fs';
import { homedir } from 'node:os';
import { isAbsolute, join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { setTimeout as pause } from 'node:timers/promises';

/** Pause between two attempts to take the lock of a tool. */
const retryMs = 200;
const sqliteBusy = 5;

/**
 * Returns the folder of a tool in the cache that all clones of this user share. If the tool is missing, `install` fills an empty
 * folder, while other callers wait. The folder never moves, so its files may contain its path.
 *
 * `inputs` must contain all that decides the content, such as versions and sources. Other users may have no access to the cache.
 */
export function cachedTool(name: string, inputs: readonly string[], install: (folder: string) => undefined): string {
  const entry = new CacheEntry(name, inputs);
  while (!entry.isReady) {
    const lock = entry.lock(retryMs);
    try {
      if (lock === null || entry.isReady) continue;
      install(entry.begin());
      entry.finish();
    } finally {
      lock?.close();
    }
  }
  return entry.folder;
}

/** Like {@link cachedTool}, without blocking the event loop. */
export async function cachedToolAsync(
  name: string,
  inputs: readonly string[],
  install: (folder: string) => Promise<unknown>,
): Promise<string> {
  const entry = new CacheEntry(name, inputs);
  for (; !entry.isReady; await pause(retryMs)) {
    const lock = entry.lock(0);
    try {
      if (lock === null || entry.isReady) continue;
      await install(entry.begin());
      entry.finish();
    } finally {
      lock?.close();
    }
  }
  return entry.folder;
}

export function isToolCached(name: string, inputs: readonly string[]): boolean {
  return new CacheEntry(name, inputs).isReady;
}

/** A directory with the file `lock`, an installation, and the link `ready` to that installation once it is complete. */
class CacheEntry {
  readonly #directory: string;
  /** Each attempt has its own folder, because the installer of a killed process can still be writing. */
  readonly #attempt = randomBytes(4).toString('hex');

  constructor(name: string, inputs: readonly string[]) {
    const chosen = process.env['XDG_CACHE_HOME'] ?? '';
    const cache = isAbsolute(chosen) ? chosen : join(homedir(), '.cache');
    const hash = createHash('sha256').update(JSON.stringify([process.platform, process.arch, name, inputs]));
    this.#directory = join(cache, 'env-cli-tests', `${name.replaceAll(/[^\w.]+/g, '-')}-${hash.digest('hex').slice(0, 12)}`);
  }

  get isReady(): boolean {
    return existsSync(join(this.#directory, 'ready'));
  }

  get folder(): string {
    return realpathSync(join(this.#directory, 'ready'));
  }

  /** Returns null if another caller keeps the lock. Node.js has no `flock`, but the lock of SQLite also ends with its process. */
  lock(waitMs: number): DatabaseSync | null {
    mkdirSync(this.#directory, { recursive: true });
    const database = new DatabaseSync(join(this.#directory, 'lock'), { timeout: waitMs });
    try {
      database.exec('PRAGMA journal_mode = MEMORY; BEGIN EXCLUSIVE');
      return database;
    } catch (error) {
      database.close();
      if ((error as { errcode?: unknown }).errcode === sqliteBusy) return null;
      throw error;
    }
  }

  /** Removes earlier attempts, and returns an empty folder. */
  begin(): string {
    for (const name of readdirSync(this.#directory).filter((each) => each !== 'lock'))
      rmSync(join(this.#directory, name), { recursive: true, force: true, maxRetries: 5 });
    mkdirSync(join(this.#directory, this.#attempt));
    return realpathSync(join(this.#directory, this.#attempt));
  }

  finish(): void {
    symlinkSync(this.#attempt, join(this.#directory, 'ready'));
  }
}
