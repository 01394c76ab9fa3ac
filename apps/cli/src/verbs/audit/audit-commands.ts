import type { Command } from 'commander';

import { addExamples, addOutputOption } from '../../arguments/command-options.ts';
import { TimeOption } from '../../arguments/time-option.ts';
import { setAction, type ProgramState } from '../../verb-action.ts';
import type { AuditFlags } from './audit.ts';
import type { VerifyFlags } from './verify.ts';

/** Registers `env-cli audit`. */
export function addAuditVerbs(program: Command, state: ProgramState): void {
  const audit = program.command('audit').description('Find revealed secrets, refusals and changes, and check audit files');

  const search = audit.command('search').description('List events of all members and writes of the history, oldest first');
  addFilterOptions(addOutputOption(search));
  addExamples(search, [
    'env-cli audit search --verb reveal --environment payments/prod --since 7d',
    'env-cli audit search --who alice --since 2026-03-01',
  ]);
  setAction<AuditFlags>(
    search,
    state,
    async (invocation, _operands, flags) => (await import('./audit.ts')).search(invocation, flags),
    { paged: true },
  );

  const all = audit.command('export').description('Print events as JSON, one per line, for other programs');
  addFilterOptions(all).option('--allow-missing', 'succeed even if the events of a member are missing');
  addExamples(
    all,
    ['env-cli audit export --since 24h > audit.jsonl'],
    'If a member does not respond, the command prints the events of the others and ends with the exit code 5.',
  );
  setAction<AuditFlags>(all, state, async (invocation, _operands, flags) =>
    (await import('./audit.ts')).search({ ...invocation, output: 'json' }, { allowMissing: false, ...flags }),
  );

  const verify = audit
    .command('verify <files...>')
    .description('Check audit files of members, and name the first changed or missing record');
  addExamples(addOutputOption(verify), ['env-cli audit verify /var/lib/env-cli/audit/*.jsonl']);
  verify.option('--anchors', 'also compare the files with the hashes that the cluster stores');
  setAction<VerifyFlags>(verify, state, async (invocation, { many }, flags) =>
    (await import('./verify.ts')).verify(invocation, many(0), flags),
  );
}

function addFilterOptions(command: Command): Command {
  return command
    .option('--who <principal>', 'only events of this principal')
    .option('--verb <verb>', 'only events that need this right, such as reveal or write')
    .option('--environment <name>', 'only events about this environment, or about all with this prefix if it ends in /')
    .addOption(
      new TimeOption('search', '--since <time>', 'only events since this time or local day, or in the last 24h, 7d and so on'),
    )
    .addOption(new TimeOption('search', '--until <time>', 'only events before this time, or before this local day begins'));
}
