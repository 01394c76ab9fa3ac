import { Readable } from 'node:stream';

import { WithoutEffectError } from '../errors/cli-error.ts';
import type { Invocation } from '../invocation.ts';
import { type Io, printMessage, writeTo } from '../output/io.ts';

export interface ConfirmFlags {
  readonly yes?: boolean;
  readonly dryRun?: boolean;
}

/** Whether a verb that needs `--yes` may make its changes. A dry run never may. */
export function isConfirmed({ yes = false, dryRun = false }: ConfirmFlags): boolean {
  return yes && !dryRun;
}

/** The rule for all verbs that cannot be undone: a question on a terminal, and `--yes` elsewhere. `loss` completes "This deletes". */
export async function confirmDeletion(invocation: Invocation, flags: ConfirmFlags, loss: string): Promise<void> {
  if (flags.yes !== true && flags.dryRun !== true) await confirmIn(invocation, `This deletes ${loss}.`);
}

/** Lets a user on a terminal cancel a change that can be undone, after warnings or after `sentence`. Scripts get no question. */
export async function confirmChange(invocation: Invocation, flags: ConfirmFlags, sentence?: string): Promise<void> {
  if (flags.yes !== true && flags.dryRun !== true && hasUser(invocation.io)) await confirmIn(invocation, sentence);
}

async function confirmIn({ io, settings }: Invocation, sentence: string | undefined): Promise<void> {
  // A flag or a variable can replace the endpoint of the context.
  const { from, kind } = settings.origins.endpoint;
  if (sentence !== undefined) await printMessage(io, sentence);
  await confirm(io, `Continue ${kind === 'context' ? `in the ${from}` : `at ${settings.endpoint}`}?`);
}

/** A name for a question, with its namespace unless that is the default one. */
export function withNamespace({ settings: { namespace } }: Invocation, name: string): string {
  return namespace === 'default' ? name : `${name} (namespace ${namespace})`;
}

/** Some CI services give their jobs a terminal that has no user. */
export function hasUser(io: Io): boolean {
  return ['', '0', 'false'].includes(io.env['CI'] ?? '') && hasTerminal(io);
}

function hasTerminal(io: Io): boolean {
  return io.stderr.isTTY === true && 'isTTY' in io.stdin && io.stdin.isTTY === true;
}

/** Asks on the terminal, and throws unless the user agrees. The verb has the option `--yes` for other cases. */
export async function confirm(io: Io, question: string): Promise<void> {
  if (!hasUser(io))
    throw new WithoutEffectError(
      hasTerminal(io) ? 'a job with the variable CI gets no question' : 'there is no terminal for a confirmation',
      'changed',
      'If the lines above are correct, add --yes',
    );
  if (!(await agrees(io, question))) throw new WithoutEffectError('cancelled', 'changed');
}

export async function agrees(io: Io, question: string): Promise<boolean> {
  await writeTo(io.stderr, `${question} [y/N] `);
  const reply = Buffer.from((await nextLine(io)) ?? '').toString();
  // Ctrl-D does not end the line of the question.
  if (!reply.endsWith('\n')) await writeTo(io.stderr, '\n');
  if (reply === '') throw new WithoutEffectError('cancelled', 'changed');
  return /^y(es)?$/i.test(reply.trim());
}

/** Asks for one line on the terminal. Null without a terminal. */
export async function askLine(io: Io, question: string): Promise<string | null> {
  if (!hasTerminal(io)) return null;
  await writeTo(io.stderr, question);
  return Buffer.from((await nextLine(io)) ?? '').toString();
}

/** A terminal delivers one line at a time. A loop would close it, but a further question or an editor can need it. */
async function nextLine({ stdin }: Io): Promise<Uint8Array | string | undefined> {
  if (!(stdin instanceof Readable)) return (await stdin[Symbol.asyncIterator]().next()).value as string | undefined;
  if (!stdin.readable) return undefined;
  return await new Promise((resolve, reject) => {
    const end = (line?: Uint8Array): void => {
      stdin.off('data', end).off('end', end).off('error', reject).pause();
      resolve(line);
    };
    stdin.on('data', end).on('end', end).on('error', reject).resume();
  });
}
