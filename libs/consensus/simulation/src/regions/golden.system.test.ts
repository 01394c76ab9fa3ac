import { readFileSync } from 'node:fs';
import { brotliDecompressSync } from 'node:zlib';

import { StateMachine } from '@env-cli/environments';
import { binaryString, bytesOfBinaryString, MemoryTables, metaKeys, type tableNames } from '@env-cli/keyspace';
import { expect, test } from '@jest/globals';

import { scenario } from './scenario.ts';

/** The log of a simulated region. All bytes are binary strings. */
interface GoldenLog {
  readonly name: string;
  /** The rows of a restored region before its first entry. */
  readonly start: readonly (readonly [(typeof tableNames)[number], string, string])[];
  /** Each entry with the rows that it changes. Null for a removed row. */
  readonly entries: readonly { readonly data: string; readonly rows: Readonly<Record<string, string | null>> }[];
}

// Release 0.4.0 wrote these logs and rows. Never write the file again: a replay must store the same bytes.
const file = readFileSync(new URL('golden/level-4.json.br', import.meta.url));
const logs = JSON.parse(brotliDecompressSync(file).toString()) as GoldenLog[];

function rowsOf(tables: MemoryTables): Map<string, string> {
  const rows = new Map<string, string>();
  for (const name of ['regions', 'feeds', 'hashes'] as const)
    rows.set(name, binaryString(tables.get('meta', metaKeys[name]) ?? new Uint8Array(0)));
  for (const table of ['shared', 'conflicts'] as const)
    for (const { key, value } of tables.range(table, { limit: tables.size(table) }))
      rows.set(`${table} ${binaryString(key)}`, binaryString(value));
  return rows;
}

test.each(logs)('at feature level 4, each entry stores the same bytes as in release 0.4.0 ($name)', ({ start, entries }) => {
  const [tables, machine] = [new MemoryTables(), new StateMachine()];
  for (const [table, key, value] of start) tables.put(table, bytesOfBinaryString(key), bytesOfBinaryString(value));
  let before = rowsOf(tables);
  for (const [at, { data, rows }] of entries.entries()) {
    const transaction = machine.begin(tables);
    transaction.apply({ index: at + 1, term: 1, kind: 'command', data: bytesOfBinaryString(data) });
    transaction.finish();
    const after = rowsOf(tables);
    const changed: Record<string, string | null> = {};
    for (const key of [...before.keys(), ...after.keys()])
      if (before.get(key) !== after.get(key)) changed[key] = after.get(key) ?? null;
    expect({ at, rows: changed }).toEqual({ at, rows });
    before = after;
  }
});

test(
  'new rows of a federation have sorted keys',
  scenario(async (world) => {
    const us = world.cluster('us');
    await world.move('eu', 'us');
    await world.place('eu', { prefix: 'flags/', merge: 'any' });
    await world.pass(5);
    const rows = [...rowsOf(us.first.tables)].filter(([key]) => /^(regions|feeds|shared p)/.test(key));
    expect(rows).toHaveLength(3);
    for (const [, json] of rows) {
      const keys = [...json.matchAll(/"(\w+)":/g)].map(([, key]) => key!);
      expect(json).toBe(JSON.stringify(JSON.parse(json), keys.toSorted()));
    }
  }),
);
