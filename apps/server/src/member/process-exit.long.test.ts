import { type ChildProcess, fork } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';

import { afterEach, expect, test } from '@jest/globals';

import type { BackupJob } from './backup/backup-copy.ts';
import { setProposal, testDeadline, TestMembers } from './testing/test-members.ts';

const exitCode = 7;
const attemptsMax = 30;

let members: TestMembers;
let child: ChildProcess;

afterEach(async () => {
  await members.kill(child);
  await members.close();
});

/** Resolves with the exit code and the signal of member 1. */
function exitDuringWrites(writersCount: number, writesEach: number): Promise<unknown[]> {
  const program = new URL('testing/exiting-process.ts', import.meta.url);
  child = fork(program, [JSON.stringify(members.options(1)), ...[writersCount, writesEach, exitCode].map(String)]);
  return once(child, 'exit');
}

test.each([
  // situation, concurrent writers, writes of each
  ['has staged batches', 1, 50],
  ['applies large batches', 1_000, 10],
])('a process exits with its code while the apply thread %s', async (_situation, writersCount, writesEach) => {
  members = await TestMembers.create(1);
  expect(await exitDuringWrites(writersCount, writesEach)).toEqual([exitCode, null]);
});

test('a process exits with its code while it receives messages of its peers', async () => {
  members = await TestMembers.create(3);
  const [, other] = await members.startAll();
  await members.stop(1);
  await members.leader();
  const enough = new AbortController();
  const writers = Array.from({ length: 32 }, async () => {
    while (!enough.signal.aborted)
      await other!.propose(setProposal('large', 'V', randomBytes(8_000).toString('hex')), testDeadline(60_000));
  });
  // The fault needs a message that arrives during the exit.
  try {
    for (let attempt = 0; attempt < 6; attempt++) expect(await exitDuringWrites(1, 0)).toEqual([exitCode, null]);
  } finally {
    enough.abort();
    await Promise.all(writers);
  }
}, 300_000);

test('a process exits with its code while a backup opens the state', async () => {
  members = await TestMembers.create(1);
  await members.startAll();
  await members.leader();
  await members.stop(1);
  const { dataDir } = members.options(1);
  const statePath = join(dataDir, readFileSync(join(dataDir, 'CURRENT'), 'utf8').trim());
  const mark = { takenAtMs: 1, memberId: 1, version: '0' };
  // The exit must begin before the native code has returned.
  for (let attempt = 0; attempt < 10; attempt++) {
    const path = join(members.directory, `${attempt}.backup`);
    const job: BackupJob = { statePath, path, mapBytes: null, mark, checked: true, acceptsCompression: true };
    child = fork(new URL('testing/copying-process.ts', import.meta.url), [JSON.stringify(job), String(exitCode)]);
    expect(await once(child, 'exit')).toEqual([exitCode, null]);
  }
}, 300_000);

test('a process ends if its apply thread is terminated during a transaction, as after an exceeded heap limit', async () => {
  members = await TestMembers.create(1);
  const program = new URL('testing/terminating-process.ts', import.meta.url);
  let log = '';
  let signal: unknown = null;
  // A termination between two transactions ends the member without a signal.
  for (let attempt = 0; attempt < attemptsMax && signal === null; attempt++) {
    child = fork(program, [JSON.stringify(members.options(1))], { stdio: ['ignore', 'pipe', 'inherit', 'ipc'] });
    [log, [, signal]] = await Promise.all([text(child.stdout!), once(child, 'exit')]);
  }
  expect([signal, log]).toEqual(['SIGKILL', expect.stringContaining('the thread apply-worker was terminated and does not exit')]);
}, 300_000);
