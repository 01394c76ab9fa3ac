import type { ChangeRequest, WriteAnswer } from '@env-cli/client';

import type { Invocation } from '../../invocation.ts';
import { printAsData } from '../../output/data-output.ts';
import { printData, printMessage } from '../../output/io.ts';
import { formatState } from './request-text.ts';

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
}

/** Standard output gets only `request N`, so that a script can pass it on. */
export async function printRequests({ io }: Invocation, requests: readonly ChangeRequest[]): Promise<void> {
  if (requests.length === 0) await printMessage(io, 'No request was submitted, because it would change nothing.');
  for (const request of requests) {
    await printData(io, `request ${request.number}\n`);
    const next = request.state === 'waiting' ? ` An approver can run 'env-cli request approve ${request.number}'.` : '';
    await printMessage(io, `${formatState(request)}${next}`);
  }
}
