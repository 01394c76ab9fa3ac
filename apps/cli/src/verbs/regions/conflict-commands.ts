import type { Command } from 'commander';

import { ifRevisionArgument } from '../../arguments/argument-parsers.ts';
import { addExamples, addOutputOption, addRevealOption, addRequiredYesOption } from '../../arguments/command-options.ts';
import { confirmDeletion, type ConfirmFlags, withNamespace } from '../../arguments/confirm.ts';
import { requireFilled } from '../../arguments/filled-argument.ts';
import { setAction, type ProgramState } from '../../verb-action.ts';

const conflictText = 'NAME, or NAME@NUMBER from the list if the environment has several conflicts';

/** Registers `env-cli conflicts …`. */
export function addConflictVerbs(program: Command, state: ProgramState): void {
  const conflicts = program
    .command('conflicts')
    .description('Settle the writes that lost against a concurrent write or a forced move');

  const list = conflicts
    .command('list')
    .argument('[prefix]', 'start of the names')
    .description('List the conflicts of this region, and name the other regions that have some');
  addExamples(addOutputOption(list), ['env-cli conflicts list', 'env-cli conflicts list payments/']);
  setAction(list, state, async (invocation, { optional }) => (await import('./conflicts.ts')).list(invocation, optional(0)), {
    paged: true,
  });

  const show = conflicts
    .command('show')
    .argument('<environment>', conflictText)
    .description('Show the changes from the present state to the lost one');
  addExamples(addRevealOption(addOutputOption(show)), ['env-cli conflicts show payments/prod']);
  setAction(show, state, async (invocation, { one }) => (await import('./conflicts.ts')).show(invocation, one(0)), {
    paged: true,
  });

  const take = conflicts
    .command('take')
    .argument('<environment>', conflictText)
    .argument('[names...]', 'take only these variables, and discard the rest (default: the whole state)')
    .option('--if-revision <number>', "take only if the environment is as 'conflicts show' compared it", ifRevisionArgument)
    .option('--reason <text>', 'reason for the change, shown in the history')
    .description('Write the lost state again, and dismiss the conflict');
  addExamples(addOutputOption(take), [
    'env-cli conflicts take payments/prod --if-revision 21',
    'env-cli conflicts take payments/prod@14 LOG_LEVEL',
  ]);
  setAction<{ reason?: string; ifRevision?: number }>(take, state, async (invocation, { one, many }, flags) =>
    (await import('./conflicts.ts')).take(invocation, one(0), many(1), flags),
  );

  const dismiss = conflicts
    .command('dismiss')
    .argument('[environment]', conflictText)
    .option('--prefix <prefix>', 'dismiss the conflicts of all names with this start')
    .description('Keep the present state, and delete the lost one');
  addExamples(addRequiredYesOption(addOutputOption(dismiss)), [
    'env-cli conflicts dismiss payments/prod',
    'env-cli conflicts dismiss --prefix payments/',
  ]);
  setAction<ConfirmFlags & { prefix?: string }>(dismiss, state, async (invocation, { optional }, flags) => {
    const { prefix } = flags;
    const name = optional(0);
    if ((name === undefined) === (prefix === undefined)) dismiss.error('error: give either an environment or --prefix');
    requireFilled('--prefix', prefix, 'Name the start of the names, such as payments/');
    const names = withNamespace(invocation, name ?? `all names that start with ${prefix}`);
    await confirmDeletion(invocation, flags, `the lost writes of ${names}. You cannot take them afterwards`);
    await (await import('./conflicts.ts')).dismiss(invocation, prefix === undefined ? { name: name! } : { prefix });
  });
}
