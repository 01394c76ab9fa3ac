import { assert } from '@env-cli/support';

import { binaryString, bytesOfBinaryString } from './binary-string.ts';
import { type Row, type RowRange, type TableName, tableNames, type Tables } from './tables.ts';

/** The limits of the store on disk. The contract in libs/consensus/simulation/src/state-store.system.test.ts tests both implementations. */
const keyBytesMax = 1_024;
const valueBytesMax = 2 ** 24 - 1;

/** One table: values by key, and the sorted keys. Keys are binary strings, which sort like their bytes. */
interface MemoryTable {
  readonly values: Map<string, Uint8Array>;
  readonly keys: string[];
}

/** A store in memory for previews, tests and the simulator. Copies all rows on reads and writes, like the real store. */
export class MemoryTables implements Tables {
  readonly #tables: Record<TableName, MemoryTable>;

  constructor() {
    const tables: Partial<Record<TableName, MemoryTable>> = {};
    for (const name of tableNames) tables[name] = { values: new Map(), keys: [] };
    this.#tables = tables as Record<TableName, MemoryTable>;
  }

  get(table: TableName, key: Uint8Array): Uint8Array | undefined {
    checkKey(key);
    return this.#tables[table].values.get(binaryString(key))?.slice();
  }

  range(table: TableName, range: RowRange): Row[] {
    assert(Number.isSafeInteger(range.limit) && range.limit >= 0, 'a range has a limit');
    const { keys, values } = this.#tables[table];
    const from = range.from === undefined ? 0 : lowerBound(keys, binaryString(range.from));
    const to = range.to === undefined ? keys.length : lowerBound(keys, binaryString(range.to));
    const rows: Row[] = [];
    const step = range.reverse === true ? -1 : 1;
    for (let i = range.reverse === true ? to - 1 : from; i >= from && i < to && rows.length < range.limit; i += step) {
      const key = keys[i]!;
      rows.push({ key: bytesOfBinaryString(key), value: values.get(key)!.slice() });
    }
    return rows;
  }

  put(table: TableName, key: Uint8Array, value: Uint8Array): void {
    checkKey(key);
    assert(value.length <= valueBytesMax, 'a value has less than 16 MiB');
    const { keys, values } = this.#tables[table];
    const text = binaryString(key);
    if (!values.has(text)) {
      const last = keys.at(-1);
      if (last === undefined || last < text) keys.push(text);
      else keys.splice(lowerBound(keys, text), 0, text);
    }
    values.set(text, value.slice());
  }

  remove(table: TableName, key: Uint8Array): void {
    checkKey(key);
    const { keys, values } = this.#tables[table];
    const text = binaryString(key);
    if (values.delete(text)) keys.splice(lowerBound(keys, text), 1);
  }

  /** The number of rows in a table. */
  size(table: TableName): number {
    return this.#tables[table].keys.length;
  }

  /** Copies the tables, for example for a snapshot or for the state after a crash. */
  clone(): MemoryTables {
    const copy = new MemoryTables();
    for (const name of tableNames) {
      const { keys, values } = this.#tables[name];
      copy.#tables[name].keys.push(...keys);
      // Values are never modified, so both copies can share them.
      for (const [key, value] of values) copy.#tables[name].values.set(key, value);
    }
    return copy;
  }
}

function checkKey(key: Uint8Array): void {
  assert(key.length > 0 && key.length <= keyBytesMax, 'a key has 1 to 1,024 bytes');
}

/** The first position in the sorted `keys` whose key is not below `key`. */
function lowerBound(keys: readonly string[], key: string): number {
  let low = 0;
  let high = keys.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (keys[middle]! < key) low = middle + 1;
    else high = middle;
  }
  return low;
}
