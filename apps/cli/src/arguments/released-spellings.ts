/** Options that had another name in a release. Scripts can still use that name, but help and completion do not show it. */
import { type Command, Option } from 'commander';

import { daysArgument, wholeDaysArgument } from './argument-parsers.ts';

/** An option that shares the name of its value with another one, so that a verb sees only one spelling. */
class Spelling extends Option {
  readonly #attribute: string;

  constructor(attribute: string, flags: string, description?: string) {
    super(flags, description);
    this.#attribute = attribute;
  }

  override attributeName(): string {
    return this.#attribute;
  }
}

/** For a verb with `--reason` that was released with `--why`. */
export function whyAlias(): Option {
  return new Spelling('reason', '--why <text>').hideHelp();
}

/** For a verb with `--yes` that was released with `--apply`. */
export function applyAlias(): Option {
  return new Spelling('yes', '--apply').hideHelp();
}

/** The verb gets the value as `token`. */
export function addConsistencyTokenOption(command: Command): Command {
  const text = 'read a state at least as new as the response with this token, which -o json shows';
  return command
    .addOption(new Spelling('token', '--consistency-token <token>', text))
    .addOption(new Option('--token <token>').hideHelp());
}

/** Adds the lifetime of certificates. The verb gets it as `days`. */
export function addValidityOption(command: Command): Command {
  const option = new Spelling('days', '--for <duration>', 'lifetime of the certificates in whole days, such as 90d');
  return command
    .addOption(option.argParser(wholeDaysArgument).default(365, '365d'))
    .addOption(new Option('--days <number>').argParser(daysArgument).hideHelp());
}

/** Lets `--force` of a verb take the reason as its value. Beside `--reason` it takes none, because the next word can be an argument. */
export function acceptReasonAfterForce(verb: Command): void {
  const force = verb.options.find(({ long }) => long === '--force')!;
  verb.parent!.hook('preSubcommand', ({ args }) => {
    force.optional = !args.some((word) => /^--reason(=|$)/.test(word));
  });
}
