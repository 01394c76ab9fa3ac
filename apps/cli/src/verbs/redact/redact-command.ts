import type { Command } from 'commander';

import { addDryRunOption, addExamples, addOutputOption, addRequiredYesOption } from '../../arguments/command-options.ts';
import type { ConfirmFlags } from '../../arguments/confirm.ts';
import { type ProgramState, setAction } from '../../verb-action.ts';

export function addRedactVerb(program: Command, state: ProgramState): void {
  const redact = program
    .command('redact <environment> <names...>')
    .description('Hide the earlier values of variables from all readers, for example after a leak');
  addExamples(
    addRequiredYesOption(addOutputOption(addDryRunOption(redact))),
    ['env-cli redact payments/prod STRIPE_KEY'],
    'Replace the value first. It needs the right administer, cannot be undone, and erases no bytes. See docs/security/leak.md.',
  );
  setAction<ConfirmFlags>(redact, state, async (invocation, { one, many }, flags) =>
    (await import('./redact.ts')).redact(invocation, one(0), many(1), flags),
  );
}
