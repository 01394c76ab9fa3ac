import type { Client, EnvCliError, RequestReview, VariableChange } from '@env-cli/client';

import { confirm, type ConfirmFlags } from '../../arguments/confirm.ts';
import { CliError, exitCodes, refusedError } from '../../errors/cli-error.ts';
import { type Invocation, withClient } from '../../invocation.ts';
import { printAsData } from '../../output/data-output.ts';
import { printData, printMessage } from '../../output/io.ts';
import { formatTime, oneLine } from '../../output/text.ts';
import { wholeVariableLine } from '../environments/change-lines.ts';
import { printPreview } from '../environments/dry-run.ts';
import { formatSpan, formatState, formatTargets } from './request-text.ts';
import { printResult } from './result.ts';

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
  const facts = Object.entries({
    Author: `${author}, ${formatTime(submitTime)}`,
    Namespace: namespace === 'default' ? '' : namespace,
    Change: formatTargets(request),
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
  if (preview === undefined) return;
  await printData(io, '\n');
  await printPreview({ ...invocation, settings: { ...settings, namespace } }, review, (change, style) =>
    wholeVariableLine(temporaryMs === 0 ? change : withoutExpiry(change), style),
  );
  const masked = preview.changes.filter(({ variables }) => variables.some(({ after }) => after?.secret && after.value === null));
  const names = masked.map(({ environment }) => environment).join(', ');
  if (names !== '')
    await printMessage(
      io,
      settings.reveal
        ? `The secrets of ${names} stay masked, because you lack the right reveal.`
        : 'To see the values of secrets, add --reveal.',
    );
}

/** The preview counts the end of a temporary value from now, and not from the execution. */
function withoutExpiry({ name, ...sides }: VariableChange): VariableChange {
  const [before = null, after = null] = [sides.before, sides.after].map(
    (side) => side && (({ expireTime: _end, ...rest }) => rest)(side),
  );
  return { name, before, after };
}
