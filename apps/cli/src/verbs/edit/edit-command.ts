import { Option, type Command } from 'commander';

import {
  addAllowEmptyOption,
  addDryRunOption,
  addExamples,
  addOutputOption,
  addRevealOption,
  addWaitOption,
} from '../../arguments/command-options.ts';
import type { EditFlags } from '../../programs/editor/index.ts';
import { setAction, type ProgramState } from '../../verb-action.ts';

export function addEditVerb(program: Command, state: ProgramState): void {
  const edit = program.command('edit <environment>').description('Change an environment in your editor');
  addOutputOption(addWaitOption(addRevealOption(addAllowEmptyOption(edit))))
    .addOption(
      new Option('--format <format>', 'dotenv: only the variables; yaml: also labels, description, templates, types and comments')
        .choices(['dotenv', 'yaml'])
        .default('dotenv'),
    )
    .option('--create', 'create the environment if it does not exist')
    .option('--reason <text>', 'reason for the change, shown in the history');
  addExamples(
    addDryRunOption(edit),
    [
      'env-cli edit payments/prod',
      'env-cli edit payments/prod --reveal --format yaml',
      "EDITOR='code --wait' env-cli edit payments/prod",
    ],
    `The editor is $VISUAL, $EDITOR or vi, in this order. Changes that other clients make at the same time are kept.
If another client changes the same variable, the editor opens again with both values. After an error, the editor
opens again with the error in the first line. Without --reveal, secrets are hidden and do not change. The file is
readable only by you, and is removed when the editor ends.`,
  );
  setAction<EditFlags>(edit, state, async (invocation, { one }, flags) => {
    await (await import('../../programs/editor/index.ts')).edit(invocation, one(0), flags);
  });
}
