import { existsSync } from 'node:fs';

import { shellWord } from '@env-cli/support';
import type { Command, Option } from 'commander';

import { usageError } from '../../errors/cli-error.ts';
import type { Io } from '../../output/io.ts';
import { programProblem } from '../../processes/program-path.ts';
import { isEnvironmentName, nearestOf, readChoices } from '../../project/choices.ts';

export interface RunArguments {
  readonly words: readonly string[];
  /** Explains a failure, if the user may have meant something else. */
  readonly hint: string | null;
}

/**
 * Adds the dot to `env-cli run -- COMMAND`. Scripts can also have written `env-cli run -- ENVIRONMENT COMMAND`. That form keeps its meaning,
 * unless the user has set up the folder and a program has the name of the environment.
 */
export function completeRunArguments(program: Command, given: readonly string[], env: Io['env']): RunArguments {
  const words = process.platform === 'win32' ? beforePowerShell(program, given, env) : given;
  const { operands, end } = operandsOfRun(program, words);
  if (operands.length === 3) assertCommandIsSeparated(words, { environment: operands[1]!, command: operands[2]! });
  if (operands.length === 3 && !isNoProgram(words[operands[1]!]!, env)) {
    const name = shellWord(words[operands[1]!]!);
    return {
      words,
      hint: `${name} was read as the name of an environment. If it is the command, write 'env-cli run ${process.platform === 'win32' ? '. ' : ''}-- ${name} …'.`,
    };
  }
  if (operands.length !== 1 || words[end] !== '--') return { words, hint: null };
  const [first, second] = words.slice(end + 1);
  if (isEnvironmentName(first) && second !== undefined) {
    const hint = `${first} was read as the name of an environment, because`;
    if (nearestOf(readChoices(env)) === undefined)
      return { words, hint: `${hint} this folder has none. To choose one, run 'env-cli setup'.` };
    if (isNoProgram(first, env)) return { words, hint: `${hint} no such program exists.` };
  }
  return { words: words.toSpliced(end, 0, '.'), hint: null };
}

// Only these programs count as the command without `--`. Any other one, such as prod.bat, can have the name of an environment.
const packageManagers = new Set(['npm', 'npx', 'pnpm', 'yarn']);
const interpreters = new Set(['node', 'python', 'dotnet']);

/** PowerShell starts `env-cli.ps1` of npm without the first `--`, and with `a b` in place of `a,b`. Returns what the user typed. */
function beforePowerShell(program: Command, words: readonly string[], env: Io['env']): readonly string[] {
  const { operands, end } = operandsOfRun(program, words);
  const [, first, second] = operands;
  if (first === undefined) return words;
  const isProgram = (at: number | undefined): boolean => at !== undefined && programProblem(words[at]!, env) === null;
  const isSeparated = second === undefined && words[end] === '--';
  if (!isSeparated && isProgram(first)) {
    const isCommand = packageManagers.has(words[first]!) || (interpreters.has(words[first]!) && !isProgram(second));
    return isCommand ? words.toSpliced(first, 0, '.', '--') : words;
  }
  const listed = words.with(first, words[first]!.replaceAll(' ', ','));
  return isProgram(second) ? listed.toSpliced(second!, 0, '--') : listed;
}

/** A repository can have a folder with the name of an environment. */
function isNoProgram(word: string, env: Io['env']): boolean {
  const problem = programProblem(word, env);
  return problem === 'ENOENT' || (problem !== null && existsSync(`${word}/.`));
}

/**
 * Rejects `env-cli run ENVIRONMENT COMMAND --option` without `--` before the command. The parser would remove the options that it knows, and every
 * later `--`, from the arguments of the command.
 */
function assertCommandIsSeparated(
  args: readonly string[],
  operands: { readonly environment: number; readonly command: number },
): void {
  if (!args.slice(operands.command).some(isOption)) return;
  const [environment, command] = [shellWord(args[operands.environment]!), shellWord(args[operands.command]!)];
  const several = args.includes('--') ? ' Separate several environments by commas, without spaces.' : '';
  const quoted = process.platform === 'win32' ? " In PowerShell, write '--' with its quotes." : '';
  // The message does not contain the arguments of the command, because they may contain a password.
  throw usageError(
    `the command has its own options. Write -- before the command, and the options of env-cli before the --: 'env-cli run ${environment} -- ${command} …'.${several}${quoted}`,
  );
}

/** Returns the positions of `run` and of up to two operands before `--`, and where the search ended. No positions: another verb. */
function operandsOfRun(
  program: Command,
  args: readonly string[],
): { readonly operands: readonly number[]; readonly end: number } {
  const run = program.commands.find((each) => each.name() === 'run');
  const options = [...program.options, ...(run?.options ?? [])];
  const found: number[] = [];
  let index = 0;
  for (; found.length < 3 && index < args.length && args[index] !== '--'; index += 1) {
    const arg = args[index]!;
    if (isOption(arg)) {
      if (options.some((option) => takesNextArgument(option, arg))) index += 1;
      continue;
    }
    found.push(index);
    if (args[found[0]!] !== 'run') return { operands: [], end: index };
  }
  return { operands: found, end: index };
}

/** Like the parser, it treats a negative number as an argument. */
function isOption(arg: string): boolean {
  return arg.length > 1 && arg.startsWith('-') && !/^-(\d+|\d*\.\d+)(e[+-]?\d+)?$/.test(arg);
}

/** Whether the value of an option is the next argument: `--timeout 5s`, not `--timeout=5s`. */
function takesNextArgument({ required, short, long }: Option, arg: string): boolean {
  return required && (arg === short || arg === long);
}
