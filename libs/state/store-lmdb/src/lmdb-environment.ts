import { ABORT, type Database, open, type RootDatabase } from 'lmdb';
import { keyBytesMax } from '@env-cli/snapshot-file';
import { assert } from '@env-cli/support';

import { rowCodecs } from './row-codecs.ts';
import { type StoredTableName, storedTableNames } from './stored-tables.ts';

/** An LMDB database of byte strings, which stores one table. */
export type TableHandle = Database<Uint8Array, Uint8Array>;

/** Address space for the file in bytes. Uses neither memory nor disk space: see {@link LmdbEnvironment}. */
export const mapBytesDefault = 64 * 2 ** 30;

/**
 * Entries of the free list that LMDB searches for the adjacent pages of a large row, before it enlarges the file. The time grows with
 * the square of this number. With 4,000 or less, the file grows steadily under large rows (docs/decisions/0045-threads-and-storage.md).
 */
const searchedFreeRangesMax = 10_000;

export interface LmdbEnvironmentOptions {
  readonly mapBytes: number;
  /** Defaults to `separate`. */
  readonly rowMemory?: keyof typeof rowCodecs;
}

/**
 * An open LMDB environment.
 *
 * A process maps a file only once, even if it opens it several times (lmdb-js finds the map by inode). Each opening has its own
 * read transaction, which lmdb-js shares between all readers of that opening. Pins therefore need a separate opening.
 *
 * A map of 64 GiB uses only address space. Measured: 1 MB more resident memory than with a map of 1 MiB. The map must be larger
 * than the file will ever be, because lmdb-js enlarges a full map by mapping the file again while it keeps the old map.
 */
export class LmdbEnvironment {
  readonly root: RootDatabase<Uint8Array, Uint8Array>;
  readonly #tables = new Map<StoredTableName, TableHandle>();
  readonly #ends = new Set<() => void>();
  readonly #rowMemory: keyof typeof rowCodecs;

  constructor(directory: string, options: LmdbEnvironmentOptions) {
    this.#rowMemory = options.rowMemory ?? 'separate';
    const settings = {
      path: directory,
      // Without this option, lmdb-js treats a path whose last component contains a dot as a file.
      noSubdir: false,
      noSync: true,
      overlappingSync: false,
      useWritemap: false,
      mapSize: options.mapBytes,
      maxDbs: storedTableNames.length + 1,
      permissionsMode: 0o600,
      // Counts the pages that transactions write (`pagesWritten`). A checkpoint must sync these pages.
      trackMetrics: true,
      maxFreeSpaceToLoad: searchedFreeRangesMax,
      ...rowCodecs.separate,
    };
    this.root = open<Uint8Array, Uint8Array>(settings);
    // Measured: 1,978 with pages of 4 KiB.
    assert(maxKeyBytes(this.root) >= keyBytesMax, 'this build of LMDB supports keys of 1,024 bytes');
  }

  /** Opens the existing tables. Writes nothing. */
  openExistingTables(): void {
    this.#openTables(false);
  }

  /** The tables. The first call creates missing ones, in one transaction each. */
  get tables(): Record<StoredTableName, TableHandle> {
    this.#openTables(true);
    return Object.fromEntries(this.#tables) as Record<StoredTableName, TableHandle>;
  }

  #openTables(create: boolean): void {
    for (const name of storedTableNames) {
      if (this.#tables.has(name)) continue;
      // lmdb-js returns undefined for a missing table, which its types do not include.
      const options = { name, create, ...rowCodecs[this.#rowMemory] };
      const handle = this.root.openDB<Uint8Array, Uint8Array>(options) as TableHandle | undefined;
      if (handle !== undefined) this.#tables.set(name, handle);
    }
  }

  /** Runs `work` in a write transaction, like `transactionSync` of lmdb-js. All writes of rows must use this method. */
  transact(work: () => unknown): void {
    // An aborted transaction makes lmdb-js drop its cache of the free list. With that cache, a commit can fail or lose free pages
    // (docs/decisions/0045-threads-and-storage.md).
    this.root.transactionSync(() => ABORT);
    this.root.transactionSync(work);
  }

  /** Pages written by transactions since the environment was opened. Takes 10 µs. */
  pagesWritten(): number {
    const { pagesWritten } = this.root.getStats() as { readonly pagesWritten: number };
    this.root.resetReadTxn();
    return pagesWritten;
  }

  /** Calls `end` before the environment is closed. Returns a function that cancels this. */
  untilClosed(end: () => void): () => void {
    this.#ends.add(end);
    return () => this.#ends.delete(end);
  }

  async close(): Promise<void> {
    for (const end of this.#ends) end();
    await this.root.close();
  }
}

export const dataFileName = 'data.mdb';
export const lockFileName = 'lock.mdb';

function maxKeyBytes(root: object): number {
  return (root as { readonly maxKeySize: number }).maxKeySize;
}
