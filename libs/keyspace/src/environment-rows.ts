import { ByteWriter } from '@env-cli/support';

import type { Chain } from './chain.ts';
import type { Tombstone } from './environment-content.ts';
import type { EnvironmentCount } from './environment-count.ts';
import { encodeEnvironmentRow, EnvironmentRow, readEnvironmentRow } from './environment-row.ts';
import type { HashedTables } from './hashed-tables.ts';
import { environmentKeyBytes } from './row-keys.ts';
import type { StateProgress } from './state-progress.ts';
import { sizeOfEnvironment } from './state-size.ts';

interface CachedRow {
  readonly namespace: string;
  readonly name: string;
  readonly key: Uint8Array;
  /** The row in the table before the transaction. */
  readonly stored: Uint8Array | undefined;
  /** True if the transaction has already written the row. */
  written: boolean;
  /** The new row; null to delete it. */
  row: EnvironmentRow | null;
  dirty: boolean;
}

const writer = new ByteWriter(64 * 1024);
const scratch = new ByteWriter(4096);

/**
 * Caches the environments during a transaction: each row is decoded once, and written at the end of the transaction.
 *
 * As with `CachedTable`, results must not depend on unwritten rows.
 */
export class EnvironmentRows {
  /** Is notified of creations and deletions. It has no effect on the rows. */
  count: EnvironmentCount | null = null;
  readonly #tables: HashedTables;
  readonly #progress: Pick<StateProgress, 'stateBytes'>;
  readonly #namespaces = new Map<string, Map<string, CachedRow>>();
  readonly #dirty: CachedRow[] = [];

  /** Updates only `progress.stateBytes`. */
  constructor(tables: HashedTables, progress: Pick<StateProgress, 'stateBytes'>) {
    this.#tables = tables;
    this.#progress = progress;
  }

  /** The row of a name; null if the name is unknown. */
  get(namespace: string, name: string): EnvironmentRow | null {
    return this.#cached(namespace, name).row;
  }

  putLive(namespace: string, name: string, chain: Chain, content: Uint8Array): void {
    this.#set(namespace, name, new EnvironmentRow(namespace, name, chain, content, null));
  }

  putTombstone(namespace: string, name: string, chain: Chain, tombstone: Tombstone): void {
    this.#set(namespace, name, new EnvironmentRow(namespace, name, chain, null, tombstone));
  }

  removeTombstone(namespace: string, name: string): void {
    this.#set(namespace, name, null);
  }

  /** Writes the changed rows in key order, because adjacent rows share pages of the store. */
  flush(): void {
    if (this.#dirty.length === 0) return;
    this.#dirty.sort((a, b) => ((a.namespace === b.namespace ? a.name < b.name : a.namespace < b.namespace) ? -1 : 1));
    for (const cached of this.#dirty) {
      const { key, row } = cached;
      const stored = cached.written ? this.#tables.get('environments', key) : cached.stored;
      if (row !== null) this.#tables.put('environments', key, encodeEnvironmentRow(writer, scratch, row), stored);
      else if (stored !== undefined) this.#tables.remove('environments', key, stored);
      cached.written = true;
      cached.dirty = false;
    }
    this.#dirty.length = 0;
  }

  #set(namespace: string, name: string, row: EnvironmentRow | null): void {
    const cached = this.#cached(namespace, name);
    this.#progress.stateBytes += sizeOf(cached.key, row) - sizeOf(cached.key, cached.row);
    if (isLive(row) !== isLive(cached.row)) this.count?.changed(cached.key, isLive(row));
    cached.row = row;
    if (cached.dirty) return;
    cached.dirty = true;
    this.#dirty.push(cached);
  }

  #cached(namespace: string, name: string): CachedRow {
    let rows = this.#namespaces.get(namespace);
    if (rows === undefined) {
      rows = new Map();
      this.#namespaces.set(namespace, rows);
    }
    let cached = rows.get(name);
    if (cached === undefined) {
      const key = environmentKeyBytes(namespace, name);
      const stored = this.#tables.get('environments', key);
      const row = stored === undefined ? null : readEnvironmentRow(namespace, name, stored);
      cached = { namespace, name, key, stored, written: false, row, dirty: false };
      rows.set(name, cached);
    }
    return cached;
  }
}

function isLive(row: EnvironmentRow | null): boolean {
  return row !== null && row.content !== null;
}

function sizeOf(key: Uint8Array, row: EnvironmentRow | null): number {
  return row === null ? 0 : sizeOfEnvironment(key, row.content, row.tombstone);
}
