import { type Command, Option } from 'commander';

/**
 * | kind | the time | a date alone | the past |
 * |---|---|---|---|
 * | `run` | of a scheduled write | refused | refused |
 * | `deletion` | from which data can be deleted, or `never` | midnight in UTC | refused |
 * | `expiry` | from which a value is reported, or `never` | midnight in UTC | a warning |
 * | `search` | that limits a search | local midnight | – |
 */
export type TimeKind = 'run' | 'deletion' | 'expiry' | 'search';

/** An option with a time. The verb gets a `Date`, or null for `never`. */
export class TimeOption extends Option {
  readonly kind: TimeKind;

  constructor(kind: TimeKind, flags: string, description: string) {
    super(flags, description);
    this.kind = kind;
  }
}

export function givenTimeOptions(command: Command): TimeOption[] {
  return command.options.filter(
    (option): option is TimeOption =>
      option instanceof TimeOption && command.getOptionValue(option.attributeName()) !== undefined,
  );
}
