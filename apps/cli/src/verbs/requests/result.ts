import type { EnvCliError, RequestAnswer } from '@env-cli/client';

import { CliError, exitCodes, refusedError } from '../../errors/cli-error.ts';
import { type Invocation, withClient } from '../../invocation.ts';
import { printAsData } from '../../output/data-output.ts';
import { printMessage } from '../../output/io.ts';
import { formatState } from '../../writing/request-text.ts';

/** `env-cli request wait NUMBER`. */
export async function wait(invocation: Invocation, number: number, { maxWait }: { readonly maxWait?: number }): Promise<void> {
  await withClient(invocation, async ({ requests }) => {
    const { request } = await requests.show(number);
    if (request.state === 'waiting' || request.state === 'approved') await printMessage(invocation.io, formatState(request));
    const result = await requests.wait(number, { timeoutMs: maxWait ?? Infinity }).catch((error: unknown) => {
      if ((error as EnvCliError).reason !== 'DEADLINE_EXCEEDED') throw error;
      throw new CliError(
        exitCodes.unavailable,
        `request ${number} had no result within --max-wait. It stays open, and can still run.`,
      );
    });
    await printResult(invocation, result);
  });
}

/** `env-cli request close NUMBER`. */
export async function close(
  invocation: Invocation,
  number: number,
  { reason = '' }: { readonly reason?: string },
): Promise<void> {
  invocation.attempt = { checkCommand: `env-cli request show ${number}` };
  const response = await withClient(invocation, ({ requests }) => requests.close(number, { reason })).catch((error: unknown) => {
    if ((error as EnvCliError).reason !== 'ACCESS_DENIED') throw error;
    throw refusedError(
      `only its author, an approver or an administrator can close request ${number}. A maintainer can also close a schedule.`,
    );
  });
  if (!(await printAsData(invocation, response))) await printMessage(invocation.io, formatState(response.request));
}

/** Throws if the request can no longer run. */
export async function printResult(invocation: Invocation, { header, request }: RequestAnswer): Promise<void> {
  const isData = await printAsData(invocation, { header, request });
  if (!['waiting', 'approved', 'applied'].includes(request.state))
    throw new CliError(
      request.state === 'outdated' ? exitCodes.conflict : exitCodes.refused,
      `r${formatState(request).slice(1)}`,
    );
  if (!isData) await printMessage(invocation.io, formatState(request));
}
