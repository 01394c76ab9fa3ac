import type { Command } from 'commander';

import { addExamples, addOutputOption, addReadOptions } from '../../arguments/command-options.ts';
import { type ProgramState, setAction } from '../../verb-action.ts';

export function addInstancesVerb(program: Command, state: ProgramState): void {
  const instances = program
    .command('instances <environment>')
    .description('List the programs that read or watch an environment, with their revisions');
  addExamples(
    addOutputOption(addReadOptions(instances, { atRevision: false })),
    ['env-cli instances payments/prod', 'env-cli instances payments/prod -o json'],
    'An instance is a principal at a host. An empty list does not prove that no program has the values.',
  );
  setAction(instances, state, async (invocation, { one }) => (await import('./instances.ts')).instances(invocation, one(0)), {
    paged: true,
  });
}
