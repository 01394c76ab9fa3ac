import type { Condition, Operation, WriteAnswer, WriteOptions } from '@env-cli/client';

import { type Invocation, withClient } from '../invocation.ts';
import { printAsData } from '../output/data-output.ts';
import { printMessage } from '../output/io.ts';
import { printDryRun } from './dry-run.ts';
import { endWrite, type WaitFlags, writeModeOf } from './mirror-wait.ts';
import { sendWrite } from './send-write.ts';
import { printSubmission, submits } from './submission.ts';

export interface WriteFlags extends WaitFlags {
  readonly ifRevision?: number;
  readonly reason?: string;
}

/** Connects, and sends a write of one operation. */
export async function writeOne(
  invocation: Invocation,
  operation: Operation,
  flags: WriteFlags,
  loss?: string,
): Promise<WriteAnswer> {
  const conditions = revisionConditions(operation.environment, flags);
  const write = { operations: [operation], conditions, options: writeOptionsOf(flags), ...(loss !== undefined && { loss }) };
  return (await withClient(invocation, (client) => sendWrite(invocation, client, write, flags))).response;
}

export function writeOptionsOf(flags: WriteFlags): WriteOptions {
  return { ...(flags.reason !== undefined && { reason: flags.reason }), ...writeModeOf(flags) };
}

/** The condition of `--if-revision`. */
export function revisionConditions(environment: string, { ifRevision }: WriteFlags): Condition[] {
  return ifRevision === undefined ? [] : [{ kind: 'at-revision', environment, revision: ifRevision }];
}

/** Prints the response of a write as data, or `sentence` for a user. After `printNotes`, it throws if the write waited in vain. */
export async function confirm(
  invocation: Invocation,
  response: WriteAnswer & { readonly skippedVariables?: number },
  flags: WaitFlags,
  sentence: string,
  printNotes?: () => Promise<void>,
): Promise<void> {
  if (response.preview !== undefined) return await printDryRun(invocation, response, flags);
  if (submits(flags)) return await printSubmission(invocation, response);
  const values = response.skippedVariables === undefined ? 'these values' : 'the other values';
  if (!(await printAsData(invocation, response)))
    await printMessage(
      invocation.io,
      response.changed ? `${sentence}.` : `Nothing was changed, because the environment already has ${values}.`,
    );
  await printNotes?.();
  await endWrite(invocation, response, flags);
}
