import type { Transaction } from 'lmdb';
import type { ReadTables } from '@env-cli/keyspace';

import type { LmdbEnvironment } from './lmdb-environment.ts';
import { PinnedTables } from './lmdb-tables.ts';
import { BufferedReads } from './write-buffer/buffered-reads.ts';

/**
 * A long read transaction. LMDB cannot reuse the pages that it sees, so the file grows with each write until the pin is released.
 * Callers must limit the duration.
 */
export class Pin {
  readonly #environment: LmdbEnvironment;
  readonly #transaction: Transaction;
  readonly #end: () => void;
  #tables: ReadTables | null = null;
  #released = false;

  /**
   * Pins the newest transaction. `environment` must be used only for pins.
   *
   * lmdb-js shares one read transaction between all readers of an opening and renews it lazily. This constructor therefore ends
   * the previous one, takes and renews a new one (`useReadTransaction` does this and counts the use), and then makes lmdb-js
   * forget it, so that neither its timer nor the next reader can reset it.
   */
  constructor(environment: LmdbEnvironment) {
    this.#environment = environment;
    this.#end = environment.untilClosed(() => this.release());
    environment.root.resetReadTxn();
    this.#transaction = environment.root.useReadTransaction();
    environment.root.resetReadTxn();
  }

  /**
   * The tables at the time of the pin, except those that were opened later. Reads throw {@link PinReleased} after the pin was
   * released.
   */
  get tables(): ReadTables {
    this.#tables ??= new BufferedReads(
      new PinnedTables(this.#environment.tables, () => {
        if (this.#released) throw new PinReleased('the pin was released, or its store was closed');
        return this.#transaction;
      }),
    );
    return this.#tables;
  }

  /**
   * Allows LMDB to reuse the pinned pages. Can be called repeatedly. Closing the store or the reader releases all remaining pins.
   */
  release(): void {
    if (this.#released) return;
    this.#released = true;
    this.#end();
    this.#transaction.done();
  }
}

/** A read after the release of the pin, for example by a long copy whose store was closed. */
export class PinReleased extends Error {
  override readonly name = 'PinReleased';
}
