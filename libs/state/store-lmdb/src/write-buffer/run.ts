import { type ByteReader, ByteWriter, compareBytes, MalformedBytes } from '@env-cli/support';

import { checkedReader, withChecksum } from './checksum.ts';

/** A position of the drain, which moves the buffered rows to their table in passes over all keys. */
export interface DrainPosition {
  readonly pass: number;
  /** The lowest key that this pass has not moved yet. */
  readonly key: Uint8Array;
}

export function hasReached(position: DrainPosition, goal: DrainPosition): boolean {
  return position.pass === goal.pass ? compareBytes(position.key, goal.key) >= 0 : position.pass > goal.pass;
}

/** The values of the table `buffer` that belong to a run: first its blocks of rows, then the parts of its index. */
export interface RunPages {
  readonly id: number;
  /** The size of all blocks. */
  readonly bytes: number;
  readonly blockCount: number;
  readonly pageCount: number;
}

/** Rows of the write buffer in key order. A run never changes. */
export interface Run extends RunPages {
  /** Its size class (`run-levels.ts`). */
  readonly level: number;
  /** One pass after its creation. At this position, the drain has moved all its rows. */
  readonly drainedAt: DrainPosition;
}

/** The content of the write buffer. */
export interface RunList {
  /** Increases with each change of the list. */
  readonly version: number;
  /** Ids are never used again, so that threads can keep the index of a run by its id. */
  readonly lastId: number;
  readonly drain: DrainPosition;
  /** Oldest first. The newest row of a key is valid. */
  readonly runs: readonly Run[];
}

export const noRuns: RunList = { version: 0, lastId: 0, drain: { pass: 0, key: new Uint8Array(0) }, runs: [] };

/** The number of the oldest runs whose row of this key the drain has already moved, if they have one. */
export function drainedRuns({ drain, runs }: RunList, key: Uint8Array): number {
  const nextVisit = { pass: compareBytes(key, drain.key) < 0 ? drain.pass + 1 : drain.pass, key };
  let low = 0;
  for (let high = runs.length; low < high;) {
    const middle = (low + high) >>> 1;
    if (hasReached(nextVisit, runs[middle]!.drainedAt)) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Maximum size of a value of a run. It fits into one page of LMDB, so that LMDB never needs adjacent free pages for it. */
export const pageBytesMax = 4000;

const format = 1;
const keys = new ByteWriter(4096);

/** The key of the {@link RunList}. It is below those of all runs, so that new runs can be appended. */
export const runListKey = Uint8Array.of(0);

export function pageKey(runId: number, page: number): Uint8Array {
  return keys.u64(runId).u32(page).cut();
}

/** Encodes format u8, version, last id, the position of the drain, the fields of each run, and a checksum. */
export function encodeRunList(writer: ByteWriter, { version, lastId, drain, runs }: RunList): Uint8Array {
  writer.u8(format).varint(version).varint(lastId).varint(drain.pass).bytes(drain.key);
  for (const { id, bytes, blockCount, pageCount, level, drainedAt } of runs)
    writer.varint(id).varint(bytes).varint(blockCount).varint(pageCount).u8(level).varint(drainedAt.pass).bytes(drainedAt.key);
  return withChecksum(writer);
}

/** Decodes the result of {@link encodeRunList}. Returns `known` if it has the same version. */
export function decodeRunList(bytes: Uint8Array, known: RunList): RunList {
  const reader = checkedReader(bytes, 'the list of runs');
  if (reader.u8() !== format) throw new MalformedBytes('a write buffer of an unknown format');
  const version = reader.varint();
  if (version === known.version) return known;
  const lastId = reader.varint();
  const drain = readDrainPosition(reader);
  const runs: Run[] = [];
  while (reader.remaining > 0) {
    runs.push({
      id: reader.varint(),
      bytes: reader.varint(),
      blockCount: reader.varint(),
      pageCount: reader.varint(),
      level: reader.u8(),
      drainedAt: readDrainPosition(reader),
    });
  }
  return { version, lastId, drain, runs };
}

function readDrainPosition(reader: ByteReader): DrainPosition {
  return { pass: reader.varint(), key: reader.bytes() };
}
