import { type Command, Option } from 'commander';

import { scopeArgument } from '../../arguments/argument-parsers.ts';
import {
  addDryRunOption,
  addExamples,
  addOutputOption,
  addReadOptions,
  addRequiredYesOption,
} from '../../arguments/command-options.ts';
import { confirmDeletion, type ConfirmFlags, withNamespace } from '../../arguments/confirm.ts';
import { type ProgramState, setAction } from '../../verb-action.ts';
import { addReaderOptions } from '../import/reader-options.ts';
import type { InitFlags } from './init.ts';

const scopeText = 'payments/prod for one environment, payments/ for all below it, / for all';

function manifestOutput(): Option {
  return new Option('-o, --output <form>', 'output format').choices(['yaml', 'json']).default('yaml');
}

export function addSchemaVerbs(program: Command, state: ProgramState): void {
  const schema = program.command('schema').description("Manage the rules for variables; 'env-cli apply' stores them");

  const init = schema
    .command('init [environment]')
    .description('Print a first schema for the variables of an environment or a file, without their values')
    .option('--from-file <file>', "a file such as .env.example, as for 'env-cli import'; needs --scope")
    .option('--scope <scope>', `${scopeText} (default: the folder of the environment)`, scopeArgument)
    .addOption(manifestOutput());
  addExamples(
    addReaderOptions(init),
    ['env-cli schema init payments/prod > schema.yaml', 'env-cli schema init --from-file .env.example --scope payments/'],
    "Types and secrets are guesses. Review the result, and store it with 'env-cli apply -f schema.yaml'.",
  );
  setAction<InitFlags>(init, state, async (invocation, { optional }, flags) =>
    (await import('./init.ts')).init(invocation, optional(0), flags),
  );

  const list = schema.command('list [environment]').description('List all schemas, or those that apply to an environment');
  addExamples(addOutputOption(list), ['env-cli schema list', 'env-cli schema list payments/prod']);
  setAction(list, state, async (invocation, { optional }) => (await import('./schema.ts')).list(invocation, optional(0) ?? ''), {
    paged: true,
  });

  const show = schema.command('show <schema>').description('Print a schema as a manifest').addOption(manifestOutput());
  addExamples(show, ['env-cli schema show payments > schema.yaml']);
  setAction(show, state, async (invocation, { one }) => (await import('./schema.ts')).show(invocation, one(0)), { paged: true });

  const types = schema.command('types <schema>').description('Print a TypeScript module with parsers for client.live');
  addExamples(types, ['env-cli schema types payments > src/settings.ts']);
  setAction(types, state, async (invocation, { one }) => (await import('./schema.ts')).types(invocation, one(0)));

  const remove = schema.command('delete <schema>').description('Delete a schema');
  addExamples(addRequiredYesOption(addDryRunOption(addOutputOption(remove))), ['env-cli schema delete payments']);
  setAction<ConfirmFlags>(remove, state, async (invocation, { one }, flags) => {
    await confirmDeletion(invocation, flags, `the schema ${withNamespace(invocation, one(0))} with all its rules`);
    return await (await import('./schema.ts'))[flags.dryRun ? 'previewRemoval' : 'remove'](invocation, one(0));
  });
}

export function addCheckVerb(program: Command, state: ProgramState): void {
  const check = program
    .command('check')
    .argument('[scope]', scopeText, scopeArgument)
    .description('List schema violations, frozen environments, and old and expiring values');
  addOutputOption(addReadOptions(check, { atRevision: false })).option('--strict', 'also exit with code 1 for a warning');
  addExamples(
    check,
    ['env-cli check', 'env-cli check payments/ --strict'],
    `The exit code is 1 for a problem, and 3 if the scope has no environment that you can read.
A value that expires within 14 days, or whose age is unknown, is a warning.
So are a doubtful value, such as localhost:5432 for a URL, and a schema whose scope lacks its slash.`,
  );
  setAction<{ strict?: boolean }>(
    check,
    state,
    async (invocation, { optional }, flags) => (await import('./check.ts')).check(invocation, optional(0) ?? '', flags),
    { paged: true },
  );
}
