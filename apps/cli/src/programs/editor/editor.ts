import { spawn } from 'node:child_process';
import { accessSync, constants as access, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { constants, tmpdir } from 'node:os';
import { join } from 'node:path';

import { decodeUserFile, notTextProblem } from '@env-cli/support';

import { CliError, refusedError } from '../../errors/cli-error.ts';
import { inputLimits, readFileWithin } from '../../formats/bounded-input.ts';
import type { Io } from '../../output/io.ts';
import { systemProgram } from '../../processes/windows-process.ts';

/** Exit codes of a shell: 126 if it cannot start a command, 127 if the command does not exist. */
const notStartedExitCodes: readonly (number | null)[] = [126, 127];

/** Signals that end the program. The program removes the file first. */
const terminationSignals = ['SIGTERM', 'SIGHUP'] as const;

/** Signals from the keyboard. Only the editor handles them. */
const keyboardSignals = ['SIGINT', 'SIGQUIT'] as const;

/**
 * Opens a text in the editor of the user, and returns the text that the user saved.
 *
 * The text can contain secrets. Only the owner can read its file and enter its directory, which also holds the backup copies of the editor. The
 * directory is removed as soon as the editor ends.
 *
 * `name`: file name. Its extension tells the editor the format.
 */
export async function editInEditor(io: Io, name: string, text: string): Promise<string> {
  const folder = mkdtempSync(join(parentFolder(io.env), 'env-cli-edit-'));
  const remove = (): void => rmSync(folder, { recursive: true, force: true });
  const stopListening = onTermination(remove);
  try {
    const path = join(folder, name);
    writeFileSync(path, text, { mode: 0o600 });
    await edit(io, path);
    return readEditedFile(path);
  } finally {
    remove();
    stopListening();
  }
}

/** Prefers a file system in memory, so that the text is never written to a disk. */
function parentFolder(env: Io['env']): string {
  // Every user of Windows can create C:\dev\shm.
  if (process.platform === 'win32') return tmpdir();
  return [env['XDG_RUNTIME_DIR'] ?? '', '/dev/shm'].find(isWritable) ?? tmpdir();
}

function isWritable(folder: string): boolean {
  if (folder === '') return false;
  try {
    accessSync(folder, access.W_OK | access.X_OK);
    return true;
  } catch {
    return false;
  }
}

/** Calls `work` before a signal ends the program. Returns a function that removes the handler. */
function onTermination(work: () => void): () => void {
  const listeners = terminationSignals.map((signal) => {
    const listener = (): void => {
      work();
      process.exit(128 + constants.signals[signal]);
    };
    process.on(signal, listener);
    return () => process.off(signal, listener);
  });
  return () => {
    for (const off of listeners) off();
  };
}

/** These editors open a window and exit immediately without the option. The file would be removed while the user edits it. */
const waitOptions: ReadonlyMap<string, string> = new Map([
  ['code', '--wait'],
  ['code-insiders', '--wait'],
  ['codium', '--wait'],
  ['cursor', '--wait'],
  ['subl', '--wait'],
  ['zed', '--wait'],
  ['mate', '--wait'],
  ['kate', '--block'],
  ['gvim', '--nofork'],
]);

/** Adds the option that makes an editor wait, if the command needs it and does not have it. */
export function withWaitOption(command: string): string {
  const [program = '', ...options] = command.match(/"[^"]*"|'[^']*'|(?:\\ |\S)+/g) ?? [];
  const option = waitOptions.get(program.toLowerCase().replace(/^.*[\\/]|\.(?:exe|cmd)\b|["']/g, ''));
  const hasWaitOption = options.some((each) => /^(?:--wait|--block|--nofork|-[wbf])$/.test(each));
  return option === undefined || hasWaitOption ? command : `${command} ${option}`;
}

async function edit(io: Io, path: string): Promise<void> {
  const { env } = io;
  const standard = process.platform === 'win32' ? systemProgram('notepad.exe') : 'vi';
  const command = withWaitOption([env['VISUAL'], env['EDITOR'], standard].find((each) => each !== undefined && each !== '')!);
  const code = await run(io, command, path);
  if (notStartedExitCodes.includes(code))
    throw refusedError(`cannot start the editor '${command}'. Set VISUAL or EDITOR. Nothing was written.`);
  if (code !== 0) throw refusedError(`the editor '${command}' ended with exit code ${code}. Nothing was written.`);
}

/** The command can have arguments, as in `code --wait`. A shell splits it, and the file is the last argument. */
async function run(io: Io, command: string, path: string): Promise<number | null> {
  for (const signal of keyboardSignals) process.on(signal, ignore);
  try {
    return await new Promise<number | null>((resolve, reject) => {
      const options = { stdio: 'inherit', env: { ...io.env } } as const;
      const child =
        process.platform === 'win32'
          ? spawn(`${command} "${path}"`, { ...options, shell: true })
          : spawn('sh', ['-c', `${command} "$@"`, command, path], options);
      child.once('error', reject);
      child.once('exit', resolve);
    });
  } finally {
    for (const signal of keyboardSignals) process.off(signal, ignore);
  }
}

function readEditedFile(path: string): string {
  try {
    const text = decodeUserFile(readFileWithin(path, inputLimits.variables));
    if (text === null) throw refusedError(`the edited file: ${notTextProblem}. Nothing was written.`);
    // Editors on Windows can add CRLF. The document has carriage returns of values only as escapes.
    return text.replaceAll('\r\n', '\n');
  } catch (error) {
    if (error instanceof CliError) throw error;
    throw refusedError('the editor removed the file. Nothing was written.');
  }
}

function ignore(): void {}
