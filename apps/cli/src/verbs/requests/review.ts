import type { Client, EnvCliError, RequestReview } from '@env-cli/client';

import { confirm, type ConfirmFlags } from '../../arguments/confirm.ts';
import { CliError, exitCodes, refusedError } from '../../errors/cli-error.ts';
import { type Invocation, withClient } from '../../invocation.ts';
import { printAsData } from '../../output/data-output.ts';
import { printData, printMessage } from '../../output/io.ts';
import { formatTime, oneLine } from '../../output/text.ts';
import { formatSpan, formatState, formatTargets } from '../../writing/request-text.ts';
import { printResult } from './result.ts';
import { printChanges } from './review-changes.ts';

/** `env-cli request show NUMBER`. */
export async function show(invocation: Invocation, number: number): Promise<void> {
  const review = await withClient(invocation, (client) => reviewOf(invocation, client, number));
  if (!(await printAsData(invocation, review))) await printReview(invocation, review);
}

/** `env-cli request approve NUMBER`. The approval refers to exactly the request that it has shown. */
export async function approve(invocation: Invocation, number: number, { yes = false }: ConfirmFlags): Promise<void> {
  const { io, output, settings } = invocation;
  await withClient(invocation, async (client) => {
    const review = await reviewOf(invocation, client, number);
    const { state } = review.request;
    // With data on standard output, the user must still see what the question is about.
    if (output === 'table' || !yes)
      await printReview({ ...invocation, output: 'table', io: output === 'table' ? io : { ...io, stdout: io.stderr } }, review);
    if (review.notApprovable !== '')
      throw new CliError(state === 'outdated' ? exitCodes.conflict : exitCodes.refused, oneLine(review.notApprovable));
    if (review.preview === undefined)
      throw refusedError('its changes cannot be shown, so it was not approved. Remove the cause above, or close the request.');
    if (!yes) await confirm(io, `Approve request ${number}?`);
    invocation.attempt = { checkCommand: `env-cli request show ${number}` };
    const approved = await client.requests.approve(number, review.nonce);
    const { runTime, state: stateAfter } = approved.request;
    if (stateAfter !== 'approved' || (runTime !== null && runTime > io.now())) return await printResult(invocation, approved);
    const result = await client.requests.wait(number, { timeoutMs: settings.timeoutMs }).catch((error: unknown) => {
      throw new CliError(
        exitCodes.unavailable,
        `your approval is stored, but its result is unknown: ${(error as EnvCliError).message}. Run 'env-cli request wait ${number}'.`,
      );
    });
    await printResult(invocation, result);
  });
}

function reviewOf({ settings }: Invocation, { requests }: Client, number: number): Promise<RequestReview> {
  return requests.show(number, { view: settings.reveal ? 'full' : 'masked' });
}

async function printReview(invocation: Invocation, review: RequestReview): Promise<void> {
  const { io, settings } = invocation;
  const { request, preview, mirrors, noPreview } = review;
  const { namespace, author, submitTime, reason, temporaryMs, approvals } = request;
  const moves = preview?.moves ?? [];
  const others = request.targets.filter(({ environment }) => !moves.some(({ from, to }) => [from, to].includes(environment)));
  const facts = Object.entries({
    Author: `${author}, ${formatTime(submitTime)}`,
    Namespace: namespace === 'default' ? '' : namespace,
    Change: [...moves.map(({ from, to }) => `${from}: move to ${to}`), formatTargets({ ...request, targets: others })]
      .filter(Boolean)
      .join('; '),
    Reason: reason,
    Temporary: temporaryMs === 0 ? '' : `the values end after ${formatSpan(temporaryMs)}`,
    Freezes: review.freezeDependents ? 'each dependent that cannot be resolved when the request runs' : '',
    Approved: approvals.map(({ principal, time }) => `${principal}, ${formatTime(time)}`).join('; '),
    Mirrors: mirrors.join(', '),
  }).filter(([, text]) => text !== '');
  await printData(
    io,
    `${formatState(request)}\n${facts.map(([name, text]) => `${`${name}:`.padEnd(11)}${oneLine(text)}\n`).join('')}`,
  );
  if (noPreview !== '') await printMessage(io, oneLine(noPreview));
  await printChanges({ ...invocation, settings: { ...settings, namespace } }, review);
}
