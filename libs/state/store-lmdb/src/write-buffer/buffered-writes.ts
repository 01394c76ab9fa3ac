import type { Row, RowRange, TableName, Tables } from '@env-cli/keyspace';
import { ByteWriter, compareBytes } from '@env-cli/support';

import { checkKey, type WritableTables } from '../stored-tables.ts';
import { BufferPolicy, type WriteBufferOptions } from './buffer-policy.ts';
import type { RunWriter } from './run-writer.ts';
import { WriteBuffer } from './write-buffer.ts';

/** The drain reads a block of every run for each step, so it waits until this share of a full buffer is due. */
const drainStepShare = 1 / 1024;

/**
 * The write transaction with the write buffer. Changed environments in ascending key order form one run. Any other order is
 * correct too, but slower.
 */
export class BufferedWrites implements Tables {
  /** The size of the runs that all transactions have added, without the results of merges. */
  addedBytes = 0;
  readonly #stored: WritableTables;
  readonly #policy: BufferPolicy;
  readonly #keys = new ByteWriter(1024);
  /** Null before the first transaction and after a failed one. */
  #loaded: WriteBuffer | null = null;
  #open: { readonly run: RunWriter; lastKey: Uint8Array } | null = null;
  #dueBytes = 0;

  constructor(stored: WritableTables, options: WriteBufferOptions | null) {
    this.#stored = stored;
    this.#policy = new BufferPolicy(options);
  }

  /** The size of all runs; null if it is not known before the next transaction. */
  get bytes(): number | null {
    return this.#loaded?.bytes ?? null;
  }

  /** Runs `work` in the open transaction of the stored tables. If it throws, that transaction must be aborted. */
  transact<T>(work: (tables: Tables) => T): T {
    try {
      const buffer = this.#buffer;
      this.#policy.beginTransaction(this.#stored);
      const result = work(this);
      this.#closeRun();
      if (this.#dueBytes >= this.#policy.passBytes * drainStepShare) {
        buffer.drain(this.#dueBytes);
        this.#dueBytes = 0;
      }
      buffer.save();
      return result;
    } catch (error) {
      this.#loaded = null;
      this.#open = null;
      throw error;
    }
  }

  /** Moves about `bytesMax` of buffered rows to their table, within {@link transact}. */
  drain(bytesMax: number): void {
    this.#closeRun();
    this.#buffer.drain(bytesMax);
  }

  get(table: TableName, key: Uint8Array): Uint8Array | undefined {
    if (table !== 'environments') return this.#stored.get(table, key);
    this.#closeRunUnlessBelow(key);
    return this.#buffer.runs.get(this.#stored, key);
  }

  range(table: TableName, range: RowRange): Row[] {
    if (table !== 'environments') return this.#stored.range(table, range);
    this.#closeRun();
    return this.#buffer.runs.range(this.#stored, range);
  }

  put(table: TableName, key: Uint8Array, value: Uint8Array): void {
    if (table === 'environments' && this.#policy.buffers(key, value)) return this.#add(key, value);
    this.#stored.put(table, key, value);
    if (table === 'environments') this.#markStored(key);
  }

  remove(table: TableName, key: Uint8Array): void {
    this.#stored.remove(table, key);
    if (table === 'environments') this.#markStored(key);
  }

  get #buffer(): WriteBuffer {
    return (this.#loaded ??= new WriteBuffer(this.#stored));
  }

  /** Hides the buffered rows of a key that was changed in the table. */
  #markStored(key: Uint8Array): void {
    this.#closeRunUnlessBelow(key);
    if (this.#buffer.runs.mayContain(key)) this.#add(key, null);
  }

  #add(key: Uint8Array, value: Uint8Array | null): void {
    this.#stored.assertLive();
    checkKey(key);
    this.#closeRunUnlessBelow(key);
    const lastKey = this.#keys.raw(key).lend();
    this.#open ??= { run: this.#buffer.beginRun(), lastKey };
    this.#open.lastKey = lastKey;
    this.#open.run.add(key, value);
  }

  /** Afterwards, the open run does not contain the key and can take it. */
  #closeRunUnlessBelow(key: Uint8Array): void {
    if (this.#open !== null && compareBytes(this.#open.lastKey, key) >= 0) this.#closeRun();
  }

  #closeRun(): void {
    if (this.#open === null) return;
    const { run } = this.#open;
    this.#open = null;
    const { passBytes } = this.#policy;
    this.#buffer.addRun(run, passBytes);
    this.addedBytes += run.bytes;
    // A full buffer is drained as fast as it is filled, and a larger one faster. This limits it to about twice its full size.
    this.#dueBytes += (run.bytes * this.#buffer.bytes) / passBytes;
  }
}
