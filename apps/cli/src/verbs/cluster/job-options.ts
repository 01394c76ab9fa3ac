import type { Command } from 'commander';

import { durationArgument } from '../../arguments/argument-parsers.ts';
import { addDryRunOption, addYesOption } from '../../arguments/command-options.ts';

/** Adds the options of all verbs that connect to machines. */
export function addConnectionOptions(command: Command): Command {
  return addYesOption(addDryRunOption(command))
    .option('--ssh-user <name>', 'user on the machines; needs sudo without a password (default: that of the last job, or root)')
    .option('--admin <name>', 'administrator with a certificate in the folder (default: the first one)');
}

/** Adds the options of all verbs that change machines. */
export function addJobOptions(
  command: Command,
  overwriteHelp = 'replace files that were changed on a machine, and keep a copy there',
): Command {
  return addConnectionOptions(command)
    .option('--overwrite', overwriteHelp)
    .option('--wait <duration>', 'time limit for each member (default: 10m)', durationArgument)
    .option('--settle <duration>', 'time for which a member must stay healthy (default: 10s)', (text) =>
      text === '0s' ? 0 : durationArgument(text),
    );
}
