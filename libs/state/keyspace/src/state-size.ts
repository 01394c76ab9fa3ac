import { contentBytesOf } from './environment-row.ts';
import { keyAfter } from './row-keys.ts';
import type { ReadTables, TableName } from './tables.ts';

/**
 * The size that a row contributes to the state: key and value in {@link countedTables}, in `environments` without the chain. The other
 * tables have separate limits. The rows of mirrors and sessions are not included, because they are encoded once for many changes and
 * their size is known too late for a decision. All versions must count the same size.
 *
 * The size is updated with each change and not when rows are written. It therefore depends only on the entries, not on their
 * grouping into transactions.
 */
export function sizeOfRow(table: TableName, key: Uint8Array, value: Uint8Array): number {
  if (table === 'meta' || table === 'sessions' || table === 'mirrors' || table === 'access') return 0;
  return key.length + (table === 'environments' ? contentBytesOf(value) : value.length);
}

const countedTables = [
  'environments',
  'changes',
  'outbox',
  'deliveries',
  'conflicts',
  'shared',
  'links',
  'policies',
  'requests',
] as const;
const rowsAtOnce = 256;

/** Computes the size of a state from its rows, for states from a version that did not record it. */
export function countSize(tables: ReadTables): number {
  let bytes = 0;
  for (const table of countedTables) {
    let from: Uint8Array | undefined;
    for (;;) {
      const rows = tables.range(table, { ...(from && { from }), limit: rowsAtOnce });
      for (const { key, value } of rows) bytes += sizeOfRow(table, key, value);
      if (rows.length < rowsAtOnce) break;
      from = keyAfter(rows.at(-1)!.key);
    }
  }
  return bytes;
}
