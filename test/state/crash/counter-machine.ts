import { crc32 } from 'node:zlib';
import type { ReadTables, Tables } from '@env-cli/keyspace';
import type { StorePosition } from '@env-cli/store-lmdb';
import { ByteReader, ByteWriter } from '@env-cli/support';

/** Committed entries of one term. Both ends are inclusive. */
export interface CommittedRun {
  readonly from: number;
  readonly to: number;
  readonly term: number;
}

/** Number of rows that are overwritten repeatedly. They are spread over a tree of several hundred pages. */
const counters = 1500;
/** Maximum number of rows in a table that grows at one end and shrinks at the other. */
const changesMax = 300;
const positionKey = Uint8Array.of(0);

/** A simple replacement for the state machine. The effect of an entry depends only on the state, the index and the term. */
export function applyEntry(tables: Tables, index: number, term: number): void {
  for (let row = 0; row < 4; row++) tables.put('environments', counterKey(index, row), valueOf(index, term, row));
  tables.put('changes', changeKey(index), valueOf(index, term, 4));
  if (index > changesMax) tables.remove('changes', changeKey(index - changesMax));
  if (index % 5 === 0) tables.put('outbox', counterKey(index, 5), valueOf(index, term, 5));
  if (index % 7 === 0) tables.remove('outbox', counterKey(index - 2, 5));
  // A hash chain over all applied entries. An entry that was applied twice or skipped changes all later hashes.
  const before = positionOf(tables).stateHashes;
  const hash = new ByteWriter().u32(crc32(new ByteWriter().raw(before).u64(index).u64(term).take())).take();
  tables.put('meta', positionKey, new ByteWriter().u64(index).u64(term).raw(hash).take());
}

/** Reads the position of the state. */
export function positionOf(tables: ReadTables): StorePosition {
  const row = tables.get('meta', positionKey);
  if (row === undefined) return { appliedIndex: 0, appliedTerm: 0, revision: 0, stateHashes: new Uint8Array(4) };
  const reader = new ByteReader(row);
  const appliedIndex = reader.u64();
  return { appliedIndex, appliedTerm: reader.u64(), revision: appliedIndex, stateHashes: reader.raw(4).slice() };
}

function counterKey(index: number, row: number): Uint8Array {
  return new ByteWriter().u32((Math.imul(index * 8 + row, 2_654_435_761) >>> 0) % counters).take();
}

function changeKey(index: number): Uint8Array {
  return new ByteWriter().u64(index).take();
}

function valueOf(index: number, term: number, row: number): Uint8Array {
  return new Uint8Array(60 + ((index * 37 + row * 101) % 300)).fill(index + 3 * term + 7 * row);
}
