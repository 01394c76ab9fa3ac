import { cpSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';

import {
  append,
  entries,
  entry,
  identity,
  index,
  read,
  readAll,
  reset,
  segmentBytes,
  shown,
  TemporaryLog,
  term,
  vote,
} from './testing/temporary-log.ts';
import { nodeFiles } from './file-io.ts';
import { LogFile } from './log-file.ts';

const ignore = () => undefined;

/** The segment files, oldest first. */
function segmentNames(temporary: TemporaryLog): string[] {
  const names = readdirSync(temporary.directory).filter((name) => name.endsWith('.log'));
  return names.toSorted();
}

describe('a reopened log contains all acknowledged writes', () => {
  test('a new log is empty', async () => {
    using temporary = new TemporaryLog();
    const log = await temporary.open();
    expect(log.contents).toEqual({
      hardState: vote(0, null),
      previous: { index: 0, term: 0 },
      lastIndex: 0,
      termRuns: [],
      configurations: [],
    });
    await log.close();
    const again = await temporary.open({ createIfEmpty: false });
    expect(again.contents).toEqual(log.contents);
    await again.close();
  });

  test('a reopened log contains entries of every kind, term and vote', async () => {
    using temporary = new TemporaryLog();
    const log = await temporary.open();
    const written = [entry(1, 1, '', 'noop'), entry(2, 1, 'a command'), entry(3, 2, 'members', 'configuration')];
    await append(log, written, vote(2, 3));
    await append(log, [], vote(3, null));
    await log.close();

    const again = await temporary.open({ createIfEmpty: false });
    expect(again.contents).toEqual({
      hardState: vote(3, null),
      previous: { index: 0, term: 0 },
      lastIndex: 3,
      termRuns: [
        { firstIndex: 1, term: 1 },
        { firstIndex: 3, term: 2 },
      ],
      configurations: [3],
    });
    expect(await readAll(again, 1)).toEqual(shown(written));
    await again.close();
  });

  test('a reopened log contains the largest possible numbers', async () => {
    using temporary = new TemporaryLog();
    const most = Number.MAX_SAFE_INTEGER;
    const log = await temporary.open();
    await reset(log, most - 1, most - 1);
    await append(log, [entry(most, most)], vote(most, 2 ** 32 - 1));
    await log.close();
    const again = await temporary.open();
    expect(again.contents).toMatchObject({
      hardState: vote(most, 2 ** 32 - 1),
      previous: { index: most - 1, term: most - 1 },
      lastIndex: most,
    });
    await again.close();
  });

  test('a reopened log contains entries in many segments of equal length', async () => {
    using temporary = new TemporaryLog();
    const log = await temporary.open();
    const written = entries(1, 30, 1, 3000);
    for (const one of written) await append(log, [one]);
    await log.close();
    const files = readdirSync(temporary.directory).toSorted();
    expect(files.length).toBeGreaterThan(10);
    // Closing the log cancels the preallocation of the next segment, so this file can have any length.
    const used = files.slice(0, -1);
    expect(new Set(used.map((file) => statSync(join(temporary.directory, file)).size))).toEqual(new Set([segmentBytes]));

    const again = await temporary.open();
    expect(again.contents.lastIndex).toBe(30);
    expect(await readAll(again, 1)).toEqual(shown(written));
    await again.close();
  });

  test('a reopened log contains a write larger than a segment', async () => {
    using temporary = new TemporaryLog();
    const log = await temporary.open();
    const large = entry(2, 1, 'x'.repeat(5 * segmentBytes));
    await append(log, [entry(1, 1)]);
    await append(log, [large, entry(3, 1)]);
    await append(log, [entry(4, 1)]);
    await log.close();
    const again = await temporary.open();
    expect(await readAll(again, 1)).toEqual(shown([entry(1, 1), large, entry(3, 1), entry(4, 1)]));
    await again.close();
  });
});

describe('a write replaces entries with the same or a higher index (raft.pdf §5.3)', () => {
  const cases = [
    // why                                      writes                                                                                   expected
    ['the last entries', [entries(1, 4, 1), entries(3, 3, 2)], [...entries(1, 2, 1), ...entries(3, 3, 2)]],
    ['all entries', [entries(1, 4, 1), entries(1, 2, 3)], entries(1, 2, 3)],
    [
      'the same entries twice',
      [entries(1, 6, 1), entries(4, 6, 2), entries(2, 3, 3)],
      [...entries(1, 1, 1), ...entries(2, 3, 3)],
    ],
    [
      'the same number of entries as before',
      [entries(1, 2, 1), entries(2, 2, 2), entries(3, 3, 2)],
      [...entries(1, 1, 1), ...entries(2, 3, 2)],
    ],
    [
      'the last entry, with more entries than before',
      [entries(1, 3, 1), entries(3, 8, 2)],
      [...entries(1, 2, 1), ...entries(3, 8, 2)],
    ],
  ] as const;
  for (const [syncs, together] of [
    ['each with its own sync', false],
    ['all with one sync', true],
  ] as const) {
    test.each(cases)(`a write replaces %s, ${syncs}`, async (_why, writes, held) => {
      using temporary = new TemporaryLog();
      const log = await temporary.open();
      const stored = [];
      for (const list of writes) {
        const one = append(log, list);
        stored.push(one);
        if (!together) await one;
      }
      await Promise.all(stored);
      expect(await readAll(log, 1)).toEqual(shown(held));
      await log.close();
      const again = await temporary.open();
      expect(again.contents.lastIndex).toBe(held.length);
      expect(await readAll(again, 1)).toEqual(shown(held));
      await again.close();
    });
  }
});

describe('waiting writes share one sync and are acknowledged in order', () => {
  test('writes requested during a sync are joined into the next one', async () => {
    using temporary = new TemporaryLog();
    const gates: (() => void)[] = [];
    let began: () => void = ignore;
    const held = { ...nodeFiles };
    let hold = false;
    let syncs = 0;
    // Counts batches and not the segment that is preallocated at the same time.
    let batches = -1;
    held.writeNow = (file, bytes, position) => {
      batches = file;
      nodeFiles.writeNow(file, bytes, position);
    };
    held.datasync = async (file) => {
      if (hold && file === batches) {
        syncs++;
        await new Promise<void>((resolve) => {
          gates.push(resolve);
          began();
        });
      }
      return nodeFiles.datasync(file);
    };
    const nextSync = () => {
      const { promise, resolve } = Promise.withResolvers<void>();
      began = resolve;
      return promise;
    };
    const log = await temporary.open({ io: held });
    await append(log, [entry(1, 1)]);
    hold = true;
    const completed: number[] = [];
    const waiting = nextSync();
    log.append({ hardState: null, entries: [entry(2, 1)] }, () => completed.push(2));
    expect(completed).toEqual([]);
    await waiting;
    for (let i = 3; i <= 9; i++)
      log.append({ hardState: i === 5 ? vote(1, 4) : null, entries: [entry(i, 1)] }, () => completed.push(i));
    expect(completed).toEqual([]);
    const second = nextSync();
    gates.shift()!();
    await second;
    expect(completed).toEqual([2]);
    hold = false;
    gates.shift()!();
    await append(log, [entry(10, 1)]);
    expect(completed).toEqual([2, 3, 4, 5, 6, 7, 8, 9]);
    expect(syncs).toBe(2);
    await log.close();
  });

  test('writes are joined up to the maximum batch size', async () => {
    using temporary = new TemporaryLog();
    const syncs: number[] = [];
    const log = await temporary.open({ options: { batchBytesMax: 8000, onSync: (_ms, bytes) => syncs.push(bytes) } });
    await Promise.all(entries(1, 10, 1, 3000).map((one) => append(log, [one])));
    // Two entries fit into one batch. With its header, the batch takes two pages.
    expect(syncs).toEqual([8192, 8192, 8192, 8192, 8192]);
    await log.close();
  });
});

describe('a read returns a range of limited size', () => {
  test.each([
    // from  to  bytes  last
    [1, 100, 2 ** 20, 12],
    [4, 9, 2 ** 20, 8],
    [4, 9, 2000, 5],
    [4, 9, 1, 4],
    [12, 13, 1, 12],
  ])('a read from %i to %i with %i bytes ends at %i', async (from, to, maxBytes, last) => {
    using temporary = new TemporaryLog();
    const log = await temporary.open();
    // With all entries in one batch, and with several batches.
    await append(log, entries(1, 6, 1, 1000));
    for (const one of entries(7, 12, 1, 1000)) await append(log, [one]);
    const found = [];
    // A read also ends at the end of a segment. The next read continues there.
    let left = maxBytes;
    for (let next = from; ;) {
      const some = await read(log, next, to, left);
      found.push(...some);
      next += some.length;
      left -= some.length * 1000;
      if (some.length === 0 || left <= 0) break;
    }
    expect(found.map((one) => one.index)).toEqual(Array.from({ length: last - from + 1 }, (_, i) => from + i));
    await log.close();
  });

  test.each([
    ['before the first', 10, 20],
    ['after the last', 14, 20],
    ['an empty range', 12, 12],
  ])('a read returns no entries outside of the log: %s', async (_why, from, to) => {
    using temporary = new TemporaryLog();
    const log = await temporary.open();
    await reset(log, 10, 3);
    await append(log, entries(11, 13, 3));
    expect(await read(log, from, to)).toEqual([]);
    await log.close();
  });

  test('a read sees all writes requested before it', async () => {
    using temporary = new TemporaryLog();
    const log = await temporary.open();
    const stored = append(log, entries(1, 3, 1));
    expect(shown(await read(log, 1, 4))).toEqual(shown(entries(1, 3, 1)));
    await stored;
    await log.close();
  });

  test('a read of data that was corrupted after the start stops the member', async () => {
    using temporary = new TemporaryLog();
    const log = await temporary.open();
    await append(log, entries(1, 3, 1));
    const path = join(temporary.directory, '0000000000000001.log');
    const handle = await nodeFiles.open(path, 'existing');
    await nodeFiles.write(handle, Uint8Array.of(0xff), 2 * 4096 + 100);
    await nodeFiles.close(handle);
    const failed = new Promise<void>((resolve) => {
      temporary.failures.push = (failure) => {
        expect(failure).toMatchObject({ code: 'log-damaged', path });
        resolve();
        return 1;
      };
    });
    log.read(index(1), index(4), 1000, () => {
      throw new Error('rotten entries were answered');
    });
    await failed;
    await log.close();
  });
});

describe('the log releases entries in whole segments', () => {
  test('the oldest segments are released first, and the log begins after them', async () => {
    using temporary = new TemporaryLog();
    const log = await temporary.open();
    for (const one of entries(1, 30, 1, 3000)) await append(log, [one], vote(1, 2));
    log.release(index(19));
    // A segment holds three batches of one page, and the first batch of the log has no entry. The seventh segment therefore holds
    // entries 18 to 20.
    expect(await read(log, 17, 31)).toEqual([]);
    expect((await read(log, 18, 31)).length).toBeGreaterThan(0);
    await log.close();
    expect(segmentNames(temporary)[0]).toBe('0000000000000007.log');

    const again = await temporary.open();
    expect(again.contents).toMatchObject({ previous: { index: 17, term: 1 }, lastIndex: 30, hardState: vote(1, 2) });
    expect(again.contents.termRuns).toEqual([{ firstIndex: 18, term: 1 }]);
    expect(await readAll(again, 18)).toEqual(shown(entries(18, 30, 1, 3000)));
    await again.close();
  });

  test('the current segment is never released', async () => {
    using temporary = new TemporaryLog();
    const log = await temporary.open();
    await append(log, entries(1, 2, 1));
    log.release(index(2));
    await append(log, entries(3, 3, 1));
    expect(await readAll(log, 1)).toEqual(shown([...entries(1, 2, 1), ...entries(3, 3, 1)]));
    await log.close();
  });

  test('a released segment file is reused, and its old batches are ignored', async () => {
    using temporary = new TemporaryLog();
    const made: string[] = [];
    const io = { ...nodeFiles };
    io.open = (path, how) => {
      if (how === 'create') made.push(path);
      return nodeFiles.open(path, how);
    };
    const log = await temporary.open({ io });
    for (const one of entries(1, 90, 1, 3000)) {
      await append(log, [one]);
      if (one.index > 3) log.release(index(one.index - 3));
      await read(log, one.index, one.index + 1);
    }
    await log.close();
    // The log has filled thirty segments, but reuses their files.
    expect(made.length).toBeLessThan(15);
    const again = await temporary.open();
    expect(again.contents.lastIndex).toBe(90);
    const first = again.contents.previous.index + 1;
    expect(await readAll(again, first)).toEqual(shown(entries(first, 90, 1, 3000)));
    await again.close();
  });

  test('a segment with replaced entries can be released, and the term before the first entry is known', async () => {
    using temporary = new TemporaryLog();
    const log = await temporary.open();
    for (const one of entries(1, 9, 1, 3000)) await append(log, [one]);
    await append(log, entries(5, 5, 2, 3000));
    for (const one of entries(6, 12, 2, 3000)) await append(log, [one]);
    // The fourth segment holds entry 9 of term 1, then 5 and 6 of term 2. Of the earlier segments, only entries 1 to 4 are valid.
    log.release(index(5));
    await read(log, 12, 13);
    await log.close();
    const again = await temporary.open();
    const { previous } = again.contents;
    expect(previous).toEqual({ index: 4, term: 1 });
    expect(await readAll(again, 5)).toEqual(shown([...entries(5, 5, 2, 3000), ...entries(6, 12, 2, 3000)]));
    await again.close();
  });
});

describe('a reset after a snapshot deletes all entries', () => {
  test('a reset deletes entries and segments, and keeps term and vote', async () => {
    using temporary = new TemporaryLog();
    const log = await temporary.open();
    for (const one of entries(1, 12, 1, 3000)) await append(log, [one], vote(4, 2));
    const completed: string[] = [];
    log.append({ hardState: null, entries: entries(13, 13, 1) }, () => completed.push('before'));
    log.reset(index(500), term(3), () => completed.push('reset'));
    log.append({ hardState: null, entries: entries(501, 502, 4) }, () => completed.push('behind'));
    await append(log, entries(503, 503, 4));
    expect(completed).toEqual(['before', 'reset', 'behind']);
    expect(await read(log, 12, 14)).toEqual([]);
    await log.close();
    const again = await temporary.open();
    expect(again.contents).toEqual({
      hardState: vote(4, 2),
      previous: { index: 500, term: 3 },
      lastIndex: 503,
      termRuns: [{ firstIndex: 501, term: 4 }],
      configurations: [],
    });
    expect(await readAll(again, 501)).toEqual(shown(entries(501, 503, 4)));
    expect(segmentNames(temporary)).toHaveLength(2);
    await again.close();
  });
});

describe('the log of another member is refused, with the next step for the operator', () => {
  const other = new Uint8Array(16).fill(9);
  test.each([
    ['another cluster', { clusterId: other }, /belongs to cluster 0101/],
    ['another member', { memberId: 8 }, /belongs to member 7, but this is member 8/],
    ['another disk', { diskId: other }, /belongs to disk 0202/],
  ])('the log of %s is refused', async (_why, difference, message) => {
    using temporary = new TemporaryLog();
    await (await temporary.open()).close();
    const opening = temporary.open({ identity: { ...identity, ...difference } });
    await expect(opening).rejects.toMatchObject({ code: 'log-foreign', message: expect.stringMatching(message) });
    await expect(temporary.open({ identity: { ...identity, ...difference } })).rejects.toThrow(
      /Start the member with its own data directory/,
    );
  });

  test('a missing log is refused if the member had one before', async () => {
    using temporary = new TemporaryLog();
    const opening = temporary.open({ createIfEmpty: false });
    await expect(opening).rejects.toMatchObject({ code: 'log-missing', path: temporary.directory });
  });

  test('a log with a missing segment is refused', async () => {
    using temporary = new TemporaryLog();
    const log = await temporary.open();
    for (const one of entries(1, 12, 1, 3000)) await append(log, [one]);
    await log.close();
    await nodeFiles.remove(join(temporary.directory, '0000000000000002.log'));
    const opening = temporary.open();
    await expect(opening).rejects.toMatchObject({ code: 'log-damaged' });
  });
});

test('a mixture of files from two copies of a log is refused', async () => {
  using one = new TemporaryLog();
  using other = new TemporaryLog();
  await (await one.open()).close();
  cpSync(one.directory, other.directory, { recursive: true });
  for (const [temporary, ofTerm] of [
    [one, 1],
    [other, 2],
  ] as const) {
    const log = await temporary.open();
    for (const write of entries(1, 6, ofTerm, 3000)) await append(log, [write]);
    await log.close();
  }
  cpSync(join(other.directory, '0000000000000002.log'), join(one.directory, '0000000000000002.log'));
  await expect(one.open()).rejects.toMatchObject({ code: 'log-damaged' });
});

test('a closed log cannot be used', async () => {
  using temporary = new TemporaryLog();
  const log: LogFile = await temporary.open();
  await log.close();
  expect(() => log.append({ hardState: null, entries: [] }, () => undefined)).toThrow('a closed log is not used');
});
