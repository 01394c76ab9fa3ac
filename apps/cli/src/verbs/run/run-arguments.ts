import { shellWord } from '@env-cli/support';
import type { Command, Option } from 'commander';

import { usageError } from '../../errors/cli-error.ts';

/**
 * Rejects `env-cli run ENVIRONMENT COMMAND --option` without `--` before the command. The parser would remove the options that it knows, and every
 * later `--`, from the arguments of the command.
 */
export function assertCommandIsSeparated(program: Command, args: readonly string[]): void {
  const operands = operandsOfRun(program, args);
  if (operands === null || !args.slice(operands.command).some(isOption)) return;
  const [environment, command] = [shellWord(args[operands.environment]!), shellWord(args[operands.command]!)];
  // The message does not contain the arguments of the command, because they may contain a password.
  throw usageError(
    `the command has its own options. Write -- before the command, and the options of env-cli before the --: 'env-cli run ${environment} -- ${command} …'.`,
  );
}

/** Returns the positions of the environment and the command of `run`. Null: another verb, or `--` comes before the command. */
function operandsOfRun(
  program: Command,
  args: readonly string[],
): { readonly environment: number; readonly command: number } | null {
  const run = program.commands.find((each) => each.name() === 'run');
  const options = [...program.options, ...(run?.options ?? [])];
  const found: number[] = [];
  for (let index = 0; index < args.length && args[index] !== '--'; index += 1) {
    const arg = args[index]!;
    if (isOption(arg)) {
      if (options.some((option) => takesNextArgument(option, arg))) index += 1;
      continue;
    }
    found.push(index);
    if (args[found[0]!] !== 'run') return null;
    if (found.length === 3) return { environment: found[1]!, command: found[2]! };
  }
  return null;
}

/** Like the parser, it treats a negative number as an argument. */
function isOption(arg: string): boolean {
  return arg.length > 1 && arg.startsWith('-') && !/^-(\d+|\d*\.\d+)(e[+-]?\d+)?$/.test(arg);
}

/** Whether the value of an option is the next argument: `--token T`, not `--token=T`. */
function takesNextArgument({ required, short, long }: Option, arg: string): boolean {
  return required && (arg === short || arg === long);
}
