import { spawn, spawnSync, type ChildProcess, type StdioOptions } from 'node:child_process';
import { basename, join } from 'node:path';

import crossSpawn from 'cross-spawn';

import { usageError } from '../errors/cli-error.ts';
import type { Io } from '../output/io.ts';

const killMsMax = 10_000;

/** Starts the program or batch file that `file` names and that is at `path`. */
export function spawnOnWindows(
  file: string,
  path: string,
  args: readonly string[],
  env: Io['env'],
  stdio: StdioOptions = 'inherit',
): ChildProcess {
  const options = { env, stdio };
  // cross-spawn would use cmd.exe for the programs of the Microsoft Store, because it cannot read their files.
  if (!/\.(?:bat|cmd)$/i.test(path)) return spawn(path, args, options);
  const at = unsafeBatchArgument(args);
  // cmd.exe finds the same file by its name and ending, so a folder such as `Program Files` needs no escapes.
  const command = file.replace(/[^\\/]*$/, () => basename(path));
  if (at === -1) return crossSpawn(command, args, options);
  // The argument can be a password.
  throw usageError(
    `${path} is a batch file, and cmd.exe would change or run a part of its argument ${at + 1}. Pass this text in a variable, or start the program itself, as in 'node script.js'.`,
  );
}

/** The index of the first argument that the quoting of cross-spawn does not protect, or -1. */
export function unsafeBatchArgument(args: readonly string[]): number {
  let isQuoted = false;
  return args.findIndex((arg, at) => {
    // cmd.exe ends the command at a line break, and expands `%NAME:a=b%` despite escapes. cross-spawn doubles only one backslash.
    if (/[\r\n]|\\\\(?:"|$)/.test(arg)) return true;
    if (/%[A-Za-z_][\w.-]*:/.test(arg) && /:.*=.*%/.test(args.slice(at).join(' '))) return true;
    // A batch file parses its arguments again. Each quote then ends or starts the protection, also for the later arguments.
    for (const character of `"${arg}"`) {
      if (character === '"') isQuoted = !isQuoted;
      else if (!isQuoted && '&|<>^'.includes(character)) return true;
    }
    return false;
  });
}

/** Kills a process with its descendants. The process of a batch file is only cmd.exe. */
export function killTreeOnWindows(child: ChildProcess): void {
  // Another process can have the id of one that has ended.
  if ((child.exitCode ?? child.signalCode) !== null) return;
  spawnSync(systemProgram('taskkill.exe'), ['/pid', String(child.pid), '/t', '/f'], { stdio: 'ignore', timeout: killMsMax });
  child.kill('SIGKILL');
}

/** Without its full path, Windows would look for the program in the current folder first. */
export function systemProgram(name: string): string {
  return join(process.env['SystemRoot'] ?? 'C:\\Windows', 'System32', name);
}
