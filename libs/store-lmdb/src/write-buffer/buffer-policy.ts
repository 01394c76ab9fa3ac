import type { ReadTables } from '@env-cli/keyspace';

import type { WritableTables } from '../stored-tables.ts';

export interface WriteBufferOptions {
  /** The size of the table of environments from which changes in large transactions are buffered. 0 buffers those of all transactions. */
  readonly thresholdBytes: number;
  /** False as long as versions without a write buffer must be able to open the state. */
  readonly isAllowed: (tables: ReadTables) => boolean;
}

/** Larger values have a page almost to themselves, so that the buffer would only add copies. */
const valueBytesMax = 1024;

/** In smaller transactions, a run needs about as many pages as it saves. They also show that the disk keeps up. */
const transactionRowsMin = 16;

/**
 * A full buffer has this share of the size of its table. For rows of 200 bytes, a page of the table then receives 2.5 rows in each
 * pass of the drain.
 */
const tableShare = 1 / 8;
const passBytesMin = 64 * 1024;
/** Limits the memory of the indexes, and the time of a merge, which is at most an eighth of this size. */
const passBytesMax = 256 * 2 ** 20;

/** Changed environments after which the size of the table is read again. This takes 10 µs. */
const rowsBetweenChecks = 1024;

/** Decides which changes are buffered. The decision affects only speed. */
export class BufferPolicy {
  /** The size of a full buffer. While this much is added, the drain makes one pass over all keys. */
  passBytes = passBytesMin;
  readonly #options: WriteBufferOptions | null;
  #isActive = false;
  #rowsSinceCheck = rowsBetweenChecks;
  #rows = 0;
  /** The changed environments of the last transaction that had any. The size of the present one is not known in advance. */
  #previousRows = 0;

  /** Null buffers nothing. */
  constructor(options: WriteBufferOptions | null) {
    this.#options = options;
  }

  beginTransaction(tables: WritableTables): void {
    if (this.#rows > 0) this.#previousRows = this.#rows;
    this.#rowsSinceCheck += this.#rows;
    this.#rows = 0;
    const options = this.#options;
    if (options === null || this.#rowsSinceCheck < rowsBetweenChecks) return;
    const tableBytes = tables.leafBytes('environments');
    const isLarge = tableBytes >= options.thresholdBytes;
    this.#isActive = isLarge && options.isAllowed(tables);
    // The permission can come without a changed environment.
    if (this.#isActive || !isLarge) this.#rowsSinceCheck = 0;
    this.passBytes = Math.min(passBytesMax, Math.max(passBytesMin, tableBytes * tableShare));
  }

  /** Counts a changed environment. Returns whether its new value belongs into the buffer. */
  buffers(value: Uint8Array): boolean {
    this.#rows++;
    if (!this.#isActive || value.length > valueBytesMax) return false;
    return this.#previousRows >= transactionRowsMin || this.#options?.thresholdBytes === 0;
  }
}
