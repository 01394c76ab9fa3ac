import { spawn, spawnSync, type ChildProcess, type StdioOptions } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { constants } from 'node:os';
import { getSystemErrorMap } from 'node:util';

import { CliError } from '../errors/cli-error.ts';
import type { ParentChannel } from '../output/io.ts';
import { relayMessages } from './message-relay.ts';
import { isNodeProgram } from './node-program.ts';
import { ProcessTree } from './process-tree.ts';
import { programProblem, windowsProgram } from './program-path.ts';
import { killTreeOnWindows, spawnOnWindows } from './windows-process.ts';

/** The exit codes of a shell: 127 if a command does not exist, 126 if it cannot start. */
const exitCodeNotFound = 127;
const exitCodeNotStarted = 126;

/** The longest string, `NAME=value`, that Linux gives a process (MAX_ARG_STRLEN less the zero byte, with pages of 4 KiB). */
const variableBytesMax = 131_071;

export type ProcessEnv = Readonly<Record<string, string | undefined>>;

/** Has another value at each start of a command that can be restarted. See {@link ProcessTree}. */
const markVariable = 'ENV_CLI_RUN_ID';

export interface ChildOptions {
  /** Time between SIGTERM and SIGKILL, in milliseconds. */
  readonly graceMs: number;
  readonly isRestartable: boolean;
  /** Starts the command with other output streams than those of this process. */
  readonly output?: { spawn(start: (stdio: StdioOptions) => ChildProcess): ChildProcess } | undefined;
  /** A command that is Node.js exchanges messages with this parent. */
  readonly parent?: ParentChannel | undefined;
}

/** A child process that uses the standard streams of this process. */
export class Child {
  readonly #process: ChildProcess;
  readonly #tree: ProcessTree;
  readonly #graceMs: number;
  /** Only such a command is followed by another one, which needs its ports and files. */
  readonly #isRestartable: boolean;
  readonly #sentSignals = new Set<NodeJS.Signals>();
  #treeEnded: Promise<void> | null = null;
  /** The exit code, as a shell reports it. If a signal of this program ended a restartable command, the processes that it left have ended too. */
  readonly exited: Promise<number>;

  private constructor(command: ChildProcess, mark: string | null, { graceMs, parent }: ChildOptions) {
    this.#process = command;
    this.#graceMs = graceMs;
    this.#isRestartable = mark !== null;
    this.#tree = new ProcessTree(() => ((command.exitCode ?? command.signalCode) === null ? (command.pid ?? null) : null), mark);
    const relayed = parent && command.pid !== undefined ? relayMessages(parent, command, mark === null) : null;
    this.exited = new Promise((resolve) => {
      command.once('exit', (code, signal) => resolve(this.#afterExit(code, signal ?? 'SIGKILL').finally(() => relayed)));
    });
  }

  /** Starts a command. Throws {@link CliError} with the exit code of a shell if the system does not start it. */
  static async start([file = '', ...args]: readonly string[], env: ProcessEnv, options: ChildOptions): Promise<Child> {
    const id = options.isRestartable ? randomUUID() : null;
    // Another program could write text to the channel, or pass on NODE_CHANNEL_FD without it, which aborts Node.js.
    const parent = options.parent && isNodeProgram(file, env) ? options.parent : undefined;
    try {
      // Node reports some system errors with an event, and throws the others.
      const start = (stdio: StdioOptions): ChildProcess =>
        spawnCommand(file, args, { ...env, ...(id === null ? {} : { [markVariable]: id }) }, parent ? withChannel(stdio) : stdio);
      const command = options.output?.spawn(start) ?? start('inherit');
      const child = new Child(command, id === null ? null : `${markVariable}=${id}`, { ...options, parent });
      await once(command, 'spawn');
      return child;
    } catch (error) {
      throw error instanceof CliError ? error : toStartError(error as NodeJS.ErrnoException, file, env);
    }
  }

  /** Signals only the command. Windows has no signals, so the command and its processes are killed there. */
  signal(signal: NodeJS.Signals): void {
    if (process.platform === 'win32') return killTreeOnWindows(this.#process);
    // The signal can end a wrapper such as npm or sh, whose children would then be unknown.
    if (this.#isRestartable) this.#tree.scan();
    this.#sentSignals.add(signal);
    this.#process.kill(signal);
  }

  /** Ends the command and the processes that it started: with SIGTERM, and with SIGKILL after the grace period. */
  async stop(): Promise<void> {
    this.signal('SIGTERM');
    const timer = setTimeout(() => this.signal('SIGKILL'), this.#graceMs);
    try {
      await Promise.all([this.#endTree(), this.exited]);
    } finally {
      clearTimeout(timer);
    }
  }

  async #afterExit(code: number | null, signal: NodeJS.Signals): Promise<number> {
    const sent = this.#sentSignals;
    const wasEnded = sent.has('SIGTERM') || sent.has('SIGINT') || (code === null && sent.has(signal));
    if (wasEnded && this.#isRestartable) await this.#endTree();
    // If a signal ended the command, a shell reports 128 plus the signal number.
    return code ?? 128 + constants.signals[signal];
  }

  #endTree(): Promise<void> {
    this.#treeEnded ??= this.#tree.end(this.#graceMs);
    return this.#treeEnded;
  }
}

function withChannel(stdio: StdioOptions): StdioOptions {
  return [...(typeof stdio === 'string' ? [stdio, stdio, stdio] : stdio), 'ipc'];
}

function spawnCommand(file: string, args: readonly string[], env: ProcessEnv, stdio: StdioOptions): ChildProcess {
  if (process.platform !== 'win32') return spawn(file, args, { env, stdio });
  // cross-spawn would pass an unknown command to cmd.exe, and report it only afterwards.
  const path = windowsProgram(file, env);
  if (path === null) throw toStartError({ code: programProblem(file, env) ?? 'ENOENT' }, file, env);
  return spawnOnWindows(file, path, args, env, stdio);
}

/** Checks that the system can start a command with these variables, without running it. Throws the same errors as {@link Child.start}. */
export function assertStartable([file = '', ...args]: readonly string[], env: ProcessEnv): void {
  // The limits depend on the system and on `ulimit`. This test process has the same arguments and variables, and ends immediately.
  const { error } = spawnSync(process.execPath, ['--version', ...args], { env: { ...env }, stdio: 'ignore' });
  if (error !== undefined) throw toStartError(error as NodeJS.ErrnoException, file, env);
  const code = programProblem(file, env);
  if (code !== null) throw toStartError({ code }, file, env);
}

type StartFailure = Pick<NodeJS.ErrnoException, 'code' | 'errno'>;

function toStartError(failure: StartFailure, file: string, env: ProcessEnv): CliError {
  const exitCode = failure.code === 'ENOENT' ? exitCodeNotFound : exitCodeNotStarted;
  return new CliError(exitCode, `cannot start '${file}': ${reasonOf(failure, file, env)}`);
}

function reasonOf({ code, errno }: StartFailure, file: string, env: ProcessEnv): string {
  if (code === 'E2BIG') return tooLargeReason(env);
  if (process.platform === 'win32' && errno === undefined) {
    if (code === 'ENOENT') return "the command does not exist. Write 'cmd /c' before a command of cmd.exe, such as echo or dir";
    if (code === 'EACCES') return "it is no program and no batch file. Name its interpreter, as in 'node script.js'";
  }
  if (code === 'EACCES') return 'the file is not executable for you';
  if (code !== 'ENOENT') return getSystemErrorMap().get(errno ?? 0)?.[1] ?? 'the system reported no reason';
  // The system reports a missing interpreter with the same error code.
  const isThere = file.includes('/') && existsSync(file);
  if (isThere) return 'the interpreter in its first line does not exist';
  return `the command does not exist${file.includes(' ') ? ". Write 'sh -c' before a line for a shell" : ''}`;
}

function tooLargeReason(env: ProcessEnv): string {
  const sizes = Object.entries(env).map(([name, value]) => ({ name, bytes: Buffer.byteLength(`${name}=${value ?? ''}`) }));
  const tooLong = process.platform === 'linux' ? sizes.filter(({ bytes }) => bytes > variableBytesMax) : [];
  const next = 'Pass long values as files with --secret-file NAME, or select variables with --only.';
  if (tooLong.length > 0) {
    const names = tooLong.map(({ name, bytes }) => `${name} (${bytes} bytes)`).join(', ');
    return `${names} is too long. The limit is ${variableBytesMax} bytes for each variable, including its name. ${next}`;
  }
  const bytes = sizes.reduce((sum, size) => sum + size.bytes, 0);
  return `its variables (${bytes} bytes) and arguments exceed the limit of the system. ${next}`;
}
