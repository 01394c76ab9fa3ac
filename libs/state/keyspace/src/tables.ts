/**
 * The tables of the state machine: ordered maps from byte strings to byte strings. The modules that write a table describe its
 * rows; docs/decisions/0030-feature-levels.md lists the formats.
 * Append new tables: snapshots name a table by its position.
 */
export const tableNames = [
  'environments',
  'changes',
  'mirrors',
  'outbox',
  'deliveries',
  'sessions',
  'meta',
  'access',
  'conflicts',
  'shared',
  'links',
  'policies',
  'requests',
] as const;

export type TableName = (typeof tableNames)[number];

/** One row. Both arrays belong to the reader and are never overwritten. */
export interface Row {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

/** Selects rows and their order. Keys are compared as unsigned bytes. */
export interface RowRange {
  /** The lowest key (inclusive). Defaults to the start of the table. */
  readonly from?: Uint8Array;
  /** The upper bound (exclusive). Defaults to the end of the table. */
  readonly to?: Uint8Array;
  /** Returns the rows in descending order. Defaults to false. */
  readonly reverse?: boolean;
  /** Maximum number of rows. Required, because an unlimited cursor would pin pages of the store. */
  readonly limit: number;
  /** Allows empty values in the result, so that a store need not copy them. Defaults to false. */
  readonly keysOnly?: boolean;
}

/** A consistent view of all tables: all reads see the same transaction. */
export interface ReadTables {
  /** The value of a key, or undefined. The caller owns the array. */
  get(table: TableName, key: Uint8Array): Uint8Array | undefined;
  /** Reads the rows of a range in key order, at most `limit`. */
  range(table: TableName, range: RowRange): Row[];
}

/** The only writing transaction. It reads its own writes. A key has at most 1,024 bytes. */
export interface Tables extends ReadTables {
  /** Copies both arrays, so the caller can use their memory again. */
  put(table: TableName, key: Uint8Array, value: Uint8Array): void;
  remove(table: TableName, key: Uint8Array): void;
}

/**
 * The tables that a copy of a state must name. Those after `meta` are missing while they are empty, so that versions without these
 * tables can read the copy.
 */
export function tablesToCopy(tables: ReadTables): readonly TableName[] {
  const last = tableNames.findLastIndex((name) => name === 'meta' || tables.range(name, { limit: 1 }).length > 0);
  return tableNames.slice(0, last + 1);
}
