import type { ChangeRequest, Client, WriteAnswer } from '@env-cli/client';

import { type Invocation, withClient } from '../invocation.ts';
import { printAsData } from '../output/data-output.ts';
import { printData, printMessage } from '../output/io.ts';
import { formatState } from './request-text.ts';
import { printReturnNotes } from './return-notes.ts';

export interface SubmitFlags {
  readonly request?: boolean;
  readonly at?: Date;
  readonly dryRun?: boolean;
}

/** Whether a verb stores its write as a request. */
export function submits({ request, at, dryRun }: SubmitFlags): boolean {
  return (request === true || at !== undefined) && dryRun !== true;
}

/** Prints the result of a verb with one write. */
export async function printSubmission(invocation: Invocation, response: WriteAnswer): Promise<void> {
  if (!(await printAsData(invocation, response))) await printRequests(invocation, response.request ? [response.request] : []);
  await printReturnNotes(invocation, response.returns, false);
}

/** Standard output gets only `request N`, so that a script can pass it on. */
export async function printRequests(invocation: Invocation, requests: readonly ChangeRequest[]): Promise<void> {
  const { io } = invocation;
  if (requests.length === 0)
    await printMessage(
      io,
      'No request was submitted, because it would change nothing now. Earlier requests and schedules do not count.',
    );
  for (const request of requests) {
    await printData(io, `request ${request.number}\n`);
    const next = request.state === 'waiting' ? ` An approver can run 'env-cli request approve ${request.number}'.` : '';
    await printMessage(io, `${formatState(request)}${next}`);
  }
  if (requests.length !== 1) return;
  // The request is stored, so a failure of this read must not fail the command.
  const rival = await withClient(invocation, (client) => rivalOf(client, requests[0]!)).catch(() => null);
  if (rival !== null)
    await printMessage(
      io,
      `${rival}. The one that runs first makes the other one outdated. For a value that returns later, use --at together with --for.`,
    );
}

/** Names another open request for one of the variables. */
async function rivalOf({ requests }: Client, { number, targets }: ChangeRequest): Promise<string | null> {
  for (const { environment, variables } of targets)
    for await (const other of requests.list({ scope: environment })) {
      const shared = other.targets
        .find((each) => each.environment === environment)
        ?.variables.find((name) => variables.includes(name));
      if (shared !== undefined && other.number !== number && other.state !== 'outdated')
        return `Request ${other.number} also changes ${shared} of ${environment}`;
    }
  return null;
}
