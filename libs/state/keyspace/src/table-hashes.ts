import { ByteReader, ByteWriter } from '@env-cli/support';

import { hashRow } from './row-hash.ts';
import { type TableName, tableNames } from './tables.ts';

/** The tables with an additive hash. `meta` contains the hashes and is part of the hash chain instead. */
export const hashedTableNames = tableNames.filter((name) => name !== 'meta');

/** Tables that all versions have. The hashes of later tables are encoded only if those tables have rows. */
const oldestTables = 6;

/**
 * The sum of the row hashes of each table, as two numbers modulo 2^32. A sum does not depend on the order of the rows, and
 * changing a row needs only two hashes.
 */
export class TableHashes {
  readonly #sums: Int32Array;

  constructor(sums: Int32Array = new Int32Array(hashedTableNames.length * 2)) {
    this.#sums = sums;
  }

  add(table: TableName, key: Uint8Array, value: Uint8Array): void {
    const at = sumsAt[table];
    const { low, high } = hashRow(key, value);
    this.#sums[at] = (this.#sums[at]! + low) | 0;
    this.#sums[at + 1] = (this.#sums[at + 1]! + high) | 0;
  }

  subtract(table: TableName, key: Uint8Array, value: Uint8Array): void {
    const at = sumsAt[table];
    const { low, high } = hashRow(key, value);
    this.#sums[at] = (this.#sums[at]! - low) | 0;
    this.#sums[at + 1] = (this.#sums[at + 1]! - high) | 0;
  }

  /** The tables whose hashes differ from those of `other`. */
  differences(other: TableHashes): TableName[] {
    return hashedTableNames.filter((name) => this.low(name) !== other.low(name) || this.high(name) !== other.high(name));
  }

  /** Adds both sums, which gives the hashes of all rows together. */
  plus(other: TableHashes): TableHashes {
    return new TableHashes(this.#sums.map((sum, at) => (sum + other.#sums[at]!) | 0));
  }

  low(table: TableName): number {
    return this.#sums[sumsAt[table]]!;
  }

  high(table: TableName): number {
    return this.#sums[sumsAt[table] + 1]!;
  }

  /**
   * 8 bytes per table, in the order of {@link hashedTableNames}. The last tables are missing while they are empty, so that the
   * hashes equal those of versions without these tables.
   */
  encode(writer: ByteWriter): void {
    let end = this.#sums.length;
    while (end > oldestTables * 2 && this.#sums[end - 1] === 0 && this.#sums[end - 2] === 0) end -= 2;
    for (let at = 0; at < end; at++) writer.u32(this.#sums[at]! >>> 0);
  }

  /** Reads what {@link encode} wrote, up to the end of the bytes. */
  static decode(reader: ByteReader): TableHashes {
    const sums = new Int32Array(hashedTableNames.length * 2);
    for (let i = 0; i < sums.length && reader.remaining > 0; i++) sums[i] = reader.u32();
    return new TableHashes(sums);
  }
}

const sumsAt = Object.fromEntries(hashedTableNames.map((name, i) => [name, i * 2])) as Record<TableName, number>;
