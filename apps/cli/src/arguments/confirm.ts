import { refusedError } from '../errors/cli-error.ts';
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

/**
 * Lets a user on a terminal cancel a verb that deletes data. `loss` completes "This deletes". Scripts get no question, because the verbs were
 * released without one.
 */
export async function confirmDeletion({ io, settings }: Invocation, flags: ConfirmFlags, loss: string): Promise<void> {
  if (flags.yes === true || flags.dryRun === true || !hasUser(io)) return;
  // A flag or a variable can replace the endpoint of the context.
  const { from } = settings.origins.endpoint;
  await printMessage(io, `This deletes ${loss}.`);
  await confirm(io, `Continue ${from.startsWith('context ') ? `in the ${from}` : `at ${settings.endpoint}`}?`);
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
  if (!hasTerminal(io))
    throw refusedError('there is no terminal for a confirmation. Nothing was changed. If the lines above are correct, add --yes');
  await writeTo(io.stderr, `${question} [y/N] `);
  let reply = '';
  // A terminal delivers one line at a time.
  for await (const line of io.stdin) {
    reply = Buffer.from(line).toString();
    break;
  }
  // Ctrl-D does not end the line of the question.
  if (!reply.endsWith('\n')) await writeTo(io.stderr, '\n');
  if (!/^y(es)?$/i.test(reply.trim())) throw refusedError('cancelled. Nothing was changed.');
}
