import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';

import { create } from '@bufbuild/protobuf';
import { timestampFromMs } from '@bufbuild/protobuf/wkt';
import { DirectoryStore } from '@env-cli/provider-registry';
import { testProviderSettings } from '@env-cli/provider-registry/testing';
import { AccessAuditRequestSchema } from '@env-cli/wire';
import { beforeEach, expect, test } from '@jest/globals';

import { useFolder } from '../../../../../test/kit/folder.ts';
import { RecordFilter } from '../../calls/audit/record-filter.ts';
import { AuditLog, type AuditLogOptions } from '../../features/audit/audit-log.ts';
import { AuditCopies, type AuditCopiesOptions } from '../../features/cluster/backup/audit-copies.ts';
import { type AuditImport, importEarlierAudit } from './earlier-audit.ts';

const dayMs = 86_400_000;
const clusterId = '3f9a01bc'.repeat(4);
const { signal } = new AbortController();
let root: string;
let place: string;
let nowMs: number;
let warnings: string[];

beforeEach(() => {
  root = useFolder();
  mkdirSync((place = join(root, 'place')));
  nowMs = Date.now();
  warnings = [];
});

const warn = ((_fields: unknown, message: string) => void warnings.push(message)) as AuditLogOptions['log']['warn'];
const copyNames = (): string[] => readdirSync(place).toSorted();
const earlierNames = (dataDir: string): string[] => readdirSync(join(root, dataDir, 'audit', 'earlier'));

/** Runs `work` between the start and the stop of the audit log in a data directory. */
async function withLog<T>(
  dataDir: string,
  work: (audit: AuditLog) => Promise<T>,
  options: Partial<AuditLogOptions> = {},
): Promise<T> {
  const audit = new AuditLog({
    folder: join(root, dataDir, 'audit'),
    clusterId,
    memberId: 1,
    keepMs: 90 * dayMs,
    keepBytes: 2 ** 30,
    required: true,
    log: { info: warn, warn },
    nowMs: () => nowMs,
    monotonicMs: () => nowMs,
    every: () => () => undefined,
    ...options,
  });
  return work(audit).finally(() => audit.stop());
}

async function reveal(audit: AuditLog, environment: string, afterMs = 1): Promise<void> {
  nowMs += afterMs;
  audit.record({ principal: 'bob', verb: 'reveal', namespace: 'default', environments: [environment], outcome: 'allowed' });
  await audit.flush();
}

function copierOf(audit: AuditLog, options: Partial<AuditCopiesOptions> = {}, store = new DirectoryStore(place)): AuditCopies {
  const destination = {
    store,
    folder: place,
    temporaryPrefix: '',
    copy: {},
    isListCharged: false,
    obstacle: () => Promise.resolve(null),
  };
  return new AuditCopies({ audit, clusterId, destination, keepBytes: 2 ** 30, isHeld: () => false, log: { warn }, ...options });
}

/** One run of a member, which records a reveal and copies its files. */
function revealAndCopy(dataDir: string, environment: string, options: Partial<AuditCopiesOptions> = {}): Promise<unknown> {
  return withLog(dataDir, async (audit) => {
    await reveal(audit, environment);
    return copierOf(audit, options).round(signal);
  });
}

function importInto(dataDir: string, options: Partial<AuditImport> = {}) {
  const backup = join(place, 'any.backup');
  return importEarlierAudit({ dataDir: join(root, dataDir), clusterId, backup, settings: testProviderSettings, ...options });
}

function earlierReveals(dataDir: string, { sinceMs = 0, untilMs = nowMs + 1 } = {}): Promise<string[]> {
  const request = create(AccessAuditRequestSchema, { since: timestampFromMs(sinceMs), until: timestampFromMs(untilMs) });
  return withLog(dataDir, async (audit) => {
    const names: string[] = [];
    for await (const records of audit.earlierRecords(new RecordFilter(request)))
      names.push(...records.flatMap(({ environments }) => environments));
    return names;
  });
}

/** The data directories `new` and `old` share the record `a`, and continue with records of the same length. */
async function diverge(): Promise<void> {
  await revealAndCopy('new', 'a');
  cpSync(join(root, 'new'), join(root, 'old'), { recursive: true });
  await revealAndCopy('new', 'b');
  await revealAndCopy('old', 'c');
}

test('an old copy of the data directory keeps the copies of the newer one, and a restore has each record of both once', async () => {
  await diverge();
  await revealAndCopy('old', 'd');
  expect(copyNames()).toHaveLength(2);
  expect(await importInto('second')).toEqual({ fileCount: 1, problems: [] });
  await revealAndCopy('second', 'e');
  await importInto('third');
  await importInto('third');
  expect(await earlierReveals('third')).toEqual(['a', 'b', 'c', 'd', 'e']);
});

test('an import into a data directory with a chain adds only the records that the chain lacks', async () => {
  await diverge();
  await importInto('old');
  expect(await earlierReveals('old')).toEqual(['b']);
});

test('an import takes the chain and the earlier files of another data directory, also if the backup place fails', async () => {
  await revealAndCopy('first', 'a');
  await importInto('second');
  await withLog('second', (audit) => reveal(audit, 'b'));
  rmSync(place, { recursive: true });
  const imported = await importInto('third', { oldDataDir: join(root, 'second') });
  expect(imported).toEqual({ fileCount: 2, problems: [expect.stringContaining('beside the backup was not imported')] });
  expect(await earlierReveals('third')).toEqual(['a', 'b']);
});

test('an import leaves out the audit files of another cluster', async () => {
  await withLog('other', (audit) => reveal(audit, 'a'), { clusterId: 'c1' });
  const imported = await importInto('new', { oldDataDir: join(root, 'other') });
  expect(imported).toEqual({ fileCount: 0, problems: [expect.stringContaining('another cluster')] });
});

test.each([
  ['is cut', (packed: Buffer) => packed.subarray(0, -10), 'it is damaged'],
  ['is longer than its name says', () => gzipSync(Buffer.alloc(2 ** 20)), 'it is damaged'],
  ['has other content', () => gzipSync('other\n'), 'differs from the hash'],
])('if the longest copy of an audit file %s, an import names it and takes a shorter one', async (_case, damage, problem) => {
  await revealAndCopy('first', 'a');
  const [shorter] = copyNames();
  await revealAndCopy('first', 'b', { isHeld: () => true });
  const path = join(
    place,
    copyNames().find((name) => name !== shorter)!,
  );
  writeFileSync(path, damage(readFileSync(path)));
  expect(await importInto('second')).toEqual({ fileCount: 1, problems: [expect.stringContaining(problem)] });
  expect(await earlierReveals('second')).toEqual(['a']);
});

test('a member deletes no copy of an audit file while it is held, and its superseded ones afterwards', async () => {
  await withLog('first', async (audit) => {
    let isHeld = true;
    const copier = copierOf(audit, { isHeld: () => isHeld });
    for (const environment of ['a', 'b', 'c']) await reveal(audit, environment).then(() => copier.round(signal));
    expect(copyNames()).toHaveLength(3);
    isHeld = false;
    await copier.round(signal);
    expect(copyNames()).toHaveLength(1);
  });
});

test('a place that refuses deletions still gets new copies of audit files, and causes one warning', async () => {
  const store = Object.assign(new DirectoryStore(place), { remove: () => Promise.reject(new Error('locked')) });
  await withLog('first', async (audit) => {
    const copier = copierOf(audit, {}, store);
    for (const environment of ['a', 'b', 'c']) await reveal(audit, environment).then(() => copier.round(signal));
  });
  expect([copyNames().length, warnings]).toEqual([3, ['old copies of audit files remain']]);
});

test('a round copies the newest eight audit files, and a search of earlier files finds the records of each time', async () => {
  const times: number[] = [];
  await withLog('first', async (audit) => {
    for (let day = 1; day <= 10; day++) {
      await reveal(audit, `first-${day}`, 1_000);
      await reveal(audit, `last-${day}`, dayMs - 1);
      times.push(nowMs);
    }
    const copier = copierOf(audit);
    expect(await copier.round(signal)).toBe('unfinished');
    expect(copyNames().map((name) => Number(name.split('-')[3]))).toEqual([3, 4, 5, 6, 7, 8, 9, 10]);
    expect(await copier.round(signal)).toBe('finished');
  });
  await importInto('second');
  expect(await earlierReveals('second', { sinceMs: times[0]!, untilMs: times[1]! })).toEqual(['last-1', 'first-2']);
});

test('earlier audit files and their copies are deleted after the keep time', async () => {
  await revealAndCopy('first', 'a');
  await importInto('second');
  await withLog('second', async (audit) => {
    const copier = copierOf(audit);
    await reveal(audit, 'b', 89 * dayMs);
    await copier.round(signal);
    expect([earlierNames('second').length, copyNames().length]).toEqual([1, 2]);
    const [oldest] = copyNames();
    await reveal(audit, 'c', 3 * dayMs);
    await copier.round(signal);
    expect(earlierNames('second')).toEqual([]);
    expect(copyNames()).not.toContain(oldest);
  });
});

test('above the keep size, the oldest earlier audit files and their copies are deleted first', async () => {
  for (const dataDir of ['a', 'b', 'c']) await revealAndCopy(dataDir, dataDir);
  const [, ...newer] = copyNames();
  const keepBytes = 2 * Number(newer[0]!.split('-')[4]);
  await importInto('second');
  const work = (audit: AuditLog) =>
    copierOf(audit, { keepBytes })
      .round(signal)
      .then(() => audit.deletedEarly);
  expect(await withLog('second', work, { keepBytes })).toBe(1);
  expect(copyNames()).toEqual(newer);
  expect(await earlierReveals('second')).toEqual(['b', 'c']);
});

test('a clock that is far ahead at the start after a restore deletes no earlier audit file and no copy', async () => {
  await revealAndCopy('first', 'a');
  await importInto('second');
  nowMs += 365 * dayMs;
  await withLog('second', (audit) => copierOf(audit).round(signal));
  expect([earlierNames('second').length, copyNames().length]).toEqual([1, 1]);
});
