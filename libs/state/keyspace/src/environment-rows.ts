import { compareBytes, equalBytes } from '@env-cli/support';

import { binaryString } from './binary-string.ts';
import type { EnvironmentCount } from './environment-count.ts';
import { EnvironmentRow, isLiveRow } from './environment-row.ts';
import type { HashedTables } from './hashed-tables.ts';
import { environmentKeyBytes } from './row-keys.ts';
import type { StateProgress } from './state-progress.ts';
import { sizeOfRow } from './state-size.ts';

const { imul } = Math;

/** A key of `environments` during a transaction. */
interface CachedRow {
  readonly key: Uint8Array;
  /** The row in the table. */
  stored: Uint8Array | undefined;
  /** The row after the changes so far; undefined if there is none. */
  bytes: Uint8Array | undefined;
}

/**
 * Caches the environments during a transaction: each row is read once, and written at the end of the transaction.
 *
 * As with `CachedTable`, results must not depend on unwritten rows. Keys and rows must stay valid until the end of the transaction.
 */
export class EnvironmentRows {
  /** Is notified of creations and deletions. It has no effect on the rows. */
  count: EnvironmentCount | null = null;
  readonly #tables: HashedTables;
  readonly #progress: Pick<StateProgress, 'stateBytes'>;
  /** By the hash of the key, so that a lookup needs no string. */
  readonly #rows = new Map<number, CachedRow>();
  /** Rows whose hash belongs to an earlier key, by their keys. A client can choose many such names. */
  readonly #collided = new Map<string, CachedRow>();
  readonly #dirty: CachedRow[] = [];

  /** Updates only `progress.stateBytes`. */
  constructor(tables: HashedTables, progress: Pick<StateProgress, 'stateBytes'>) {
    this.#tables = tables;
    this.#progress = progress;
  }

  /** The row of a name; null if the name is unknown. */
  get(namespace: string, name: string): EnvironmentRow | null {
    const { bytes } = this.#at(environmentKeyBytes(namespace, name));
    return bytes === undefined ? null : new EnvironmentRow(namespace, name, bytes);
  }

  put(row: EnvironmentRow): void {
    this.#set(this.#at(environmentKeyBytes(row.namespace, row.name)), row.bytes);
  }

  removeTombstone(namespace: string, name: string): void {
    this.#set(this.#at(environmentKeyBytes(namespace, name)), undefined);
  }

  #at(key: Uint8Array): CachedRow {
    const hash = hashOf(key);
    const cached = this.#rows.get(hash);
    if (cached === undefined) return this.#read(key, this.#rows, hash);
    if (equalBytes(cached.key, key)) return cached;
    const text = binaryString(key);
    return this.#collided.get(text) ?? this.#read(key, this.#collided, text);
  }

  /** Replaces a row, or deletes it if `bytes` is undefined. */
  #set(cached: CachedRow, bytes: Uint8Array | undefined): void {
    const { key, bytes: before } = cached;
    this.#progress.stateBytes += sizeOf(key, bytes) - sizeOf(key, before);
    if (isLive(bytes) !== isLive(before)) this.count?.changed(key, isLive(bytes));
    if (before === cached.stored) this.#dirty.push(cached);
    cached.bytes = bytes;
  }

  /** Writes the changed rows in key order, because adjacent rows share pages of the store. */
  flush(): void {
    if (this.#dirty.length === 0) return;
    this.#dirty.sort((a, b) => compareBytes(a.key, b.key));
    for (const cached of this.#dirty) {
      const { key, bytes, stored } = cached;
      // A row that was created, deleted and created again is in the list twice.
      if (bytes === stored) continue;
      if (bytes === undefined) this.#tables.remove('environments', key, stored!);
      else this.#tables.put('environments', key, bytes, stored);
      cached.stored = bytes;
    }
    this.#dirty.length = 0;
  }

  #read<Id>(key: Uint8Array, cache: Map<Id, CachedRow>, id: Id): CachedRow {
    const stored = this.#tables.get('environments', key);
    const cached = { key, stored, bytes: stored };
    cache.set(id, cached);
    return cached;
  }
}

/** FNV-1a, in the 30 bits that a `Map` stores without an allocation. */
function hashOf(key: Uint8Array): number {
  let hash = 0x811c_9dc5 | 0;
  for (let i = 0; i < key.length; i++) hash = imul(hash ^ key[i]!, 0x0100_0193);
  return hash >>> 2;
}

function isLive(row: Uint8Array | undefined): boolean {
  return row !== undefined && isLiveRow(row);
}

function sizeOf(key: Uint8Array, row: Uint8Array | undefined): number {
  return row === undefined ? 0 : sizeOfRow('environments', key, row);
}
