import { closeSync, fdatasync, fsyncSync, mkdirSync, openSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { type ReadTables, type Row, type RowRange, type TableName, tableNames, type Tables } from '@env-cli/keyspace';
import { openState, type Store } from '@env-cli/store-lmdb';
import { type Database, open, type RootDatabase } from 'lmdb';
import { positionOf } from './counter-machine.ts';
import { logOptions } from './log-options.ts';

/**
 * `checkpoint` is the store of env-cli. The other modes are controls with plain LMDB. `full-sync` syncs every commit and must
 * survive a power loss. `plain-sync` syncs only sometimes and must fail the test.
 */
export type SyncMode = 'checkpoint' | 'full-sync' | 'plain-sync';

/** A state with one of the sync modes. */
export interface StateUnderTest {
  transact(work: (tables: Tables) => void): void;
  snapshot<T>(work: (tables: ReadTables) => T): T;
  /** True if {@link sync} should be called. */
  isSyncDue(): boolean;
  /**
   * Makes the applied entries durable, while further transactions run. Returns the index up to which the log is no longer needed.
   */
  sync(): Promise<number>;
  /** `isGraceful` is false to close the state as after a failure. */
  close(isGraceful: boolean): Promise<void>;
}

export async function openStateUnderTest(mode: SyncMode, directory: string): Promise<StateUnderTest> {
  if (mode !== 'checkpoint') return new PlainState(join(directory, 'state'), mode);
  const { identity } = logOptions(directory);
  const readPosition = positionOf;
  // Disable the automatic checkpoints, which depend on the time. The position of a crash must not depend on the machine.
  const store = await openState(directory, { owner: identity, readPosition, checkpointMs: 1e9, checkpointBytes: 1e9 });
  return new CheckpointedState(store);
}

/** Number of transactions between two syncs. */
const transactionsBetween = 12;

class CheckpointedState implements StateUnderTest {
  readonly store: Store;
  #transactions = 0;
  #syncing = false;

  constructor(store: Store) {
    this.store = store;
  }

  transact(work: (tables: Tables) => void): void {
    this.#transactions++;
    this.store.transact(work);
  }

  snapshot<T>(work: (tables: ReadTables) => T): T {
    return this.store.snapshot(work);
  }

  isSyncDue(): boolean {
    return this.#transactions >= transactionsBetween && !this.#syncing;
  }

  async sync(): Promise<number> {
    this.#transactions = 0;
    this.#syncing = true;
    const { appliedIndex } = await this.store.checkpointNow();
    this.#syncing = false;
    return appliedIndex;
  }

  async close(isGraceful: boolean): Promise<void> {
    if (isGraceful) await this.store.stop();
    else await this.store.abandon();
  }
}

type Handles = Record<TableName, Database<Uint8Array, Uint8Array>>;

class PlainState implements StateUnderTest {
  readonly #root: RootDatabase<Uint8Array, Uint8Array>;
  readonly #tables: PlainTables;
  readonly #file: number;
  readonly #mode: SyncMode;
  #transactions = 0;
  #syncing = false;

  constructor(path: string, mode: SyncMode) {
    const bytes = { keyEncoding: 'binary', encoding: 'binary' } as const;
    mkdirSync(path, { recursive: true });
    this.#mode = mode;
    this.#root = open({
      path,
      noSubdir: false,
      noSync: mode === 'plain-sync',
      overlappingSync: false,
      mapSize: 2 ** 30,
      maxDbs: tableNames.length,
      ...bytes,
    });
    this.#tables = new PlainTables(
      Object.fromEntries(tableNames.map((name) => [name, this.#root.openDB({ name, ...bytes })])) as Handles,
    );
    this.#file = openSync(join(path, 'data.mdb'), 'r+');
    // LMDB does not sync the directory of its file.
    for (const directory of [path, dirname(path)]) {
      const opened = openSync(directory, 'r');
      fsyncSync(opened);
      closeSync(opened);
    }
  }

  transact(work: (tables: Tables) => void): void {
    this.#transactions++;
    this.#root.transactionSync(() => {
      work(this.#tables);
    });
  }

  snapshot<T>(work: (tables: ReadTables) => T): T {
    this.#root.resetReadTxn();
    return work(this.#tables);
  }

  isSyncDue(): boolean {
    return this.#transactions >= transactionsBetween && !this.#syncing;
  }

  async sync(): Promise<number> {
    const { appliedIndex } = this.snapshot(positionOf);
    this.#transactions = 0;
    this.#syncing = true;
    if (this.#mode === 'plain-sync') await promisify(fdatasync)(this.#file);
    this.#syncing = false;
    return appliedIndex;
  }

  async close(): Promise<void> {
    await this.#root.close();
    closeSync(this.#file);
  }
}

class PlainTables implements Tables {
  readonly #handles: Handles;

  constructor(handles: Handles) {
    this.#handles = handles;
  }

  get(table: TableName, key: Uint8Array): Uint8Array | undefined {
    const value = this.#handles[table].getBinary(key);
    return value === undefined ? undefined : Uint8Array.from(value);
  }

  range(table: TableName, range: RowRange): Row[] {
    const rows = this.#handles[table].getRange({ limit: range.limit });
    return Array.from(rows, ({ key, value }) => ({ key: Uint8Array.from(key), value: Uint8Array.from(value) }));
  }

  put(table: TableName, key: Uint8Array, value: Uint8Array): void {
    this.#handles[table].putSync(key, value);
  }

  remove(table: TableName, key: Uint8Array): void {
    this.#handles[table].removeSync(key);
  }
}
