import { appendFileSync, readdirSync, readFileSync, rmSync, truncateSync, utimesSync, writeFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { join } from 'node:path';

import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import { type AuditRecord, FilesCheck, recordOf } from '@env-cli/audit';
import { until } from '@env-cli/support/testing';

import { useFolder } from '../../../../../test/kit/folder.ts';
import { sha256Of } from './audit-files.ts';
import { AuditLog, type AuditLogOptions } from './audit-log.ts';

const dayMs = 86_400_000;
let folder: string;
let nowMs: number;
let audit: AuditLog;
const messages: string[] = [];

const log = (_fields: unknown, message: string): void => void messages.push(message);

function start(options: Partial<AuditLogOptions> = {}): void {
  audit = new AuditLog({
    folder: join(folder, 'audit'),
    clusterId: 'c1',
    memberId: 1,
    keepMs: 90 * dayMs,
    keepBytes: 2 ** 30,
    required: true,
    log: { info: log, warn: log } as AuditLogOptions['log'],
    nowMs: () => nowMs,
    monotonicMs: () => nowMs,
    every: () => () => undefined,
    ...options,
  });
}

const reveal = (environment: string): void =>
  audit.record({ principal: 'alice', verb: 'reveal', namespace: 'default', environments: [environment], outcome: 'allowed' });

const filePath = (file: number): string => join(folder, 'audit', `${file}.jsonl`);
const files = (): string[] => readdirSync(join(folder, 'audit')).toSorted();
const recordsIn = (file: number): AuditRecord[] =>
  readFileSync(filePath(file), 'utf8')
    .split('\n')
    .map(recordOf)
    .filter((record) => record !== null);

/** The first gap in all files. */
function gap(): unknown {
  const check = new FilesCheck(sha256Of);
  return files()
    .map((name) => check.add(name, readFileSync(join(folder, 'audit', name))))
    .find((each) => each !== null);
}

beforeEach(() => {
  folder = useFolder();
  nowMs = Date.now();
  messages.length = 0;
  start();
});
afterEach(() => audit.stop());

test('a member continues if it cannot delete old files', async () => {
  await audit.stop();
  const timers: (() => void)[] = [];
  start({
    every: (_milliseconds, run) => {
      timers.push(run);
      return () => undefined;
    },
  });
  rmSync(join(folder, 'audit'), { recursive: true });
  for (const run of timers) run();
  expect(messages).toEqual(['old audit files cannot be deleted, and the member tries again within an hour']);
});

test('records of several runs of the member form one chain', async () => {
  for (const name of ['a', 'b', 'c']) {
    reveal(name);
    await audit.stop();
    start();
  }
  expect(recordsIn(1).map(({ sequence, environments }) => [sequence, environments])).toEqual([
    [1, ['a']],
    [2, ['b']],
    [3, ['c']],
  ]);
  expect(gap()).toBeUndefined();
});

test('the records of one pass of the event loop reach the file as one batch, and count as stored only after the sync', async () => {
  reveal('a');
  reveal('b');
  await until(() => files().length === 1 && recordsIn(1).length === 2);
  reveal('c');
  await until(() => recordsIn(1).length === 3);
  expect(readFileSync(filePath(1), 'utf8').match(/(?<="sealed":)\d+/g)).toEqual(['2', '3']);
  expect([gap(), audit.end.sequence]).toEqual([undefined, 0]);
  await audit.write();
  expect([recordsIn(1).length, audit.end.sequence]).toEqual([3, 3]);
});

test('after a crash at any byte of the last batch, the member keeps all earlier batches and continues', async () => {
  reveal('a');
  await audit.write();
  const kept = readFileSync(filePath(1));
  reveal('b');
  await audit.stop();
  const all = readFileSync(filePath(1));
  for (let length = kept.length; length < all.length; length += 7) {
    writeFileSync(filePath(1), all.subarray(0, length));
    start();
    reveal('after');
    await audit.stop();
    expect(recordsIn(1).map(({ environments }) => environments[0])).toEqual(['a', 'after']);
    expect(gap()).toBeUndefined();
  }
  expect(messages).toEqual([]);
});

test('after a crash during the first write, the member starts the file again', async () => {
  reveal('a');
  await audit.stop();
  const { length } = readFileSync(filePath(1));
  for (const bytes of [0, 5, length - 1]) {
    truncateSync(filePath(1), bytes);
    start();
    reveal('b');
    await audit.stop();
    expect([recordsIn(1).length, gap()]).toEqual([1, undefined]);
  }
});

test('a member does not repair a damaged file, but continues in a new one, so that the gap stays visible', async () => {
  for (const name of ['a', 'b']) {
    reveal(name);
    await audit.write();
  }
  await audit.stop();
  writeFileSync(filePath(1), readFileSync(filePath(1), 'utf8').replace('"a"', '"x"'));
  start();
  reveal('c');
  await audit.write();
  expect([files(), recordsIn(2).map(({ sequence }) => sequence)]).toEqual([['1.jsonl', '2.jsonl'], [3]]);
  expect(gap()).toMatchObject({ name: '1.jsonl', line: 2 });
  expect(messages).toEqual(['an audit file is damaged, and the member continues in a new one']);
});

describe('while records cannot be written', () => {
  let isFull: boolean;
  const failing: typeof open = async (path, flags, mode) => {
    const file = await open(path, flags, mode);
    const write = file.write.bind(file);
    file.write = (async (data: Buffer, offset: number, length: number, position: number) => {
      // A full disk accepts a part of the data.
      if (isFull) await write(data, offset, Math.floor(length / 2), position);
      if (isFull) throw new Error('ENOSPC: no space left on device');
      return write(data, offset, length, position);
    }) as typeof file.write;
    return file;
  };
  const refusal = { code: 'audit-unavailable', problem: 'the audit log cannot be written: ENOSPC: no space left on device' };

  test('the member refuses to reveal secrets, keeps the records and writes them later', async () => {
    await audit.stop();
    start({ open: failing });
    isFull = false;
    reveal('a');
    await audit.write();
    isFull = true;
    reveal('b');
    await audit.write();
    reveal('c');
    await audit.write();
    expect(() => audit.require()).toThrow(expect.objectContaining({ refusal }));
    expect(await audit.figures()).toMatchObject({ audit_failed: 1, audit_lost_total: 0 });
    isFull = false;
    await audit.write();
    expect(() => audit.require()).not.toThrow();
    expect(recordsIn(1).map(({ environments }) => environments[0])).toEqual(['a', 'b', 'c']);
    expect(gap()).toBeUndefined();
    expect(messages).toHaveLength(2);
  });

  test('a failure loses no record that was written but not synced', async () => {
    await audit.stop();
    start({ open: failing });
    isFull = false;
    reveal('a');
    await until(() => files().length === 1 && recordsIn(1).length === 1);
    isFull = true;
    reveal('b');
    await until(() => audit.obstacle !== null);
    isFull = false;
    await audit.write();
    expect([recordsIn(1).map(({ environments }) => environments[0]), gap()]).toEqual([['a', 'b'], undefined]);
  });

  test('a member whose audit log is not required reveals secrets and counts lost records', async () => {
    await audit.stop();
    start({ open: failing, required: false, waitingBytesMax: 10_000 });
    isFull = true;
    for (let at = 0; at < 1_000; at++) reveal(`e${at}`);
    await audit.write();
    expect(() => audit.require()).not.toThrow();
    expect(audit.obstacle).toBeNull();
    expect((await audit.figures())['audit_lost_total']).toBeGreaterThan(900);
  });
});

/** Creates files with one batch each, one per day. */
async function writeDays(count: number): Promise<void> {
  for (let day = 0; day < count; day++) {
    reveal(`day ${day}`);
    await audit.write();
    utimesSync(filePath(files().length), nowMs / 1_000, nowMs / 1_000);
    nowMs += dayMs;
  }
}

describe('old records', () => {
  test('each day has its own file, and the member deletes files after audit.keep_time', async () => {
    await writeDays(3);
    expect(files()).toEqual(['1.jsonl', '2.jsonl', '3.jsonl']);
    nowMs += 89 * dayMs;
    reveal('today');
    await audit.write();
    expect(files()).toEqual(['3.jsonl', '4.jsonl']);
    expect([gap(), messages]).toEqual([undefined, []]);
  });

  test('above audit.keep_size, the member deletes the oldest files early and reports it', async () => {
    await writeDays(2);
    appendFileSync(filePath(1), 'x'.repeat(5_000));
    await audit.stop();
    start({ keepBytes: 4_000 });
    expect(files()).toEqual(['2.jsonl']);
    expect(messages).toEqual(['audit records were deleted before audit.keep_time, because they exceed audit.keep_size']);
    expect(await audit.figures()).toMatchObject({ audit_files_deleted_early_total: 1 });
  });
});
