import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { ReadTables } from '@env-cli/keyspace';
import { assert } from '@env-cli/support';

import { dataFileName, LmdbEnvironment, mapBytesDefault } from './lmdb-environment.ts';
import { CurrentTables } from './lmdb-tables.ts';
import { Pin } from './pin.ts';
import { BufferedReads } from './write-buffer/buffered-reads.ts';

/** Reads the state on other threads than the one with the `Store`. Open it after the store and close it before the store. */
export class StoreReader {
  readonly path: string;
  readonly #mapBytes: number;
  readonly #environment: LmdbEnvironment;
  #pins: LmdbEnvironment | null = null;
  readonly #read: CurrentTables;
  readonly #bufferedReads: BufferedReads;
  #closed = false;

  /**
   * `path` is that of the store. Blocks until the store has published its staged work, because opening a table takes the write lock.
   */
  constructor(path: string, options: { readonly mapBytes?: number } = {}) {
    // LMDB would create an empty state at a wrong path.
    assert(existsSync(join(path, dataFileName)), 'a reader uses the path of an open store');
    this.path = path;
    this.#mapBytes = options.mapBytes ?? mapBytesDefault;
    this.#environment = new LmdbEnvironment(path, { mapBytes: this.#mapBytes });
    this.#read = new CurrentTables(this.#environment.tables);
    this.#bufferedReads = new BufferedReads(this.#read);
  }

  /**
   * Runs `work` on the newest transaction, which includes all work that the store has published.
   *
   * lmdb-js keeps a read transaction for a turn of the event loop and would miss a write that another thread published in this
   * turn (measured: 2,300 of 3,000). The old transaction is therefore ended before the call. It is also ended afterwards, because
   * LMDB cannot reuse the pages that it sees. `work` is synchronous, so all its reads see the same transaction.
   */
  snapshot<T>(work: (tables: ReadTables) => T): T {
    assert(!this.#closed, 'a closed reader is not used');
    assert(!this.#read.live, 'snapshots do not nest');
    const { root } = this.#environment;
    root.resetReadTxn();
    this.#read.live = true;
    try {
      return work(this.#bufferedReads.beginTransaction());
    } finally {
      this.#read.live = false;
      root.resetReadTxn();
    }
  }

  /**
   * Pins the newest transaction for a long read. The file grows until the pin is released, so the caller must limit the duration.
   */
  pin(): Pin {
    assert(!this.#closed, 'a closed reader is not used');
    this.#pins ??= new LmdbEnvironment(this.path, { mapBytes: this.#mapBytes, rowMemory: 'shared' });
    // Open the tables before the pin: a transaction cannot read tables that were opened later.
    void this.#pins.tables;
    return new Pin(this.#pins);
  }

  /** Releases the remaining pins. */
  async close(): Promise<void> {
    if (this.#closed) return;
    this.#closed = true;
    await this.#pins?.close();
    await this.#environment.close();
  }
}
