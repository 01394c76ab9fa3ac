import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { constants } from 'node:os';

import { until } from '@env-cli/support/testing';

import { isAlive, killDescendants } from '../support/descendants.ts';
import { atEnd } from './lifetime.ts';

const outputCharactersMax = 32 * 2 ** 20;
const shownCharactersMax = 2_000;

/** The end of a command. */
export class Result {
  /** For a program that a signal ended, 128 plus the number of the signal. */
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;

  constructor({ exitCode, stdout, stderr }: Pick<Result, 'exitCode' | 'stdout' | 'stderr'>) {
    this.exitCode = exitCode;
    this.stdout = stdout;
    this.stderr = stderr;
  }

  /** Standard output, and then standard error. Two pipes have no common order, so no test can rely on one. */
  get output(): string {
    return this.stdout + this.stderr;
  }

  /** Throws with both outputs if the command had another exit code. */
  expecting(exitCode: number, command: string): this {
    if (this.exitCode !== exitCode) throw new Error(`${command}\nexited with ${this.exitCode}:\n${this.output}`);
    return this;
  }
}

export interface ProgramOptions {
  /** All variables of the program. Defaults to those of this process. */
  readonly env?: NodeJS.ProcessEnv;
  readonly cwd?: string;
  /** Defaults to an empty input. With null, the test writes to `process.stdin`. */
  readonly stdin?: string | Uint8Array | null;
  /** For a program of a fixture that several tests use. The fixture must end it. Defaults to false. */
  readonly outlivesTest?: boolean;
}

/** A child process. By default, it is killed at the end of the running test, block or file. A failed test shows its output, unless it took the result. */
export class Program {
  readonly process: ChildProcessWithoutNullStreams;
  /** Resolves to the exit code when all output has arrived. */
  readonly exited: Promise<number>;
  stdout = '';
  stderr = '';
  readonly #command: string;
  #hasEnded = false;
  #isResultTaken = false;

  constructor([file, ...args]: readonly string[], { env, cwd, stdin = '', outlivesTest = false }: ProgramOptions = {}) {
    const child = spawn(file!, args, { env, cwd });
    this.process = child;
    this.#command = [file, ...args].join(' ');
    for (const stream of ['stdout', 'stderr'] as const)
      child[stream].setEncoding('utf8').on('data', (text: string) => {
        this[stream] = (this[stream] + text).slice(-outputCharactersMax);
      });
    child.on('error', ({ message }) => (this.stderr += message));
    // A program can end without reading its input.
    child.stdin.on('error', () => undefined);
    if (stdin !== null) child.stdin.end(stdin);
    this.exited = new Promise((resolve) =>
      child.once('close', (code, signal) => {
        this.#hasEnded = true;
        resolve(code ?? 128 + constants.signals[signal!]);
      }),
    );
    if (outlivesTest) return;
    atEnd(
      () => this.kill(),
      () => (this.#isResultTaken ? '' : this.describe()),
    );
  }

  get pid(): number {
    return this.process.pid!;
  }

  get isRunning(): boolean {
    return this.process.exitCode === null && this.process.signalCode === null;
  }

  /** Standard output so far, and then standard error. */
  get output(): string {
    return this.stdout + this.stderr;
  }

  /** Waits until one of the two streams has this text, and returns the match. Rejects with the output if the program ends first. */
  waitFor(wanted: string | RegExp): Promise<readonly string[]> {
    const find = (text: string): readonly string[] | null =>
      typeof wanted === 'string' ? (text.includes(wanted) ? [wanted] : null) : wanted.exec(text);
    return until(() => {
      const found = find(this.stdout) ?? find(this.stderr);
      if (found === null && this.#hasEnded) throw new Error('the program has ended');
      return found;
    }).catch((cause: unknown) => {
      throw new Error(`${String(wanted)} did not appear. ${this.describe()}`, { cause });
    });
  }

  /** Waits for the end. */
  async result(): Promise<Result> {
    const exitCode = await this.exited;
    this.#isResultTaken = true;
    return new Result({ exitCode, stdout: this.stdout, stderr: this.stderr });
  }

  /** Sends a signal to the program alone, and returns the exit code. */
  stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<number> {
    this.process.kill(signal);
    return this.exited;
  }

  /** Kills the program, and on Linux its descendants. */
  async kill(): Promise<void> {
    const descendants = this.isRunning ? killDescendants(this.pid) : [];
    // A descendant that has lost its parent would keep the pipes open.
    for (const stream of this.process.stdio) stream?.destroy();
    await this.stop('SIGKILL');
    await until(() => !descendants.some(isAlive));
  }

  /** The command, its state, and the end of both streams. */
  describe(): string {
    const tails = (['stdout', 'stderr'] as const).map((stream) => `${stream}: ${this[stream].slice(-shownCharactersMax)}`);
    const state = this.isRunning ? 'is running' : `has ended with ${this.process.signalCode ?? this.process.exitCode}`;
    return [`${this.#command} ${state}. Its output ends with:`, ...tails].join('\n');
  }
}

/** Runs a program to its end, with any exit code. */
export function attemptProgram(command: readonly string[], options?: ProgramOptions): Promise<Result> {
  return new Program(command, options).result();
}

/** Runs a program to its end. Throws with its output unless it succeeds. */
export async function runProgram(command: readonly string[], options?: ProgramOptions): Promise<Result> {
  return (await attemptProgram(command, options)).expecting(0, command.join(' '));
}
