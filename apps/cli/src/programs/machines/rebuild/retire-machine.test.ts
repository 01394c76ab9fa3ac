import { expect, test } from '@jest/globals';

import type { FolderMember } from '../../../cluster-folder/cluster-folder.ts';
import type { Job } from '../job.ts';
import { failureOf } from '../machine.ts';
import { retireMachine } from './retire-machine.ts';

test.each([
  [75, 'another job works on b'],
  [255, 'cannot reach b: Connection refused'],
])('the note about a machine that keeps its keys names the problem of the exit code %d, without advice', async (code, reason) => {
  const job = { machine: () => Promise.reject(failureOf(code, 'Connection refused\nmore', 'b', 'root')) } as unknown as Job;
  expect(await retireMachine(job, { id: 2, host: 'b' } as FolderMember, [])).toContain(`member 2 (${reason}).\nErase`);
});
