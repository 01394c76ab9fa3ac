import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { afterEach, beforeEach, expect, test } from '@jest/globals';

import { TestMembers } from './testing/test-members.ts';

const exitCode = 7;

let members: TestMembers;
let child: ChildProcess;

beforeEach(async () => {
  members = await TestMembers.create(1);
});

afterEach(async () => {
  await members.kill(child);
  await members.close();
});

test.each([
  ['has staged batches', 1],
  ['applies large batches', 1_000],
])('a process exits with its code while the apply thread %s', async (_situation, writersCount) => {
  const program = new URL('testing/exiting-process.ts', import.meta.url);
  child = fork(program, [JSON.stringify(members.options(1)), String(writersCount), String(exitCode)]);
  expect(await once(child, 'exit')).toEqual([exitCode, null]);
});
