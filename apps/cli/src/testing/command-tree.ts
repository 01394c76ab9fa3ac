import { Readable } from 'node:stream';

import type { Command } from 'commander';

import { wordsOf } from '../help/verb-groups.ts';
import { loadProgram } from '../program.ts';

const createProgram = await loadProgram();
const withVerbs = (command: Command): Command[] => [command, ...command.commands.flatMap(withVerbs)];

/** A new program, followed by all its verbs. `messages` collects their output. */
export function commandsOf(messages: string[] = []): Command[] {
  const sink = { write: (text: string) => messages.push(text) > 0 };
  const io = {
    env: {},
    stdout: sink,
    stderr: sink,
    stdin: Readable.from([]),
    now: () => new Date(0),
    interrupted: new AbortController().signal,
  };
  return withVerbs(createProgram({ io, invocation: null, verb: '', exitCode: 0, color: 'auto' }));
}

/**
 * Parses a command line without running its verb. Throws if the parser refuses it. Reused `commands` save time for many lines, but
 * then an option of an earlier line counts as repeated.
 */
export function parseLine(
  line: string,
  commands: readonly Command[] = commandsOf(),
): {
  readonly verb: string;
  readonly operands: readonly unknown[];
  readonly flags: object;
} {
  const called: Command[] = [];
  for (const verb of commands) {
    if (verb.commands.length === 0 || verb.registeredArguments.length > 0) verb.action(() => void called.push(verb));
  }
  commands[0]!.parse(line.split(' '), { from: 'user' });
  const verb = called[0]!;
  return { verb: wordsOf(verb), operands: verb.processedArgs, flags: verb.optsWithGlobals() };
}
