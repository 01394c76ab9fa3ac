import type { Command } from 'commander';

import { namesArgument } from '../../arguments/argument-parsers.ts';
import { addExamples, addOutputOption } from '../../arguments/command-options.ts';
import { type ProgramState, setAction } from '../../verb-action.ts';
import { addTargetOptions } from '../../mirrors/target-options.ts';
import type { AdoptFlags } from './cloud-adopt.ts';

/** Registers `env-cli cloud adopt`. */
export function addAdoptVerb(cloud: Command, state: ProgramState): void {
  const adopt = cloud
    .command('adopt <name>')
    .description('Import a store that is in use, and create a mirror that keeps it current; adopts only with --yes');
  addTargetOptions(addOutputOption(adopt))
    .option('--yes', 'make the changes; without it, the command only lists them')
    .option('--dry-run', 'show the plan, but do not check the permissions with a temporary object')
    .option('--no-probe', 'adopt without that check, for example if the members may not create objects')
    .option('--into <name>', 'folder for the environments; or the only environment, if the names of the objects contain none')
    .option('--prefix <prefix>', 'only environments whose names in the cluster start with this prefix')
    .option(
      '--exclude <names>',
      'leave these objects or environments alone: A,B,C',
      (text: string, earlier: readonly string[] | undefined) => [...(earlier ?? []), ...namesArgument(text)],
    )
    .option('--overwrite', 'replace values of the cluster that are different')
    .option('--allow-empty', 'with --overwrite: let empty values and placeholders replace secrets')
    .option('--merge', 'write variables that only the cluster has to the store')
    .option('--adopt-managed', 'also adopt objects that another system manages')
    .option('--follow-home', 'share the target with the same mirror in other regions; the home of --prefix delivers')
    .option('--reason <text>', 'reason for the imports, shown in the history');
  addExamples(
    adopt,
    [
      'env-cli cloud adopt params --aws-ssm --account 123456789012 --region eu-west-1 --target-prefix /acme/',
      'env-cli cloud adopt vault --azure-key-vault --vault shop-prod --into shop/prod --yes',
    ],
    'Repeat the command after an interruption, or to adopt new objects. The exit code is 1 if the plan has a problem.',
  );
  setAction<AdoptFlags>(adopt, state, async (invocation, { one }, flags) => {
    await (await import('./cloud-adopt.ts')).adopt(invocation, one(0), flags);
  });
}
