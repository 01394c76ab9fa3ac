import { fdatasync, fstatSync, readSync } from 'node:fs';
import { join } from 'node:path';
import type { ReadTables, Tables } from '@env-cli/keyspace';
import type { StateStore } from '@env-cli/replica';
import { describePosition, type ReadPosition, samePosition, type StorePosition } from '@env-cli/snapshot-file';
import { assert } from '@env-cli/support';

import { type Checkpoint, checkpointFileName, type StateOwner, writeCheckpoint } from './checkpoint.ts';
import { dataFileName, type LmdbEnvironment, mapBytesDefault } from './lmdb-environment.ts';
import { isDiskError, isLmdbError, StoreFailed } from './store-failed.ts';
import { CurrentTables, WriteTables } from './lmdb-tables.ts';
import { parseMetaPages } from './meta-pages.ts';
import { OpenTransaction } from './open-transaction.ts';
import { Pin } from './pin.ts';
import { DataDirectoryRefused, repairBySnapshot } from './data-directory-refused.ts';
import { closeParts, openParts, type StoreParts } from './store-parts.ts';
import type { WriteBufferOptions } from './write-buffer/buffer-policy.ts';
import { BufferedReads } from './write-buffer/buffered-reads.ts';
import { BufferedWrites } from './write-buffer/buffered-writes.ts';
import { IdleDrain } from './write-buffer/idle-drain.ts';

export interface StoreOptions {
  readonly owner: StateOwner;
  /** Reads the position from the rows that the last transaction wrote. */
  readonly readPosition: ReadPosition;
  /** Called once if a transaction or a checkpoint fails. The member must then stop. */
  readonly onFailure?: (failure: StoreFailed) => void;
  /** Milliseconds between checkpoints. Defaults to 1,000. */
  readonly checkpointMs?: number;
  /** Written bytes, in whole pages, after which a checkpoint is due. Defaults to 64 MiB. */
  readonly checkpointBytes?: number;
  /** Written bytes since the last checkpoint at which {@link Store.slowdownMs} is highest. Defaults to 512 MiB. */
  readonly unsyncedBytesMax?: number;
  /**
   * Address space for LMDB's file in bytes. Must be larger than the file will ever be. Defaults to 64 GiB, which uses no memory.
   */
  readonly mapBytes?: number;
  /** When changed environments are buffered. Defaults to never; rows that are already buffered stay valid. */
  readonly writeBuffer?: WriteBufferOptions;
  /** Notified of each wait for the disk. A checkpoint calls `begin` for each of its steps, and `end` once. */
  readonly activity?: {
    begin(operation: 'commit' | 'checkpoint', bytes?: number): void;
    end(operation: 'commit' | 'checkpoint'): void;
  };
}

/** The rows that the open transaction has written or removed, and the size of their values. */
export interface StagedWork {
  readonly rows: number;
  readonly bytes: number;
}

const checkpointMsDefault = 1_000;
const checkpointBytesDefault = 64 * 2 ** 20;
const unsyncedBytesMaxDefault = 512 * 2 ** 20;
/** The highest delay of a transaction. Most disks can write its pages within this time. */
const slowdownMsMax = 100;

/** Rows, and bytes in them, after which LMDB's page counter is read again. A row changes a few pages. */
const rowsBetweenPageCounts = 256;
const bytesBetweenPageCounts = 4 * 2 ** 20;

/**
 * The only writer of the state. Transactions do not sync; checkpoints make them durable. The option `noSync` of LMDB alone is not
 * safe (docs/decisions/0045-threads-and-storage.md). Used on the apply thread; other threads read with `StoreReader`.
 */
export class Store implements StateStore {
  /** The directory of this state, for readers on other threads. */
  readonly path: string;
  /** The position of the state when it was opened. The log is replayed from `appliedIndex + 1` on. */
  readonly opened: StorePosition;
  /** True if the last process ended without {@link stop}, so that transactions after the checkpoint were undone. */
  readonly recovered: boolean;

  readonly #options: StoreOptions;
  readonly #environment: LmdbEnvironment;
  readonly #pins: LmdbEnvironment;
  readonly #write: WriteTables;
  readonly #read: CurrentTables;
  readonly #bufferedWrites: BufferedWrites;
  readonly #bufferedReads: BufferedReads;
  readonly #idleDrain = new IdleDrain();
  readonly #file: number;
  #checkpointed: Checkpoint;
  #pin: Pin;
  #checkpointing: Promise<StorePosition> | null = null;
  /** When the last checkpoint began, or the first call of {@link checkpointDue}. */
  #dueFromMs: number | null = null;
  #pagesAtCheckpoint: number;
  #rowsAtPageCount = 0;
  #bytesAtPageCount = 0;
  #countedPages: number;
  /** Why the store cannot be used any more. */
  #failure: Error | null = null;
  #closed = false;
  #inTransaction = false;
  /** Contains the staged work. */
  #open: OpenTransaction | null = null;
  /** The work of all earlier transactions. */
  #beforeOpen: StagedWork = { rows: 0, bytes: 0 };

  private constructor(path: string, options: StoreOptions, parts: StoreParts) {
    this.path = path;
    this.recovered = parts.recovered;
    this.#options = options;
    this.#environment = parts.environment;
    this.#pins = parts.pins;
    this.#file = parts.file;
    this.#pin = parts.pin;
    this.#checkpointed = parts.checkpoint;
    this.#write = new WriteTables(parts.environment.tables);
    this.#read = new CurrentTables(parts.environment.tables);
    this.#bufferedWrites = new BufferedWrites(this.#write, options.writeBuffer ?? null);
    this.#bufferedReads = new BufferedReads(this.#read);
    this.#pagesAtCheckpoint = parts.environment.pagesWritten();
    this.#countedPages = this.#pagesAtCheckpoint;
    this.opened = this.snapshot(options.readPosition);
  }

  /**
   * Opens a state at its checkpoint. The procedure is the same after a graceful shutdown, a `kill -9` and a power failure: the
   * meta pages of the checkpoint are restored and pinned, and the caller replays its log. A graceful shutdown ends with a
   * checkpoint, so nothing is left to replay.
   *
   * Called by `openState`.
   */
  static async open(path: string, options: StoreOptions): Promise<Store> {
    const parts = await openParts(path, options.owner, options.mapBytes ?? mapBytesDefault);
    try {
      const store = new Store(path, options, parts);
      const { position } = parts.checkpoint;
      if (samePosition(store.opened, position)) return store;
      const what = `its tables are at ${describePosition(store.opened)}, but its checkpoint is at ${describePosition(position)}`;
      throw new DataDirectoryRefused('state-damaged', path, what, repairBySnapshot);
    } catch (error) {
      await closeParts(parts);
      throw error;
    }
  }

  /**
   * Runs `work` in a transaction and commits it. All threads see the result when the call returns; the next checkpoint makes it
   * durable. `work` can read its own writes. If it throws, the transaction has no effect and the store remains usable.
   *
   * Throws {@link StoreFailed} if the disk fails or is full. The transaction then has no effect, and the store cannot be used any
   * more.
   */
  transact<T>(work: (tables: Tables) => T): T {
    this.publish();
    const result = this.stage(work);
    this.publish();
    return result;
  }

  /**
   * Like {@link transact}, but other threads see the result only after {@link publish}. Until then, further work joins the same
   * transaction. If `work` throws, earlier staged work is lost too, and the store then cannot be used any more.
   */
  stage<T>(work: (tables: Tables) => T): T {
    this.#assertUsable();
    assert(!this.#inTransaction && !this.#read.live, 'transactions and snapshots are never nested');
    const { hasStagedWork } = this;
    this.#inTransaction = true;
    this.#write.live = true;
    try {
      if (!hasStagedWork) this.#beforeOpen = { rows: this.#write.rowsWritten, bytes: this.#write.bytesWritten };
      this.#open ??= new OpenTransaction(this.#environment);
      return this.#bufferedWrites.transact((tables) => {
        const result = work(tables);
        assert(!isThenable(result), 'a transaction is synchronous');
        return result;
      });
    } catch (error) {
      const hasFailed = this.#open === null || isLmdbError(error);
      this.discardStaged();
      if (hasFailed) throw this.#failTransaction(error);
      // `onFailure` is not called, because the caller reports its own error.
      if (hasStagedWork) this.#failure = new Error('the staged work of the store was lost', { cause: error });
      throw error;
    } finally {
      this.#write.live = false;
      this.#inTransaction = false;
    }
  }

  /** Commits the staged work. Snapshots, pins and checkpoints do this first. Throws {@link StoreFailed} like {@link transact}. */
  publish(): void {
    this.#assertUsable();
    assert(!this.#inTransaction && !this.#read.live, 'transactions and snapshots are never nested');
    const open = this.#open;
    if (open === null) return;
    this.#open = null;
    this.#options.activity?.begin('commit');
    try {
      open.commit();
    } catch (error) {
      throw this.#failTransaction(error);
    } finally {
      this.#options.activity?.end('commit');
    }
  }

  get hasStagedWork(): boolean {
    return this.#open !== null;
  }

  get staged(): StagedWork {
    if (!this.hasStagedWork) return { rows: 0, bytes: 0 };
    return { rows: this.#write.rowsWritten - this.#beforeOpen.rows, bytes: this.#write.bytesWritten - this.#beforeOpen.bytes };
  }

  /** Releases the write lock of LMDB before the thread ends. The store must not be used afterwards. */
  discardStaged(): void {
    this.#open?.abort();
    this.#open = null;
  }

  /** The size of the write buffer in bytes. */
  get bufferedBytes(): number {
    return this.#bufferedWrites.bytes ?? 0;
  }

  /**
   * Empties the write buffer in small steps after its load has ended. Call it a few times per second. `nowMs` is monotonic. Throws
   * like {@link transact}.
   */
  drainIfIdle(nowMs: number): void {
    const bytes = this.#idleDrain.dueBytes(nowMs, this.#bufferedWrites);
    if (bytes > 0) this.transact(() => this.#bufferedWrites.drain(bytes));
  }

  /** Reads the newest transaction on this thread. */
  snapshot<T>(work: (tables: ReadTables) => T): T {
    this.publish();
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
    this.publish();
    return new Pin(this.#pins);
  }

  /** The newest position that survives a crash. The log can be compacted up to it. */
  get checkpointed(): StorePosition {
    return this.#checkpointed.position;
  }

  /**
   * True if a checkpoint should begin: enough time has passed or enough data was written since the last one, and none is in
   * progress. Cheap enough for a call between all transactions. `nowMs` is monotonic.
   */
  checkpointDue(nowMs: number): boolean {
    if (this.#checkpointing !== null || this.#closed || this.#failure !== null) return false;
    this.#dueFromMs ??= nowMs;
    if (this.#writtenBytes() >= (this.#options.checkpointBytes ?? checkpointBytesDefault)) return true;
    if (nowMs - this.#dueFromMs < (this.#options.checkpointMs ?? checkpointMsDefault)) return false;
    return this.hasStagedWork || this.#countPages() > this.#pagesAtCheckpoint;
  }

  /**
   * The delay in milliseconds of the next transaction. It is above 0 if the disk is slower than the writes. LMDB reuses no page until the
   * checkpoint in progress is on the disk, so the file would otherwise grow with each write, and it never becomes smaller again.
   */
  get slowdownMs(): number {
    if (this.#checkpointing === null) return 0;
    const share = this.#writtenBytes() / (this.#options.unsyncedBytesMax ?? unsyncedBytesMaxDefault);
    return Math.round(slowdownMsMax * Math.min(1, Math.max(0, 2 * share - 1)));
  }

  isSlow(): boolean {
    return this.slowdownMs > 0;
  }

  /**
   * Makes all transactions up to now durable, while new ones continue. Resolves to the position up to which the log can be
   * compacted. Rejects with {@link StoreFailed} if the disk fails. After that, the store cannot be used.
   */
  checkpointNow(): Promise<StorePosition> {
    this.publish();
    assert(this.#checkpointing === null, 'checkpoints do not overlap');
    this.#checkpointing = this.#makeCheckpoint().finally(() => {
      this.#checkpointing = null;
    });
    return this.#checkpointing;
  }

  /**
   * Runs {@link checkpointNow} for the apply loop and calls `done` with the applied index. A failure is reported only to
   * `onFailure`.
   */
  checkpoint(nowMs: number, done: (appliedIndex: number) => void): void {
    this.#dueFromMs = nowMs;
    void this.#checkpointThen(done);
  }

  /** Closes with a final checkpoint, so that the next start has nothing to undo or replay. */
  async stop(): Promise<void> {
    try {
      await this.#checkpointing;
      await this.checkpointNow();
    } finally {
      await this.abandon();
    }
  }

  /** Closes without a checkpoint, like a crash. Use it after a failure. */
  async abandon(): Promise<void> {
    if (this.#closed) return;
    this.#closed = true;
    this.discardStaged();
    // Wait for a sync in progress, which uses the file.
    await this.#checkpointing?.catch(() => undefined);
    await closeParts({ pin: this.#pin, environment: this.#environment, pins: this.#pins, file: this.#file });
  }

  async #checkpointThen(done: (appliedIndex: number) => void): Promise<void> {
    let position: StorePosition;
    try {
      position = await this.checkpointNow();
    } catch (error) {
      if (error instanceof StoreFailed) return;
      throw error;
    }
    done(position.appliedIndex);
  }

  async #makeCheckpoint(): Promise<StorePosition> {
    let path = join(this.path, dataFileName);
    try {
      // 1. Pin the newest transaction and copy its meta pages.
      const pin = new Pin(this.#pins);
      const pagesWritten = this.#countPages();
      const next = this.#describe(pin);
      // 2. Sync its pages, while transactions continue.
      // A page that was written several times reaches the disk only once.
      this.#options.activity?.begin('checkpoint', Math.min(this.#writtenBytes(), next.dataBytes));
      await syncData(this.#file);
      // 3. Make it the checkpoint for the next start.
      path = join(this.path, checkpointFileName);
      this.#options.activity?.begin('checkpoint');
      await writeCheckpoint(this.path, this.#options.owner, next);
      // 4. Only now may LMDB reuse the pages of the previous checkpoint.
      this.#pin.release();
      this.#pin = pin;
      this.#checkpointed = next;
      this.#pagesAtCheckpoint = pagesWritten;
      return next.position;
    } catch (error) {
      // It is unknown which of the two checkpoints is on disk. Keep both pinned, and write nothing any more.
      throw this.#fail('A checkpoint', path, error);
    } finally {
      this.#options.activity?.end('checkpoint');
    }
  }

  #describe(pin: Pin): Checkpoint {
    const bytes = new Uint8Array(this.#checkpointed.metaPages.bytes.length);
    readSync(this.#file, bytes, 0, bytes.length, 0);
    const metaPages = parseMetaPages(bytes);
    assert(metaPages !== null, "the file of an open environment begins with LMDB's meta pages");
    return { position: this.#options.readPosition(pin.tables), metaPages, dataBytes: fstatSync(this.#file).size };
  }

  /** Written bytes since the last checkpoint began, in whole pages. */
  #writtenBytes(): number {
    const { rowsWritten, bytesWritten } = this.#write;
    const isOutdated =
      rowsWritten - this.#rowsAtPageCount >= rowsBetweenPageCounts ||
      bytesWritten - this.#bytesAtPageCount >= bytesBetweenPageCounts;
    if (isOutdated) this.#countPages();
    return (this.#countedPages - this.#pagesAtCheckpoint) * this.#checkpointed.metaPages.pageBytes;
  }

  #countPages(): number {
    this.#rowsAtPageCount = this.#write.rowsWritten;
    this.#bytesAtPageCount = this.#write.bytesWritten;
    this.#countedPages = this.#environment.pagesWritten();
    return this.#countedPages;
  }

  #assertUsable(): void {
    if (this.#failure !== null) throw this.#failure;
    assert(!this.#closed, 'a closed store is not used');
  }

  #failTransaction(cause: unknown): unknown {
    return this.#fail('A transaction', join(this.path, dataFileName), cause);
  }

  /** Makes the store unusable after any error. Errors that are not disk errors are thrown unchanged. */
  #fail(doing: string, path: string, cause: unknown): unknown {
    if (this.#failure === null) {
      const failure = new StoreFailed(doing, path, cause);
      this.#failure = failure;
      this.#options.onFailure?.(failure);
    }
    return isDiskError(cause) ? this.#failure : cause;
  }
}

/**
 * Syncs with Node instead of LMDB, whose own `sync` reports errors without a code. Both sync the same pages of the kernel's page
 * cache, whichever descriptor wrote them.
 */
function syncData(file: number): Promise<void> {
  return new Promise((resolve, reject) => {
    fdatasync(file, (error) => {
      if (error === null) resolve();
      else reject(error);
    });
  });
}

function isThenable(value: unknown): boolean {
  return typeof (value as { then?: unknown } | null | undefined)?.then === 'function';
}
