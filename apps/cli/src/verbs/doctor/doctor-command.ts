import type { Command } from 'commander';

import { filledNamesArgument } from '../../arguments/argument-parsers.ts';
import { addExamples, addOutputOption } from '../../arguments/command-options.ts';
import { type ProgramState, setAction } from '../../verb-action.ts';
import type { DoctorFlags } from './report.ts';

export function addDoctorVerb(program: Command, state: ProgramState): void {
  const command = program
    .command('doctor')
    .description('Examine the connection and the cluster, and propose the next commands')
    .option('--ignore <ids>', 'findings that you accept, separated by commas', filledNamesArgument)
    .option('--strict', 'also fail if something was not checked');
  addExamples(
    addOutputOption(command),
    ['env-cli doctor', 'env-cli doctor --strict --ignore backups-local -o json'],
    'It changes nothing. Exit codes: 0 no finding, 1 warnings or problems, 5 no connection or no response, 6 no leader.',
  );
  setAction<DoctorFlags>(command, state, async (invocation, _operands, flags) =>
    (await import('./doctor.ts')).doctor(invocation, flags),
  );
}
