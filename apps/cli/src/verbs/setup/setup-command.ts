import { type Command, Option } from 'commander';

import { addExamples, addOutputOption } from '../../arguments/command-options.ts';
import { setAction, type ProgramState } from '../../verb-action.ts';
import type { SetupFlags } from './setup.ts';

export function addSetupVerb(program: Command, state: ProgramState): void {
  const setup = program
    .command('setup [environment]')
    .description('Choose the environment of this folder, or accept those of .env-cli.toml')
    .option('--yes', 'accept the project file without a question')
    .addOption(new Option('--list', 'show your choices for all folders').conflicts(['yes', 'remove']))
    .option('--remove', 'remove your choices for this folder and those below it');
  addExamples(
    addOutputOption(setup),
    [
      'env-cli setup',
      'env-cli setup payments/dev --context staging',
      'env-cli run -- npm start',
      'env-cli set . LOG_LEVEL=debug',
    ],
    `Afterwards, . stands for the environment of the folder, with the context and the namespace of this call.
'run' and 'export' can omit the dot. The project file .env-cli.toml only suggests:
  [folders]
  "." = "payments/dev"
  "apps/web" = "web/dev"`,
  );
  setAction<SetupFlags>(setup, state, async (invocation, { optional }, flags) =>
    (await import('./setup.ts')).setup(invocation, optional(0), flags),
  );
}
