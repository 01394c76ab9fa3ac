import { spawn, type ChildProcess } from 'node:child_process';
import { createInterface } from 'node:readline';

/**
 * Maximum time between the report of the probe and the arrival of the same signal in this process, in milliseconds. On a busy machine, the report
 * can be first.
 */
const signalDelayMsMax = 1000;

/** Prints each signal among its arguments, and an empty line for each line of input. A signal makes `read` fail, as the end of the input does. */
const script = `for name do trap "echo SIG$name; signalled=1" "$name"; done
while signalled=; do if read -r line; then echo; elif [ -z "$signalled" ]; then exit; fi; done`;

/**
 * Detects whether a signal was sent to the whole process group or only to this process. Node does not report this.
 *
 * The probe is a shell in the same process group. It reports a signal to the group, such as Ctrl-C in a terminal, before it replies to later
 * input. The probe ends with this process, because its standard input is then closed.
 */
export class ProcessGroupProbe {
  readonly #signals: readonly NodeJS.Signals[];
  /** Null if `sh` cannot start. */
  #process: ChildProcess | null = null;
  #isClosed = false;
  /** One for each line of input without a reply, oldest first. */
  readonly #replies: (() => void)[] = [];
  /** The signals of the group that no caller has asked for. */
  #reports: { readonly signal: string; readonly atMs: number }[] = [];

  constructor(signals: readonly NodeJS.Signals[]) {
    this.#signals = signals;
    this.#start();
  }

  /** Returns whether the whole process group received `signal`, which this process has just received. Null: unknown. */
  async groupReceived(signal: NodeJS.Signals): Promise<boolean | null> {
    const sinceMs = performance.now() - signalDelayMsMax;
    if (this.#process === null) return null;
    await new Promise<void>((reply) => {
      this.#replies.push(reply);
      this.#process!.stdin!.write('\n');
    });
    this.#reports = this.#reports.filter(({ atMs }) => atMs >= sinceMs);
    const at = this.#reports.findIndex((report) => report.signal === signal);
    if (at === -1) return this.#process === null ? null : false;
    this.#reports.splice(at, 1);
    return true;
  }

  close(): void {
    this.#isClosed = true;
    this.#process?.kill('SIGKILL');
  }

  #start(): void {
    const names = this.#signals.map((signal) => signal.slice('SIG'.length));
    // SIGQUIT can cause a core file. Therefore the probe has no variables except PATH, and does not run in the directory of the user.
    const probe = spawn('sh', ['-c', script, 'env-cli-signal-probe', ...names], {
      cwd: '/',
      env: { PATH: process.env['PATH'] },
      stdio: ['pipe', 'pipe', 'ignore'],
    });
    this.#process = probe;
    probe.once('error', () => this.#onEnd(null));
    probe.once('exit', (_code, signal) => this.#onEnd(signal));
    // A write to a probe that has just ended fails. The exit event contains the result.
    probe.stdin.on('error', () => undefined);
    createInterface(probe.stdout).on('line', (line) => (line === '' ? this.#replies.shift()?.() : this.#record(line)));
  }

  #record(signal: string): void {
    this.#reports.push({ signal, atMs: performance.now() });
  }

  /** A signal ends the probe if it arrives before the traps are set. Without a signal, `sh` does not work, and a new one would end too. */
  #onEnd(signal: NodeJS.Signals | null): void {
    this.#process = null;
    if (signal !== null && !this.#isClosed) {
      this.#record(signal);
      this.#start();
    }
    for (const reply of this.#replies.splice(0)) reply();
  }
}
