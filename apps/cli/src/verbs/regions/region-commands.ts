import type { Command } from 'commander';

import { addExamples, addOutputOption, addRequiredYesOption } from '../../arguments/command-options.ts';
import { confirmDeletion, type ConfirmFlags } from '../../arguments/confirm.ts';
import { setAction, type ProgramState } from '../../verb-action.ts';
import { addConflictVerbs } from './conflict-commands.ts';
import { addPlacementVerbs } from './placement-commands.ts';

/** Registers `env-cli region …`, `env-cli placement …` and `env-cli conflicts …`. */
export function addFederationVerbs(program: Command, state: ProgramState): void {
  addRegionVerbs(program, state);
  addPlacementVerbs(program, state);
  addConflictVerbs(program, state);
}

function addRegionVerbs(program: Command, state: ProgramState): void {
  const region = program.command('region').description('Connect clusters to a federation, and show its status');

  const list = region.command('list').description('List the regions with their jurisdictions and addresses');
  addExamples(addOutputOption(list), ['env-cli region list']);
  setAction(list, state, async (invocation) => (await import('./regions.ts')).list(invocation));

  const status = region
    .command('status')
    .argument('[prefix]', 'show only this placement')
    .description('Show the lag, the copies and the alarms of all regions');
  addExamples(addOutputOption(status), ['env-cli region status', 'env-cli region status payments/ -o json']);
  setAction(status, state, async (invocation, { optional }) => (await import('./regions.ts')).status(invocation, optional(0)), {
    paged: true,
  });

  const add = region
    .command('add')
    .argument('<region>', 'name in the certificate of the region')
    .argument('[addresses...]', 'HOST:PORT of its members; not needed for a region that the federation has')
    .option('--force', 'add it although it has environments with the prefixes of placements')
    .description('Add a region, and give it the placements that have copies in all regions');
  addExamples(addOutputOption(add), ['env-cli region add us us.example.com:7361']);
  setAction<{ force?: true }>(add, state, async (invocation, { one, many }, { force = false }) =>
    (await import('./regions.ts')).add(invocation, one(0), many(1), force),
  );

  const remove = region
    .command('remove')
    .argument('<region>', 'another region that is no home')
    .description('Remove a region; it deletes its copies when it learns of this');
  addExamples(addRequiredYesOption(addOutputOption(remove)), ['env-cli region remove ap']);
  setAction<ConfirmFlags>(remove, state, async (invocation, { one }, flags) => {
    await confirmDeletion(invocation, flags, `all copies in the region ${one(0)}, and removes it from the federation`);
    await (await import('./regions.ts')).remove(invocation, one(0));
  });

  const rejoin = region
    .command('rejoin')
    .option('--alone', 'continue without regions that do not respond; their newer writes become conflicts')
    .description('Let a restored region continue with the newest state among its backup and the copies');
  addExamples(addOutputOption(rejoin), ['env-cli region rejoin']);
  setAction<{ alone?: true }>(rejoin, state, async (invocation, _words, { alone = false }) =>
    (await import('./regions.ts')).rejoin(invocation, alone),
  );
}
