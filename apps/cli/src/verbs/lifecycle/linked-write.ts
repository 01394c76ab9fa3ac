import type { Client, EnvCliError, Environment, Operation, WriteAnswer } from '@env-cli/client';
import { shellWord } from '@env-cli/support';

import { refusedError } from '../../errors/cli-error.ts';
import type { Invocation } from '../../invocation.ts';
import { printMessage } from '../../output/io.ts';
import { oneLine } from '../../output/text.ts';
import { writeModeOf } from '../../writing/mirror-wait.ts';
import { sendWrite } from '../../writing/send-write.ts';
import { submits } from '../../writing/submission.ts';
import { confirm, revisionConditions, type WriteFlags } from '../../writing/write.ts';
import { changedError, tooManyError } from './linked-reader.ts';

export interface LinkedWrite {
  readonly operations: readonly Operation[];
  /** The environments that the plan has read. The first one is the subject of the verb. */
  readonly read: readonly Environment[];
  /** The start of the reason. Programs find the old place in it. */
  readonly origin: string;
  readonly mayHaveDependents: boolean;
}

/** A temporary value ends within 30 days. */
const temporaryMsMax = 30 * 24 * 3_600_000;

/** Sends the write of a rename or a move. It fails if an environment has changed since its read, or if a dependent would fail. */
export async function writeLinked(
  invocation: Invocation,
  client: Client,
  { operations, read, origin, mayHaveDependents }: LinkedWrite,
  flags: WriteFlags,
): Promise<WriteAnswer> {
  const { name: subject, home = false, modifyRevision } = read[0]!;
  const conditions = [
    ...revisionConditions(subject, flags),
    ...read.flatMap((each) => revisionConditions(each.name, { ifRevision: each.modifyRevision })),
  ];
  const reason = [origin, flags.emergency ?? flags.reason].filter(Boolean).join(': ');
  // The cluster would freeze a new dependent that does not fit into the revision, and not refuse the write.
  const options = { ...writeModeOf({ ...flags, atomic: mayHaveDependents }), reason, home } as const;
  const sent = await sendWrite(invocation, client, { operations, conditions, options }, flags).catch((error: EnvCliError) => {
    const { environment = subject, source = subject, dependent } = error.details?.metadata ?? {};
    if (error.reason === 'CONDITION_FAILED' && (flags.ifRevision ?? modifyRevision) === modifyRevision)
      throw changedError(environment);
    const isTooLarge = error.reason === 'TOO_LARGE' && error.details.violations[0]?.field === 'operations';
    if (isTooLarge || error.reason === 'TOO_MANY_DEPENDENTS') throw tooManyError(source);
    if (error.reason === 'SEVERAL_HOMES')
      throw refusedError(
        `the new name has another home region than ${subject}, so one write cannot move it. Use 'env-cli copy --flatten' and 'env-cli delete'.`,
      );
    if (dependent !== 'true') throw error;
    throw refusedError(oneLine(`nothing was changed, because a dependent would fail. ${error.message}`));
  });
  return sent.response;
}

/** The cluster keeps the definition that returns after a temporary value, and no write can change or move it. */
export async function assertNoTemporaryValue(
  { io }: Invocation,
  { requests }: Client,
  read: readonly Environment[],
): Promise<void> {
  const endMs = io.now().getTime() + temporaryMsMax;
  for (const { name, variables } of read) {
    const suspect = variables.find(
      ({ origin, expireTime }) => origin === undefined && expireTime && expireTime.getTime() <= endMs,
    );
    if (suspect === undefined) continue;
    try {
      for await (const { variable } of requests.temporaryValues({ scope: name }))
        throw refusedError(
          `${variable} in ${name} is temporary. Nothing was changed. Wait for its end, or keep it with 'env-cli mark ${shellWord(name)} ${shellWord(variable)} --expires never'.`,
        );
    } catch (error) {
      if ((error as EnvCliError).reason !== 'NOT_HOME') throw error;
      throw refusedError(`${suspect.name} in ${name} may be temporary, which only its home region knows. Run the command there.`);
    }
  }
}

/** Like `confirm`, but a dry run and a request get the notes too. */
export async function confirmWithNotes(
  invocation: Invocation,
  response: WriteAnswer,
  flags: WriteFlags,
  sentence: string,
  notes: readonly string[],
): Promise<void> {
  const printNotes = async (): Promise<void> => {
    for (const note of notes) await printMessage(invocation.io, oneLine(note));
  };
  await confirm(invocation, response, flags, sentence, printNotes);
  if (response.preview !== undefined || submits(flags)) await printNotes();
}
