import type { Command } from 'commander';

import {
  addAllowEmptyOption,
  addDryRunOption,
  addExamples,
  addOutputOption,
  addReadOptions,
  addWaitOption,
  addWriteOptions,
} from '../../arguments/command-options.ts';
import { type ProgramState, setAction } from '../../verb-action.ts';
import type { CompareFlags } from './compare.ts';
import type { PromoteFlags } from './promote.ts';

export function addCompareVerb(program: Command, state: ProgramState): void {
  const compare = program
    .command('compare <environment> [others...]')
    .description('Show missing and different variables of environments side by side');
  addOutputOption(addReadOptions(compare))
    .option('--all', 'also show variables that are equal')
    .option('--check', 'exit with code 1 if a variable is missing, or a secret is reused');
  addExamples(
    compare,
    ['env-cli compare payments/', 'env-cli compare payments/staging payments/prod --check'],
    `A name that ends in / stands for the environments directly in that folder. Secrets are compared by their hashes,
which needs the right reveal. Their values are not read.`,
  );
  setAction<CompareFlags>(compare, state, async (invocation, { one, many }, flags) => {
    await (await import('./compare.ts')).compare(invocation, [one(0), ...many(1)], flags);
  });
}

export function addPromoteVerb(program: Command, state: ProgramState): void {
  const promote = program
    .command('promote <source> <target> [names...]')
    .description('Repeat the changes of one environment in another one; its own values stay');
  addDryRunOption(addOutputOption(addWaitOption(addWriteOptions(addReadOptions(promote))))).option(
    '--create',
    'create the target if it does not exist',
  );
  addExamples(
    addAllowEmptyOption(promote),
    [
      'env-cli promote payments/staging payments/prod --dry-run',
      'env-cli promote payments/staging payments/prod',
      'env-cli promote payments/staging payments/prod POOL_SIZE',
    ],
    `The first promotion only adds missing variables. Later ones also change and delete variables that the target has not
changed itself. Secrets, own values, local variables and references to other environments change only if you name them.
Parents never change. --if-revision applies to the target, and --revision
to the source.`,
  );
  setAction<PromoteFlags>(promote, state, async (invocation, { one, many }, flags) => {
    await (await import('./promote.ts')).promote(invocation, { source: one(0), target: one(1), names: many(2) }, flags);
  });
}
