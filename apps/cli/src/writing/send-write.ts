import type { Client, Condition, EnvCliError, Environment, Operation, Warning, WriteAnswer, WriteOptions } from '@env-cli/client';
import { rotatedAfter } from '@env-cli/editing';

import { confirmChange, type ConfirmFlags, hasUser } from '../arguments/confirm.ts';
import { WithoutEffectError } from '../errors/cli-error.ts';
import type { Invocation } from '../invocation.ts';
import { printMessage } from '../output/io.ts';
import { notesOfFailedCheck, printWarnings } from '../output/warnings.ts';
import { formatMarked } from './marked-secrets.ts';
import { formatKeptRotated, type RotatedFlags } from './rotated-values.ts';
import { omitWarnedReturns } from './return-notes.ts';
import { assertNoLosses, type EmptyFlags } from './empty-values.ts';
import { previewWarnings, printPreviewWarnings } from './write-warnings.ts';

export interface VerbWrite {
  readonly operations: readonly Operation[];
  readonly conditions?: readonly Condition[];
  readonly options: WriteOptions;
  /** The state to which the conditions bind the write. A placeholder replaces one of its secrets only with `--allow-empty`. */
  readonly guarded?: Environment | null;
  /** Leaves out the changes of rotated variables. */
  readonly keepsRotated?: boolean;
  /** Completes "This deletes". With it, a terminal always gets a question. */
  readonly loss?: string;
}

export interface SentWrite {
  readonly response: WriteAnswer;
  /** Null after a failed preview. */
  readonly warnings: readonly Warning[] | null;
  /** The variables that `keepsRotated` has left out. */
  readonly rotated: readonly string[];
}

interface SendFlags extends ConfirmFlags, EmptyFlags, RotatedFlags {
  /** Other writes run at the same time, so a terminal gets no question. */
  readonly isBulk?: boolean;
}

/** Sends the write of a verb, or its dry run. First it prints the warnings of the member, and gets the confirmation that they need. */
export async function sendWrite(invocation: Invocation, client: Client, write: VerbWrite, flags: SendFlags): Promise<SentWrite> {
  const { operations, conditions = [], options, guarded, loss } = write;
  const send = (mode: WriteOptions): Promise<WriteAnswer> => client.environments.write({ operations, conditions }, mode);
  if (guarded && flags.allowEmpty !== true) await assertNoLosses(client, guarded, operations);
  const tried = !options.dryRun
    ? null
    : await send(options).catch(async (error: EnvCliError) => {
        // The changes of a restore need the right `reveal`, but its warnings do not.
        if (error.details?.metadata['verb'] === 'reveal' && operations[0]?.kind === 'restore')
          await printPreviewWarnings(invocation, (await previewWarnings(invocation, write, send)).preview, operations, flags);
        throw error;
      });
  const { preview, failure }: Awaited<ReturnType<typeof previewWarnings>> =
    tried ?? (await previewWarnings(invocation, write, send));
  // The write needs the same rights, and the member would record a second denial.
  if (failure?.reason === 'ACCESS_DENIED') throw failure;

  const isUnchecked = failure?.code === 'DEADLINE_EXCEEDED' || failure?.code === 'RESOURCE_EXHAUSTED';
  const rotated =
    preview?.warnings?.flatMap(({ code, variables }) => (code === 'ROTATED_VARIABLE' ? variables : [])) ??
    (write.keepsRotated && isUnchecked ? await rotatedByHistory(client, operations).catch(() => []) : []);
  if (write.keepsRotated && rotated.length > 0) {
    const command = preview?.warnings?.find(({ code }) => code === 'ROTATED_VARIABLE')?.command;
    const state = command ? ` To see its state, run '${command}'.` : '';
    await printMessage(invocation.io, formatKeptRotated(operations[0]!.environment, rotated) + state);
    const rest = { ...write, operations: operations.map((each) => keeping(rotated, each)), keepsRotated: false };
    return { ...(await sendWrite(invocation, client, rest, flags)), rotated };
  }

  const warnings = await printPreviewWarnings(invocation, preview, operations, flags);
  await confirmWrite(invocation, flags, warnings ?? [], loss);

  // The option `returns` costs further calls.
  const { returns: _returns, ...plain } = options;
  const response =
    tried ??
    (await send(warnings === null || preview?.hasTemporaryValues ? options : plain).catch((error: EnvCliError) => {
      // The refusal of the write would propose a request that is refused too.
      throw failure?.reason === 'PROTECTION_INCOMPLETE' && !error.outcomeUnknown ? failure : error;
    }));
  for (const line of formatMarked(invocation, response.marked)) await printMessage(invocation.io, line);
  if (failure) await printWarnings(invocation.io, notesOfFailedCheck('what else this write causes', failure));
  if (warnings !== null) omitWarnedReturns(response.returns, warnings);
  return { response, warnings, rotated: [] };
}

/** A terminal gets a question. Elsewhere, the write needs `--yes`, unless the command has named each effect. */
async function confirmWrite(
  invocation: Invocation,
  flags: SendFlags,
  warnings: readonly Warning[],
  loss: string | undefined,
): Promise<void> {
  if (flags.yes === true || flags.dryRun === true) return;
  const doubts = warnings.filter(({ needsConfirmation }) => needsConfirmation);
  const isNamed = ({ code }: Warning): boolean =>
    code === 'SECRET_BECOMES_PLAIN' || (code === 'ROTATED_VARIABLE' && flags.includeRotated === true);
  if (flags.isBulk === true || !hasUser(invocation.io)) {
    if (!doubts.every(isNamed))
      throw new WithoutEffectError('a warning above needs a confirmation', 'written', 'If you intend its effect, add --yes.');
  } else if (loss !== undefined) await confirmChange(invocation, flags, `This deletes ${loss}.`);
  else if (doubts.length > 0) await confirmChange(invocation, flags);
}

/** For a member that is busy: the variables of the write that a rotator has written in the newest page of the history. */
async function rotatedByHistory({ environments }: Client, operations: readonly Operation[]): Promise<string[]> {
  const page = await environments.history(operations[0]!.environment).pages().next();
  const isWritten = (name: string): boolean =>
    operations.some(
      (each) =>
        each.kind === 'replace' ||
        (each.kind === 'set' && name in each.variables) ||
        (each.kind === 'unset' && each.names.includes(name)),
    );
  const rotated = await rotatedAfter(page.value?.items ?? [], 0);
  return rotated.flatMap(({ name, presentRevision }) => (presentRevision > 0 && isWritten(name) ? name : []));
}

/** The operation without its changes of these variables. */
function keeping(names: readonly string[], operation: Operation): Operation {
  if (operation.kind === 'unset') return { ...operation, names: operation.names.filter((name) => !names.includes(name)) };
  if (operation.kind !== 'set' && operation.kind !== 'replace') return operation;
  const entries = Object.entries(operation.variables).filter(([name]) => !names.includes(name));
  if (operation.kind === 'replace') for (const name of names) entries.push([name, { keepValue: true }]);
  return { ...operation, variables: Object.fromEntries(entries) };
}
