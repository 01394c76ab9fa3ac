import { spawn } from 'node:child_process';
import { once } from 'node:events';

export interface Outcome {
  /** Null if the program was killed. */
  readonly exitCode: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

export interface ProgramOptions {
  readonly cwd?: string;
  readonly env?: NodeJS.ProcessEnv;
  readonly input?: string;
  /** Gets each line of the standard error. If it returns true, SIGKILL ends the program and its children. */
  readonly killsAt?: (line: string) => boolean;
}

/** Runs a program to its end, without blocking this process. */
export async function runProgram([program, ...args]: readonly string[], options: ProgramOptions = {}): Promise<Outcome> {
  const { cwd, env, input = '', killsAt } = options;
  const child = spawn(program!, args, { cwd, env, detached: killsAt !== undefined });
  let [stdout, stderr, lineCount, isKilled] = ['', '', 0, false];
  child.stdin.on('error', () => {}).end(input);
  child.stdout.setEncoding('utf8').on('data', (text: string) => (stdout += text));
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    stderr += text;
    if (killsAt === undefined || isKilled || child.exitCode !== null) return;
    const lines = stderr.split('\n').slice(lineCount, -1);
    lineCount += lines.length;
    if (lines.some((line) => killsAt(line))) isKilled = process.kill(-child.pid!, 'SIGKILL');
  });
  const [exitCode] = (await once(child, 'close')) as [number | null];
  return { exitCode, stdout, stderr };
}

/** Returns the standard output of a program, or throws an error with both outputs. */
export async function outputOf(command: readonly string[], options: ProgramOptions = {}): Promise<string> {
  const { exitCode, stdout, stderr } = await runProgram(command, options);
  if (exitCode !== 0) throw new Error(`${command.at(-1)} (exit code ${exitCode}): ${stderr}${stdout}`);
  return stdout;
}
