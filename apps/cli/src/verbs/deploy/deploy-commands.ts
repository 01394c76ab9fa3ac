import type { Command } from 'commander';

import { durationArgument, memberIdArgument } from '../../arguments/argument-parsers.ts';
import { addExamples } from '../../arguments/command-options.ts';
import { setAction, type ProgramState } from '../../verb-action.ts';
import type { RollFlags } from './roll.ts';

export function addDeployVerbs(program: Command, state: ProgramState): void {
  const roll = program
    .command('deploy')
    .description('Restart or update the members of the cluster, one at a time')
    .addHelpText('after', '\nTo bring variables to programs, see the verbs run, promote and mirror.')
    .command('roll <command...>')
    .usage('[options] -- <command> [arguments...]')
    .description('Restart the members with a command, one at a time and the leader last')
    .option('--members <ids>', 'only these members, separated by commas', (text) => text.split(',').map(memberIdArgument))
    .option('--wait <duration>', 'time limit for each member, including the command (default: 10m)', durationArgument)
    .option('--settle <duration>', 'time for which a member must stay healthy (default: 10s)', durationArgument)
    .option('--dry-run', 'show the order, and restart nothing');
  addExamples(
    roll,
    [
      'env-cli deploy roll -- ssh root@node-{member} systemctl restart env-cli-server',
      'env-cli deploy roll -- docker service update --force env-cli-{member}_member',
      'env-cli deploy roll --members 2,3 -- ./update-member {member}',
    ],
    `{member} is replaced by the id of the member. The command starts when all other members are healthy.
The next member follows when this one has stopped, returned and caught up. The first failure ends the update.
For the machines of 'cluster init', use 'env-cli cluster apply' and 'env-cli cluster upgrade'.`,
  );
  setAction<RollFlags>(roll, state, async (invocation, { many }, flags) => {
    await (await import('./roll.ts')).roll(invocation, many(0), flags);
  });
}
