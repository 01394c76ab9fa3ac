import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { statSync } from 'node:fs';

import { Bursts, quietMsDefault } from '../../consuming/bursts.ts';
import { refusedError, usageError } from '../../errors/cli-error.ts';
import { type InputLimit, readFileWithin } from '../../formats/bounded-input.ts';
import type { Io } from '../../output/io.ts';
import { signalNamed } from '../../processes/signal-name.ts';
import { killTreeOnWindows } from '../../processes/windows-process.ts';

export interface ReloadFlags {
  readonly reloadCommand?: string;
  /** In milliseconds. */
  readonly reloadTimeout?: number;
  readonly reloadPidFile?: string;
  readonly reloadSignal?: string;
}

export type Reload =
  | { readonly kind: 'command'; readonly command: string; readonly timeoutMs: number }
  | { readonly kind: 'signal'; readonly signal: NodeJS.Signals; readonly pidFile: string };

const commandMs = { default: 30_000, max: 3_600_000 } as const;
const pidFileLimit: InputLimit = { bytesMax: 4096, of: 'a pid file', advice: 'Check that this is the right file.' };

/** Null: the options request no reload. */
export function reloadOf({
  reloadCommand: command,
  reloadTimeout,
  reloadPidFile: pidFile,
  reloadSignal,
}: ReloadFlags): Reload | null {
  if (command === undefined && reloadTimeout !== undefined) throw usageError('--reload-timeout requires --reload-command');
  if (pidFile === undefined && reloadSignal !== undefined) throw usageError('--reload-signal requires --reload-pid-file');
  if ((command ?? pidFile)?.trim() === '') throw usageError('--reload-command and --reload-pid-file cannot be empty');
  const timeoutMs = reloadTimeout ?? commandMs.default;
  if (timeoutMs > commandMs.max) throw usageError('--reload-timeout can be at most 1h');
  if (command !== undefined) return { kind: 'command', command, timeoutMs };
  if (pidFile === undefined) return null;
  const signal = signalNamed(reloadSignal ?? 'HUP');
  if (signal === null) throw usageError(`invalid --reload-signal '${reloadSignal}'. Use a name such as HUP or USR1`);
  return { kind: 'signal', signal, pidFile };
}

/** Notifies a program that files of the agent were written or removed. */
export class Reloader {
  readonly #reload: Reload | null;
  readonly #io: Io;
  readonly #log: (line: string) => void;
  #bursts: Bursts | null = null;
  #isPending = false;

  constructor(reload: Reload | null, io: Io, log: (line: string) => void) {
    this.#reload = reload;
    this.#io = io;
    this.#log = log;
  }

  onFileChanged(): void {
    this.#isPending = true;
    this.#bursts?.add();
  }

  /** Reloads after each burst of changes, until `signal` aborts. A slow reload delays only the next one. */
  async run(signal: AbortSignal): Promise<void> {
    this.#bursts = new Bursts(quietMsDefault, signal);
    while (await this.#bursts.next()) await this.flush();
  }

  /** Reloads now if a file has changed. Returns false if that fails. Never rejects. */
  async flush(): Promise<boolean> {
    const reload = this.#reload;
    if (reload === null || !this.#isPending) return true;
    this.#isPending = false;
    try {
      this.#log(`reload: ${reload.kind === 'command' ? await runCommand(this.#io, reload) : sendSignal(reload)}`);
      return true;
    } catch (error) {
      this.#log(`reload failed: ${(error as Error).message}. Fix the cause, and reload the program yourself`);
      return false;
    }
  }
}

async function runCommand({ env }: Io, { command, timeoutMs }: Reload & { kind: 'command' }): Promise<string> {
  // With its own process group, the time limit also ends the children of the shell.
  const detached = process.platform !== 'win32';
  const child = spawn(command, {
    shell: true,
    detached,
    env: { ...env, ENV_CLI_TOKEN: undefined, ENV_CLI_CONNECTION: undefined, ENV_CLI_HEADERS: undefined },
    stdio: ['ignore', 2, 2],
  });
  const [code, signal] = await once(child, 'exit', { signal: AbortSignal.timeout(Math.ceil(timeoutMs)) }).catch(
    (error: Error) => {
      if (error.name !== 'AbortError') throw error;
      if (detached) process.kill(-child.pid!, 'SIGKILL');
      else killTreeOnWindows(child);
      throw refusedError(`the command was killed after --reload-timeout (${timeoutMs / 1000} s)`);
    },
  );
  if (code !== 0) throw refusedError(`the command ended with ${signal ?? `exit code ${code}`}`);
  return 'the command succeeded';
}

/** A program that does not run is no failure, because it reads the files at its start. */
function sendSignal({ signal, pidFile }: Reload & { kind: 'signal' }): string {
  try {
    // A named pipe would block the agent.
    const text = statSync(pidFile).isFile() ? readFileWithin(pidFile, pidFileLimit).toString() : '';
    // Zero and negative numbers would signal whole groups. PostgreSQL writes further lines.
    const pid = /^\s*([1-9]\d{0,8})(?:\s|$)/.exec(text)?.[1];
    if (pid === undefined) throw refusedError(`${pidFile} does not start with a process id`);
    process.kill(Number(pid), signal);
    return `sent ${signal} to process ${pid}`;
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT' || code === 'ESRCH') return `no signal was sent, because ${pidFile} names no running process`;
    throw code === 'EPERM' ? refusedError(`the agent may not signal the process of ${pidFile}`) : error;
  }
}
