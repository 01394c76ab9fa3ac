import type { Entry } from '@env-cli/raft';
import { beforeAll, describe, expect, test } from '@jest/globals';

import { isFullRun } from '../../../../test/support/full-run.ts';
import { append, entries, entry, identity, TemporaryLog, vote } from './testing/temporary-log.ts';
import { nodeFiles } from './file-io.ts';
import { LogFileError } from './log-file-error.ts';
import { recover, type RecoveredLog } from './log-recovery.ts';
import type { Segment } from './segment-files.ts';
import { decodeSegmentHeader, pageBytes } from './segment-header.ts';

/**
 * A log in one segment: batches of one page in pages 1 to 4, of which the last is durable, then an unfinished batch of three
 * pages.
 */
const acknowledged: readonly (readonly Entry[])[] = [entries(1, 2, 1), entries(3, 3, 1), [entry(3, 2), entry(4, 2)]];
const unfinished = [entry(5, 2, 'x'.repeat(2 * pageBytes))];
const unfinishedAt = 5 * pageBytes;
const unfinishedEnd = unfinishedAt + 3 * pageBytes;
/** The distance between two damaged bytes. It is prime, so that all positions within a word occur. */
const stepBytes = isFullRun ? 1 : 7;
const promised = JSON.stringify([
  vote(2, 5),
  { index: 4, term: 2 },
  [
    { firstIndex: 1, term: 1 },
    { firstIndex: 3, term: 2 },
  ],
]);

describe('the log drops an incomplete last write, but refuses to open if earlier data is damaged (bug 25)', () => {
  let whole: Uint8Array;
  let before: Uint8Array;

  beforeAll(async () => {
    using temporary = new TemporaryLog();
    const options = { segmentBytes: 10 * pageBytes };
    const log = await temporary.open({ options });
    for (const list of acknowledged) await append(log, list, vote(2, 5));
    const path = `${temporary.directory}/0000000000000001.log`;
    before = await bytesOf(path);
    await append(log, unfinished);
    whole = await bytesOf(path);
    await log.close();
  });

  test('recovery reads all batches of an undamaged log', async () => {
    const found = await opened(whole);
    expect(found).toMatchObject({ hardState: vote(2, 5), last: { offset: unfinishedAt } });
    expect(found?.terms.last).toEqual({ index: 5, term: 2 });
  });

  test('recovery drops an unfinished write with a flipped bit at any position', async () => {
    const others: number[] = [];
    for (let at = unfinishedAt; at < unfinishedEnd; at += stepBytes) {
      if ((await outcome(flipped(whole, at))) !== 'what was promised') others.push(at);
    }
    expect(others).toEqual([]);
  });

  test('recovery refuses a log with a flipped bit anywhere in durable data', async () => {
    const others: number[] = [];
    for (let at = 0; at < unfinishedAt; at += stepBytes) {
      if ((await outcome(flipped(whole, at))) !== 'refused') others.push(at);
    }
    expect(others).toEqual([]);
  });

  test('recovery drops an unfinished write that ends at any byte', async () => {
    const others: number[] = [];
    // The bytes after the end of the entry are zeros, which a preallocated file contains without a write.
    const lastByte = whole.subarray(0, unfinishedEnd).findLastIndex((byte) => byte !== 0);
    for (let at = unfinishedAt; at <= lastByte; at += stepBytes) {
      const cut = before.slice();
      cut.set(whole.subarray(unfinishedAt, at), unfinishedAt);
      if ((await outcome(cut)) !== 'what was promised') others.push(at);
    }
    expect(others).toEqual([]);
  });

  test('recovery refuses a flipped bit in the last batch after a graceful shutdown', async () => {
    const closed = before.slice();
    using temporary = new TemporaryLog();
    const log = await temporary.open({ options: { segmentBytes: 10 * pageBytes } });
    await append(log, entries(1, 2, 1));
    await log.close();
    closed.set(await bytesOf(`${temporary.directory}/0000000000000001.log`));
    expect(await outcome(flipped(closed, 2 * pageBytes + 200))).toBe('refused');
  });

  test('recovery drops an unfinished write with any subset of its pages', async () => {
    for (let pages = 0; pages < 7; pages++) {
      const torn = before.slice();
      for (let page = 0; page < 3; page++) {
        const at = unfinishedAt + page * pageBytes;
        if ((pages >> page) % 2 === 1) torn.set(whole.subarray(at, at + pageBytes), at);
      }
      expect([pages, await outcome(torn)]).toEqual([pages, 'what was promised']);
    }
  });

  test('recovery drops an unfinished write in a truncated file', async () => {
    for (let at = unfinishedAt; at < unfinishedEnd; at += 97) {
      expect([at, await outcome(whole.subarray(0, at))]).toEqual([at, 'what was promised']);
    }
  });

  test('recovery refuses a log whose durable page is lost, swapped or outdated', async () => {
    for (let page = 0; page < 5; page++) {
      const lost = whole.slice();
      lost.fill(0, page * pageBytes, (page + 1) * pageBytes);
      expect([page, await outcome(lost)]).toEqual([page, 'refused']);
      const misdirected = whole.slice();
      const other = ((page + 1) % 5) * pageBytes;
      misdirected.set(whole.subarray(other, other + pageBytes), page * pageBytes);
      expect([page, await outcome(misdirected)]).toEqual([page, 'refused']);
    }
  });

  test('recovery ignores old batches in a reused file, and batches inside values', async () => {
    // The value of the entry is a copy of a log, aligned to a page.
    const header = decodeSegmentHeader(whole, 'segment', identity);
    const padding = pageBytes - 96 - 13;
    const value = new Uint8Array(padding + unfinishedEnd);
    value.set(whole.subarray(0, unfinishedEnd), padding);
    using temporary = new TemporaryLog();
    const options = { segmentBytes: 40 * pageBytes };
    const log = await temporary.open({ options });
    const path = `${temporary.directory}/0000000000000001.log`;
    await append(log, [{ ...entry(1, 1), data: value }]);
    const written = await bytesOf(path);
    await log.close();
    expect(decodeSegmentHeader(written, 'segment', identity).id).toBe(header.id);
    // The first page of this batch is lost. The copied batches in the other pages must not count as proof that it was durable.
    written.fill(0, 2 * pageBytes, 3 * pageBytes);
    const found = await opened(written);
    expect(found?.terms.last.index).toBe(0);
  });
});

/** Opens an image and classifies the result: refused, exactly the durable entries, or a third outcome. */
async function outcome(image: Uint8Array): Promise<string> {
  try {
    const found = await opened(image);
    const text = JSON.stringify([found?.hardState, found?.terms.last, found?.terms.runs]);
    return text === promised ? 'what was promised' : text;
  } catch (error) {
    // A flipped bit can also change the format number.
    if (error instanceof LogFileError && ['log-damaged', 'log-format'].includes(error.code)) return 'refused';
    throw error;
  }
}

async function bytesOf(path: string): Promise<Uint8Array> {
  const file = await nodeFiles.open(path, 'existing');
  const bytes = new Uint8Array(await nodeFiles.sizeOf(file));
  await nodeFiles.read(file, bytes, 0);
  await nodeFiles.close(file);
  return bytes;
}

function flipped(bytes: Uint8Array, at: number): Uint8Array {
  const changed = bytes.slice();
  changed[at] = (changed[at] ?? 0) ^ (1 << (at % 8));
  return changed;
}

/** Recovers a log from a segment file with these bytes. */
async function opened(image: Uint8Array): Promise<RecoveredLog | null> {
  const header = decodeSegmentHeader(image, 'segment', identity);
  const segment: Segment = { ...header, path: 'segment', file: 0, capacityBytes: image.length };
  const io = {
    ...nodeFiles,
    read: async (_file: number, into: Uint8Array, position: number) => {
      const some = image.subarray(position, position + into.length);
      into.set(some);
      return some.length;
    },
  };
  return recover(io, [segment]);
}
