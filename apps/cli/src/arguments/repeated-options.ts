import { isDeepStrictEqual } from 'node:util';

import type { Command, Option } from 'commander';

/** Lists that their verbs get as one string. `--endpoint` does not add up, because its values can name different clusters. */
const commaLists: ReadonlySet<string> = new Set(['selector', 'replica-locations', 'regions']);

/** Settings that a script or an alias overrides on purpose. */
const overridable: ReadonlySet<string> = new Set(['output', 'timeout', 'color']);

/** Defines the result of a repeated option for all verbs: lists add up, and a second value of any other option is refused. */
export function handleRepeatedOptions(command: Command): void {
  for (const option of command.options) {
    if ((option.required || option.optional) && !option.variadic) option.argParser(repeatableParser(command, option));
  }
  for (const each of command.commands) handleRepeatedOptions(each);
}

type Parser = (text: string, before: unknown) => unknown;

function repeatableParser(command: Command, option: Option): Parser {
  const parse: Parser = option.parseArg ?? ((text) => text);
  let lastText: string | undefined;
  return (text, before) => {
    const [name, value, earlierText] = [option.name(), parse(text, before), lastText];
    lastText = text;
    // False is the result of `--no-NAME`.
    if (earlierText === undefined || before === false) return value;
    // A relative time differs between two parses.
    const isCollected =
      typeof value !== 'number' && !(value instanceof Date) && !isDeepStrictEqual(value, parse(text, undefined));
    if (isCollected || overridable.has(name)) return value;
    if (earlierText === text) return before;
    if (Array.isArray(value)) return [...new Set([before, value].flat())];
    if (commaLists.has(name)) return [before, value].filter((list) => list !== '').join(',');
    // The message contains no value, because that can be a secret.
    return command.error(`error: --${name} takes one value, but is given with two. Remove one, or run the command once for each`);
  };
}
