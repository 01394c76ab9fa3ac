import { type ChildProcessByStdio, spawn } from 'node:child_process';
import type { Readable } from 'node:stream';
import { fileURLToPath } from 'node:url';

import { withMemberSettings } from '@env-cli/server';

/** Delay before a killed member is started again, in milliseconds: long enough to see the effect of its absence. */
export const restartMs = 2_000;

/**
 * A member that is killed more often than this within {@link restartWindowMs} is not restarted, because it would probably be
 * killed again.
 */
export const restartsMax = 5;
const restartWindowMs = 60_000;

/** Windows has no signals. The Task Manager and `taskkill` give a process the first code, and `Stop-Process` the second. */
const killedCodesOfWindows: readonly (number | null)[] = [1, 0xffff_ffff];

/** When all members stop, a slow one can see the end of its leader before its own signal. That is no fault. */
const stoppedLeaderField = ' code=leader-stopped';

/** How a process ended. */
export interface End {
  /** Null: a signal ended it. */
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
  /** False if it ended by itself. */
  readonly wasKilled: boolean;
  /** Last line of its output. */
  readonly lastLine: string;
}

export interface TrialMemberOptions {
  /** For messages, such as `member 1`. */
  readonly name: string;
  /** Path of the Node.js program that runs it. */
  readonly node: string;
  readonly flags: readonly string[];
  /** Defaults to the variables of this process. */
  readonly env?: NodeJS.ProcessEnv | undefined;
  /** Called each time that its process has ended. */
  readonly onEnd: (member: TrialMember, end: End) => void;
}

/** One member of a trial cluster: its process, and the next process after a kill. */
export class TrialMember {
  readonly name: string;
  readonly #options: TrialMemberOptions;
  /** Times of its restarts, by the clock of this process. */
  #restartsMs: number[] = [];
  #process: ChildProcessByStdio<null, Readable, Readable> | null = null;
  #ended = Promise.resolve();
  #timer: NodeJS.Timeout | undefined;
  #isStopping = false;

  constructor(options: TrialMemberOptions) {
    this.name = options.name;
    this.#options = options;
  }

  get pid(): number | undefined {
    return this.#process?.pid;
  }

  /** Resolves when the member accepts calls. Never resolves if the member ends first. */
  start(): Promise<void> {
    const program = fileURLToPath(import.meta.resolve('@env-cli/server/main'));
    const { env = process.env } = this.#options;
    // A process group of its own: Ctrl-C reaches this process only, which then stops the members gracefully. The members stop by
    // themselves when this process ends.
    const start = withMemberSettings({ execArgv: ['--disable-warning=ExperimentalWarning'], env });
    const child = spawn(this.#options.node, [...start.execArgv, program, ...this.#options.flags], {
      stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
      env: start.env,
      detached: true,
      windowsHide: true,
    }) as ChildProcessByStdio<null, Readable, Readable>;
    this.#process = child;
    let lastLine = '';
    let hasAnnouncedEnd = false;
    for (const stream of [child.stdout, child.stderr])
      onLines(stream, (line) => {
        if (this.#isStopping && line.includes(stoppedLeaderField)) return;
        lastLine = line;
        process.stderr.write(`${this.name} | ${line}\n`);
      });
    this.#ended = new Promise((ended) => {
      // `exit` would be too early: only `close` comes after the last output.
      child.once('close', (code: number | null, signal: NodeJS.Signals | null) => {
        this.#process = null;
        ended();
        const wasKilled =
          signal !== null || (process.platform === 'win32' && !hasAnnouncedEnd && killedCodesOfWindows.includes(code));
        this.#options.onEnd(this, { code, signal, wasKilled, lastLine });
      });
    });
    return new Promise((isReady) => {
      child.on('message', ({ kind }: { readonly kind: string }) => {
        if (kind === 'ending') hasAnnouncedEnd = true;
        else isReady();
      });
    });
  }

  /** Starts the member again after {@link restartMs}. Returns false if that happened too often already. */
  restart(onReady: () => void): boolean {
    const nowMs = performance.now();
    this.#restartsMs = this.#restartsMs.filter((restartedMs) => nowMs - restartedMs < restartWindowMs);
    if (this.#restartsMs.length >= restartsMax) return false;
    this.#restartsMs.push(nowMs);
    this.#timer = setTimeout(() => void this.start().then(onReady), restartMs);
    return true;
  }

  /** Resolves when its process has ended. */
  stop(): Promise<void> {
    this.#isStopping = true;
    clearTimeout(this.#timer);
    // Every signal kills a process on Windows. The message fails only if the member has just ended.
    if (process.platform === 'win32') this.#process?.send('stop', () => undefined);
    else this.#process?.kill('SIGTERM');
    return this.#ended;
  }
}

/** Passes the output on by whole lines, so that lines of several members do not mix. */
function onLines(stream: NodeJS.ReadableStream, onLine: (line: string) => void): void {
  let rest = '';
  stream.setEncoding('utf8');
  stream.on('data', (text: string) => {
    const lines = (rest + text).split('\n');
    rest = lines.pop()!;
    for (const line of lines) onLine(line);
  });
  stream.on('end', () => {
    if (rest !== '') onLine(rest);
  });
}
