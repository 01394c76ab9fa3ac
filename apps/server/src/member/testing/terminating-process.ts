import { writeSync } from 'node:fs';
import type { Worker } from 'node:worker_threads';

import { batchesAfterRead } from '../apply/publisher.ts';
import { type MemberOptions, startMember } from '../start-member.ts';
import { setProposal, testDeadline, waitFor } from './test-members.ts';

/** Runs a single member with the options of the argument, and terminates its apply thread while it has staged batches. Prints the log. */
const options = JSON.parse(process.argv[2]!) as MemberOptions;

function print(line: string): void {
  writeSync(process.stdout.fd, `${line}\n`);
}

const workers: Worker[] = [];
process.on('worker', (worker) => workers.push(worker));
const member = await startMember(options, ({ message }) => print(message));
await waitFor(() => member.view().leaderId);
for (let count = 0; count < 3 * batchesAfterRead; count++)
  await member.propose(setProposal('a', 'V', String(count)), testDeadline(60_000));
// The apply thread starts first.
void workers[0]!.terminate();
await member.stopped.catch((error: Error) => print(error.message));
process.exit(1);
