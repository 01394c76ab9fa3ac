import type { Command } from 'commander';

import { filledNamesArgument } from '../../arguments/argument-parsers.ts';
import { addExamples } from '../../arguments/command-options.ts';
import type { FetchFlags, JobFlags, UpgradeFlags } from '../../programs/machines/index.ts';
import { type ProgramState, setAction } from '../../verb-action.ts';
import { addConnectionOptions, addJobOptions } from './job-options.ts';

const folderText = "the folder that 'cluster init' wrote";

export function addApplyVerb(cluster: Command, state: ProgramState): void {
  const apply = cluster
    .command('apply')
    .description('Install the members with ssh, or bring edits of the folder to them')
    .argument('<folder>', folderText);
  addExamples(
    addJobOptions(apply),
    ['env-cli cluster apply prod --dry-run', 'env-cli cluster apply prod --ssh-user alice'],
    'Members restart one at a time. After an interruption, run the same command again. See docs/guide/maintenance.md.',
  );
  setAction<JobFlags>(apply, state, async (invocation, { one }, flags) => {
    await (await import('../../programs/machines/index.ts')).apply(invocation, one(0), flags);
  });
}

export function addFetchVerb(cluster: Command, state: ProgramState): void {
  const fetch = cluster
    .command('fetch')
    .description('Write a lost folder again, or update an outdated one, from the machines')
    .argument('<folder>', 'the folder to write or to update')
    .option('--machines <hosts>', 'hosts of members, separated by commas (default: those of the folder)', filledNamesArgument);
  addExamples(
    addConnectionOptions(fetch),
    ['env-cli cluster fetch prod --machines 10.0.0.1,10.0.0.2,10.0.0.3', 'env-cli cluster fetch prod --dry-run'],
    'It changes no machine, and keeps a copy of each file that it replaces. See docs/guide/maintenance.md.',
  );
  setAction<FetchFlags>(fetch, state, async (invocation, { one }, flags) => {
    await (await import('../../programs/machines/index.ts')).fetchFolder(invocation, one(0), flags);
  });
}

export function addUpgradeVerb(cluster: Command, state: ProgramState): void {
  const upgrade = cluster
    .command('upgrade')
    .description('Take a backup, and upgrade the members to the version of this program')
    .argument('<folder>', folderText)
    .option('--rollback', 'return to the earlier version; possible until the feature level rises')
    .option('--allow-outage', 'restart all members together if they are too old to restart one at a time');
  addExamples(
    addJobOptions(upgrade),
    ['env-cli cluster upgrade prod', 'env-cli cluster upgrade prod --rollback'],
    'Members restart one at a time. After an interruption, run the same command again. See docs/guide/upgrading.md.',
  );
  setAction<UpgradeFlags>(upgrade, state, async (invocation, { one }, flags) => {
    await (await import('../../programs/machines/index.ts')).upgrade(invocation, one(0), flags);
  });
}
