import type { ReadTables } from '@env-cli/keyspace';
import { ByteWriter, compareBytes } from '@env-cli/support';

import type { WritableTables } from '../stored-tables.ts';

export interface WriteBufferOptions {
  /** The size of the table of environments from which scattered changes are buffered. With 0, changes are buffered also if that saves no pages. */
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
  /** The key of the last changed environment, while the buffer is in use. */
  readonly #lastKey = new ByteWriter();
  /** The last transaction that changed environments. It stands for the present one, whose rows are not known in advance. */
  #previous = { rows: 0, lastKey: new Uint8Array(0) };

  /** Null buffers nothing. */
  constructor(options: WriteBufferOptions | null) {
    this.#options = options;
  }

  beginTransaction(tables: WritableTables): void {
    if (this.#rows > 0) this.#previous = { rows: this.#rows, lastKey: this.#lastKey.take() };
    this.#rowsSinceCheck += this.#rows;
    this.#rows = 0;
    if (this.#rowsSinceCheck < rowsBetweenChecks) return;
    const tableBytes = tables.leafBytes('environments');
    // The rate of the drain needs this size also if nothing new is buffered.
    this.passBytes = Math.min(passBytesMax, Math.max(passBytesMin, tableBytes * tableShare));
    const isLarge = this.#options !== null && tableBytes >= this.#options.thresholdBytes;
    this.#isActive = isLarge && this.#options.isAllowed(tables);
    // The feature level can rise in any transaction, so a large table is checked each time until buffering is allowed.
    if (this.#isActive || !isLarge) this.#rowsSinceCheck = 0;
  }

  /** Counts a changed environment. Returns whether its new value belongs in the buffer. */
  buffers(key: Uint8Array, value: Uint8Array): boolean {
    this.#rows++;
    if (!this.#isActive) return false;
    this.#lastKey.recycle();
    this.#lastKey.raw(key);
    if (value.length > valueBytesMax) return false;
    if (this.#options?.thresholdBytes === 0) return true;
    // Keys that ascend from one transaction to the next, as in an import, already share their pages.
    return this.#previous.rows >= transactionRowsMin && compareBytes(key, this.#previous.lastKey) <= 0;
  }
}
