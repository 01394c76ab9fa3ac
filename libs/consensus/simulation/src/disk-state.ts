import {
  MemoryTables,
  readProgress,
  type ReadTables,
  type Row,
  type RowRange,
  type TableName,
  type Tables,
} from '@env-cli/keyspace';
import type { StateStore } from '@env-cli/replica';
import { assert } from '@env-cli/support';

import { Crashed } from './crash.ts';
import type { DiskHost } from './disk-log.ts';
import type { Random } from './random.ts';

/** The state disk of one member. Only the last checkpoint survives a crash. */
export class StateDisk {
  /** The rows of the last checkpoint. Read-only. */
  durable: MemoryTables;

  /** The next checkpoint fails and ends the process. */
  failsNextCheckpoint = false;

  constructor(initial: MemoryTables) {
    this.durable = initial;
  }

  /** Returns a copy of the disk. */
  copy(): StateDisk {
    return new StateDisk(this.durable);
  }

  open(host: DiskHost, random: Random, checkpointMs: number): OpenState {
    return new OpenState(this, host, random, checkpointMs);
  }
}

/** The state of a running process. */
export class OpenState implements StateStore {
  readonly #disk: StateDisk;
  readonly #host: DiskHost;
  readonly #random: Random;
  readonly #checkpointMs: number;
  /** The tables that readers see. */
  tables: MemoryTables;
  #checkpointing = false;
  #checkpointedMs = 0;
  #dirty = false;
  #inTransaction = false;
  /** Increases when a snapshot replaces the state. Running checkpoints of the old state are then ignored. */
  #generation = 0;

  constructor(disk: StateDisk, host: DiskHost, random: Random, checkpointMs: number) {
    this.#disk = disk;
    this.#host = host;
    this.#random = random;
    this.#checkpointMs = checkpointMs;
    this.tables = disk.durable.clone();
  }

  transact(work: (tables: Tables) => void): void {
    assert(!this.#inTransaction, 'transactions are not nested');
    const transaction = new WriteTables(this.tables);
    this.#inTransaction = true;
    try {
      work(transaction);
    } catch (error) {
      transaction.undo();
      throw error;
    } finally {
      this.#inTransaction = false;
      transaction.live = false;
    }
    this.#host.crashPoint('state written, not visible');
    this.#dirty = true;
    this.#host.crashPoint('state written');
  }

  isSlow(): boolean {
    return false;
  }

  checkpointDue(nowMs: number): boolean {
    return this.#dirty && !this.#checkpointing && nowMs - this.#checkpointedMs >= this.#checkpointMs;
  }

  /** Reads the latest transaction. */
  snapshot<T>(work: (tables: ReadTables) => T): T {
    assert(!this.#inTransaction, 'a snapshot starts outside transactions');
    return work(this.tables);
  }

  checkpoint(nowMs: number, done: (appliedIndex: number) => void): void {
    assert(!this.#inTransaction, 'a checkpoint starts outside transactions');
    assert(!this.#checkpointing, 'checkpoints do not overlap');
    this.#checkpointing = true;
    this.#dirty = false;
    this.#checkpointedMs = nowMs;
    const rows = this.tables.clone();
    const generation = this.#generation;
    this.#host.crashPoint('checkpoint begun');
    this.#host.later(this.#random.span(0.5, 20), () => {
      this.#checkpointing = false;
      if (this.#disk.failsNextCheckpoint) {
        this.#disk.failsNextCheckpoint = false;
        throw new Crashed('a sync failed');
      }
      if (generation !== this.#generation) return;
      this.#disk.durable = rows;
      this.#host.crashPoint('checkpoint written, not reported');
      done(readProgress(rows).appliedIndex);
    });
  }

  /** Replaces the state with a complete snapshot. */
  replace(rows: MemoryTables): void {
    this.#generation++;
    this.#host.crashPoint('snapshot built, not switched');
    this.#disk.durable = rows;
    this.tables = rows.clone();
    this.#host.crashPoint('snapshot switched, not reported');
  }
}

/** The write transaction. Its changes are undone if the work throws. */
class WriteTables implements Tables {
  readonly #tables: MemoryTables;
  /** The previous values, in the order of the writes. */
  readonly #before: { readonly table: TableName; readonly key: Uint8Array; readonly value: Uint8Array | undefined }[] = [];
  /** Whether the call that received the tables is still running. */
  live = true;

  constructor(tables: MemoryTables) {
    this.#tables = tables;
  }

  get(table: TableName, key: Uint8Array): Uint8Array | undefined {
    this.#assertLive();
    return this.#tables.get(table, key);
  }

  range(table: TableName, range: RowRange): Row[] {
    this.#assertLive();
    return this.#tables.range(table, range);
  }

  put(table: TableName, key: Uint8Array, value: Uint8Array): void {
    this.#recordBefore(table, key);
    this.#tables.put(table, key, value);
  }

  remove(table: TableName, key: Uint8Array): void {
    this.#recordBefore(table, key);
    this.#tables.remove(table, key);
  }

  undo(): void {
    for (const { table, key, value } of this.#before.toReversed()) {
      if (value === undefined) this.#tables.remove(table, key);
      else this.#tables.put(table, key, value);
    }
  }

  #recordBefore(table: TableName, key: Uint8Array): void {
    this.#assertLive();
    this.#before.push({ table, key: key.slice(), value: this.#tables.get(table, key) });
  }

  #assertLive(): void {
    assert(this.live, 'tables are used only during the call that provides them');
  }
}
