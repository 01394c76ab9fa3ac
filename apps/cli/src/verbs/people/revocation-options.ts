import type { Command } from 'commander';

import { durationArgument } from '../../arguments/argument-parsers.ts';
import type { ConfirmFlags } from '../../arguments/confirm.ts';
import { TimeOption } from '../../arguments/time-option.ts';

export interface RevocationFlags extends ConfirmFlags {
  readonly since?: Date;
  /** Milliseconds. */
  readonly keepTokens?: number;
}

/** `prefix` begins the text of each option. */
export function addRevocationOptions(command: Command, prefix = ''): Command {
  const sinceText = 'also end the tokens, grants and logins of others that were made since this time, such as 2h or 2027-01-09';
  return command
    .addOption(new TimeOption('search', '--since <time>', `${prefix}${sinceText}`))
    .option(
      '--keep-tokens <duration>',
      `${prefix}let these tokens work for this time, at most 7d, while you replace them`,
      durationArgument,
    );
}
