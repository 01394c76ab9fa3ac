import type { Client, EnvCliError, Environment, Operation, Reason, WriteAnswer } from '@env-cli/client';

import { CliError, ProtectedError, refusedError } from '../../errors/cli-error.ts';
import { failureOf } from '../../errors/failure.ts';
import { withClient, type Invocation } from '../../invocation.ts';
import { printAsData } from '../../output/data-output.ts';
import { printMessage } from '../../output/io.ts';
import { writtenRevision } from '../../output/written-revision.ts';
import { printDryRun } from '../../writing/dry-run.ts';
import type { EmptyFlags } from '../../writing/empty-values.ts';
import { endWrite, type WaitFlags, writeModeOf } from '../../writing/mirror-wait.ts';
import { sendWrite } from '../../writing/send-write.ts';
import { printSubmission, submits } from '../../writing/submission.ts';
import { formatLosses, guardOf } from '../../writing/value-guard.ts';
import {
  EditError,
  editOperations,
  formatEditDocument,
  isEmptyDocument,
  parseEditDocument,
  formatEditedVariable,
  withError,
  withoutErrors,
  type EditFormat,
} from './edit-document.ts';
import { afterEdit, mergeEdit, type EditConflict, type MergedEdit } from './edit-merge.ts';
import { editInEditor } from './editor.ts';

export interface EditFlags extends WaitFlags, EmptyFlags {
  readonly format: EditFormat;
  readonly create?: boolean;
  readonly reason?: string;
}

/** Errors in the text itself. All other errors are shown with a note on how to try again. */
const contentRefusals: readonly Reason[] = ['INVALID_FIELD', 'TOO_LARGE'];

/** Maximum number of editor starts. It stops a script that is used as an editor and always writes the same error. */
const openingsMax = 100;

/** Maximum number of automatic merges with newer changes. After that, the user decides. */
const mergesMax = 10;

interface EditSession {
  readonly invocation: Invocation;
  readonly environment: string;
  readonly flags: EditFlags;
  /** The state that the editor shows. Null: the environment does not exist yet. */
  readonly before: Environment | null;
}

interface WriteResult {
  readonly response: WriteAnswer;
  /** Whether other clients wrote between the read and the write. */
  readonly merged: boolean;
}

/** `env-cli edit ENVIRONMENT`. Writes only the changes of the user, and keeps concurrent changes of other clients. */
export async function edit(invocation: Invocation, environment: string, flags: EditFlags): Promise<void> {
  invocation.attempt = { environment, mayCreate: true };
  const before = await withClient(invocation, async (client) => {
    const present = await readEnvironment(invocation, client, environment, flags.create === true);
    if (!submits(flags) && flags.emergency === undefined && flags.dryRun !== true) await requireUnprotected(client, environment);
    return present;
  });
  const written = await editUntilWritten({ invocation, environment, flags, before });
  if (written === null) return await printMessage(invocation.io, 'Nothing was changed.');
  const { response, merged } = written;
  const others = merged ? ' Concurrent changes of other clients were kept.' : '';
  if (response.preview !== undefined) return await printDryRun(invocation, response, flags);
  if (submits(flags)) return await printSubmission(invocation, response);
  if (!(await printAsData(invocation, response)))
    await printMessage(invocation.io, `${environment} is at revision ${writtenRevision(response)}.${others}`);
  await endWrite(invocation, response, flags);
}

/** Refuses before the editor opens, so that no text is lost. If the cluster cannot tell, the write decides. */
async function requireUnprotected({ protections, access }: Client, environment: string): Promise<void> {
  const isRefused = async (): Promise<boolean> => {
    for await (const { exempt } of protections.list({ environment }))
      if (!exempt.includes((await access.whoAmI()).principal ?? '')) return true;
    return false;
  };
  if (await isRefused().catch(() => false)) throw new ProtectedError(environment);
}

/** Returns null if the environment does not exist and `mayBeAbsent` is set. */
async function readEnvironment(
  invocation: Invocation,
  client: Client,
  environment: string,
  mayBeAbsent: boolean,
): Promise<Environment | null> {
  try {
    const view = invocation.settings.reveal ? 'full' : 'masked';
    return (await client.environments.get(environment, { view })).environment;
  } catch (error) {
    if (mayBeAbsent && (error as EnvCliError).reason === 'ENVIRONMENT_NOT_FOUND') return null;
    throw error;
  }
}

/** Opens the editor until the text is written, or until the user does not fix an error. Returns null if the user changed nothing. */
async function editUntilWritten(first: EditSession): Promise<WriteResult | null> {
  const { invocation, environment, flags } = first;
  const name = `${environment.replaceAll('/', '-')}.${flags.format === 'yaml' ? 'yaml' : 'env'}`;
  let session = first;
  let text = formatEditDocument(environment, session.before, flags.format);
  let problem: Problem | null = null;
  for (let openings = 1; ; openings++) {
    const shown: string = problem === null ? text : withError(text, problem.text, problem.notes);
    const saved = await editInEditor(invocation.io, name, shown);
    if (problem !== null && saved === shown) throw problem.error;
    text = withoutErrors(saved);
    if (text === formatEditDocument(environment, session.before, flags.format)) return null;
    if (isEmptyDocument(text)) throw refusedError('the file is empty. Nothing was written.');
    try {
      return await write(session, text);
    } catch (error) {
      problem = problemOf(session, error);
      if (problem === null) throw error;
      if (openings === openingsMax) throw problem.error;
      if (error instanceof ConflictError) {
        session = { ...session, before: error.current };
        text = formatEditDocument(environment, afterEdit(error.current, error.merged.operations), flags.format);
      }
    }
  }
}

/** The edit and another client changed the same part of the environment. */
class ConflictError extends Error {
  override readonly name = 'ConflictError';
  readonly refusal: EnvCliError;
  readonly current: Environment;
  readonly merged: MergedEdit;

  constructor(refusal: EnvCliError, current: Environment, merged: MergedEdit) {
    super(refusal.message);
    this.refusal = refusal;
    this.current = current;
    this.merged = merged;
  }
}

/** Writes the text, merged with concurrent changes of other clients. Returns null if the text changes nothing. */
async function write({ invocation, environment, flags, before: first }: EditSession, text: string): Promise<WriteResult | null> {
  let before = first;
  let operations: readonly Operation[] = editOperations(environment, before, parseEditDocument(text, flags.format));
  if (operations.length === 0) return null;
  const options = { ...(flags.reason === undefined ? {} : { reason: flags.reason }), ...writeModeOf(flags) };
  return await withClient(invocation, async (client) => {
    for (const operation of flags.allowEmpty === true ? [] : operations) {
      const { losses = [] } = operation.kind === 'set' ? await guardOf(client, environment, before, operation.variables) : {};
      if (losses.length > 0)
        throw new EditError(null, `${formatLosses(environment, losses)}. Write a real value, or run edit with --allow-empty`);
    }
    for (let merges = 0; ; merges++) {
      const revision = before?.modifyRevision ?? 0;
      invocation.attempt = { environment, ifRevision: revision };
      const conditions = [{ kind: 'at-revision', environment, revision }] as const;
      const home = before?.home === undefined ? {} : { home: before.home };
      try {
        const { response } = await sendWrite(
          invocation,
          client,
          { operations, conditions, options: { ...options, ...home } },
          flags,
        );
        return { response, merged: merges > 0 };
      } catch (error) {
        // A no to the question must not lose the text.
        if (error instanceof CliError) throw new EditError(null, 'you have not accepted the warning');
        // The environment can have changed its region while the editor was open.
        const { reason, outcomeUnknown, offeredHome } = error as EnvCliError;
        const hasMoved = offeredHome !== undefined && !outcomeUnknown;
        if ((reason !== 'CONDITION_FAILED' && !hasMoved) || merges === mergesMax) throw error;
        const current = await readEnvironment(invocation, client, environment, true);
        if (current === null) throw error;
        const merged = mergeEdit(operations, before, current);
        if (merged.conflicts.length > 0) throw new ConflictError(error as EnvCliError, current, merged);
        ({ operations } = merged);
        before = current;
      }
    }
  });
}

/** An error as the editor shows it. */
interface Problem {
  readonly text: string;
  /** Shown only in the editor, because they can contain secrets. */
  readonly notes: readonly string[];
  /** The error of the program if the user does not fix the problem. */
  readonly error: Error;
}

/** Returns null if the text of the user did not cause the error. */
function problemOf({ invocation, flags }: EditSession, error: unknown): Problem | null {
  if (error instanceof EditError) {
    // The error message is the first line, so the other lines move down by one.
    return unfixedProblem(`${error.line === null ? '' : `line ${error.line + 1}: `}${error.message}.`);
  }
  const refusal = error instanceof ConflictError ? error.refusal : error;
  if (!(refusal instanceof Error) || refusal.name !== 'EnvCliError') return null;
  const { message } = failureOf(refusal, invocation.attempt, invocation.io.now());
  if (contentRefusals.includes((refusal as EnvCliError).reason)) return unfixedProblem(message);
  if (!(error instanceof ConflictError)) {
    return {
      text: message,
      notes: ['To try again, delete these lines. To write nothing, leave the file unchanged.'],
      error: refusal,
    };
  }
  const notes = [
    'Another client changed the same variables or labels. Your text is below. The current state is:',
    ...error.merged.conflicts.map((conflict) => formatPresentValue(conflict, flags.format)),
    'To write your text, delete these lines. To write nothing, leave the file unchanged.',
  ];
  return { text: message, notes, error: refusal };
}

function unfixedProblem(text: string): Problem {
  return { text, notes: [], error: refusedError(`the error was not fixed: ${text} Nothing was written.`) };
}

function formatPresentValue(conflict: EditConflict, format: EditFormat): string {
  const { kind, present } = conflict;
  if (kind === 'description') return `description: ${present}`;
  const what = kind === 'label' ? `label ${conflict.name}` : conflict.name;
  if (present === null) return `${what} was removed`;
  return typeof present === 'string' ? `${what}=${present}` : formatEditedVariable(present, format);
}
