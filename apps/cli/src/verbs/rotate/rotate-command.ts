import { type Command, Option } from 'commander';

import { addExamples, addOutputOption } from '../../arguments/command-options.ts';
import type { RotateFlags } from '../../programs/rotator/index.ts';
import { setAction, type ProgramState } from '../../verb-action.ts';

function option(flags: string, text: string, ...conflicts: string[]): Option {
  return new Option(flags, text).conflicts(conflicts);
}

export function addRotateVerb(program: Command, state: ProgramState): void {
  const requests = ['now', 'repair', 'retire', 'unretire'];
  const rotate = program
    .command('rotate')
    .description('Replace the password of a database without a failed login')
    .requiredOption('-f, --file <file>', 'the rotation file')
    .addOption(option('--status', 'only show the state and what it waits for', 'dryRun', ...requests))
    .addOption(option('--dry-run', 'check the next step, and change nothing'))
    .addOption(option('--print-setup', 'print the SQL that creates the roles', 'status', 'dryRun', ...requests))
    .addOption(option('--now', 'after a leak: rotate at once, disable the old login and end its connections'))
    .addOption(option('--retire', 'disable the old login without further waiting', 'now', 'repair', 'unretire'))
    .addOption(option('--unretire', 'enable the old login again, until --retire', 'now', 'repair'))
    .addOption(option('--repair', 'start a stopped rotation again; with --dry-run, show the effect on each login'));
  addExamples(
    addOutputOption(rotate),
    [
      'env-cli rotate -f rotation.yaml --print-setup',
      'env-cli rotate -f rotation.yaml',
      'env-cli rotate -f rotation.yaml --status',
      'env-cli rotate -f rotation.yaml --now',
    ],
    `A run executes the steps that are possible, and exits. Run it every few minutes.
The exit code is 1 if the rotation has stopped or is stuck. See docs/security/rotation.md.`,
  );
  setAction<RotateFlags>(rotate, state, async (invocation, _operands, flags) => {
    await (await import('../../programs/rotator/index.ts')).rotate(invocation, flags);
  });
}
