import { type Command, Option } from 'commander';

import { wholeDaysArgument } from './argument-parsers.ts';

class ValidityOption extends Option {
  override attributeName(): string {
    return 'days';
  }
}

/** Adds the lifetime of certificates. The verb gets it as `days`. */
export function addValidityOption(command: Command): Command {
  const option = new ValidityOption('--for <duration>', 'lifetime of the certificates in whole days, such as 90d');
  return command.addOption(option.argParser(wholeDaysArgument).default(365, '365d'));
}
