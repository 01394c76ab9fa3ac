import type { Command } from 'commander';

import { filledNamesArgument, memberIdArgument } from '../../arguments/argument-parsers.ts';
import { addExamples } from '../../arguments/command-options.ts';
import type { AddFlags, ReplaceFlags, RestoreFlags } from '../../programs/machines/index.ts';
import { type ProgramState, setAction } from '../../verb-action.ts';
import { addJobOptions } from './job-options.ts';

const folderHelp = "folder of 'env-cli cluster init'";

/** Registers `env-cli cluster add`. */
export function addAddVerb(cluster: Command, state: ProgramState): void {
  const add = cluster
    .command('add')
    .description('Add a voter on each of some empty machines')
    .argument('<folder>', folderHelp)
    .option('--machines <hosts>', 'host names or IP addresses of the empty machines, separated by commas', filledNamesArgument)
    .option('--locations <locations>', 'REGION or REGION/ZONE of each machine, in the same order', filledNamesArgument)
    .option('--force <words>', "'lose redundancy' accepts locations that end the survival of a site")
    .option('--cancel', 'undo an unfinished addition');
  addExamples(
    addJobOptions(add, 'accept that the new members lack files that were changed on a machine'),
    ['env-cli cluster add prod --machines 10.0.0.4,10.0.0.5'],
    'Keep the number of voters odd. After an interruption, run the command again. See docs/guide/maintenance.md.',
  );
  setAction<AddFlags>(add, state, async (invocation, { one }, flags) => {
    await (await import('../../programs/machines/index.ts')).add(invocation, one(0), flags);
  });
}

/** Registers `env-cli cluster replace`. */
export function addReplaceVerb(cluster: Command, state: ProgramState): void {
  const replace = cluster
    .command('replace')
    .description('Replace a member by a new one on an empty machine')
    .argument('<folder>', folderHelp)
    .argument('<member>', 'id of the old member', memberIdArgument)
    .argument('<host>', 'host name or IP address of the empty machine')
    .option('--location <location>', 'REGION or REGION/ZONE of the machine (default: that of the old member)')
    .option('--force <words>', "'lose redundancy' accepts a location that ends the survival of a site");
  addExamples(
    addJobOptions(replace, 'give up files that were changed on the old machine'),
    ['env-cli cluster replace prod 3 10.0.0.4'],
    'The old machine can be running or lost. After an interruption, run the command again. To cancel, name the old host.',
  );
  setAction<ReplaceFlags>(replace, state, async (invocation, { one }, flags) => {
    await (await import('../../programs/machines/index.ts')).replace(invocation, one(0), Number(one(1)), one(2), flags);
  });
}

/** Registers `env-cli cluster restore`. */
export function addRestoreVerb(cluster: Command, state: ProgramState): void {
  const restore = cluster
    .command('restore')
    .description('Rebuild a cluster that has lost its majority, from its survivors or a backup')
    .argument('<folder>', folderHelp)
    .option(
      '--from <source>',
      'a backup, or a URL or directory with backups (default: the newest data of the survivors and at backup.url)',
    )
    .option('--machines <hosts>', 'one host for each member, separated by commas (default: the old hosts)', filledNamesArgument)
    .option('--access-admin <name>', 'replace the access rules of the backup by this administrator');
  addExamples(
    addJobOptions(restore),
    [
      'env-cli cluster restore prod --machines 10.0.0.4,10.0.0.5,10.0.0.3',
      'env-cli cluster restore prod --from s3://acme-backups/prod --machines 10.0.0.4,10.0.0.5,10.0.0.6',
    ],
    "A machine is empty, or a survivor, whose data is moved aside.\nThe restored cluster takes the targets of all mirrors. For a test, use 'env-cli backup drill'.",
  );
  setAction<RestoreFlags>(restore, state, async (invocation, { one }, flags) => {
    await (await import('../../programs/machines/index.ts')).restore(invocation, one(0), flags);
  });
}
