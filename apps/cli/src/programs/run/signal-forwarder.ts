import { isatty } from 'node:tty';

import type { Child } from '../../processes/child.ts';
import { ProcessGroupProbe } from './process-group-probe.ts';

/** Signals that suspend a job. Servers give them other meanings: gunicorn adds a worker on SIGTTIN, and Sidekiq takes no more jobs after SIGTSTP. */
const suspendingSignals: readonly NodeJS.Signals[] = ['SIGTSTP', 'SIGTTIN', 'SIGTTOU'];

/** Signals that are forwarded to the command. The others report an event of this process itself, or cannot be handled. */
const forwardedSignals: readonly NodeJS.Signals[] = [
  ...(['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT', 'SIGUSR1', 'SIGUSR2', 'SIGWINCH', 'SIGALRM', 'SIGABRT', 'SIGCONT'] as const),
  ...suspendingSignals,
  ...(process.platform === 'linux' ? (['SIGPWR'] as const) : []),
];

/** Windows sends these events to every process of the console. Forwarding one would kill the command while it cleans up. */
const consoleSignals: readonly NodeJS.Signals[] = ['SIGINT', 'SIGBREAK', 'SIGHUP'];

/** Signals that a terminal sends to its whole foreground process group. */
const terminalSignals = new Set<NodeJS.Signals>(['SIGINT', 'SIGHUP', 'SIGQUIT', ...suspendingSignals]);

/** Signals that usually end a program. */
const endingSignals = new Set<NodeJS.Signals>(['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT', 'SIGBREAK']);

/** Forwards a signal to the running command only if the command has not received it, so that it receives each signal exactly once. */
export class SignalForwarder {
  readonly #groupProbe = process.platform === 'win32' ? null : new ProcessGroupProbe(forwardedSignals);
  readonly #signals = process.platform === 'win32' ? consoleSignals : forwardedSignals;
  readonly #listener = (signal: NodeJS.Signals): void => void this.#onSignal(signal);
  /** Rises when this process continues, which ends all earlier requests to suspend it. */
  #continuations = 0;
  #child: Child | null = null;
  #endingAtMs = -Infinity;

  constructor() {
    for (const signal of this.#signals) process.on(signal, this.#listener);
  }

  /**
   * Whether a signal has asked the program to end since this time of `performance.now()`. SIGTERM counts for ever. A command can outlive the
   * other signals: SIGHUP makes a server reload, and SIGINT interrupts the input of an interactive program.
   */
  isEndingSince(timeMs: number): boolean {
    return this.#endingAtMs >= timeMs;
  }

  /** Sets the command that gets the signals from now on. */
  forwardTo(child: Child): void {
    this.#child = child;
  }

  close(): void {
    for (const signal of this.#signals) process.off(signal, this.#listener);
    this.#groupProbe?.close();
  }

  async #onSignal(signal: NodeJS.Signals): Promise<void> {
    if (endingSignals.has(signal))
      this.#endingAtMs = Math.max(this.#endingAtMs, signal === 'SIGTERM' ? Infinity : performance.now());
    if (this.#groupProbe === null) return;
    if (signal === 'SIGCONT') this.#continuations++;
    const continuations = this.#continuations;
    const groupReceived = (await this.#groupProbe.groupReceived(signal)) ?? mayBeFromTerminal(signal);
    const suspends = suspendingSignals.includes(signal);
    if (suspends && continuations !== this.#continuations) return;
    // The command is in the same process group. If the group received the signal, the command has it too.
    if (!groupReceived) this.#child?.signal(signal);
    else if (suspends) this.#suspend(signal);
  }

  /** Has the default effect of the signal, so that the shell sees a stopped job. Returns when the job continues. */
  #suspend(signal: NodeJS.Signals): void {
    process.off(signal, this.#listener);
    process.kill(process.pid, signal);
    process.on(signal, this.#listener);
    this.#continuations++;
  }
}

/** A guess for systems without `sh`, such as small container images. */
function mayBeFromTerminal(signal: NodeJS.Signals): boolean {
  return terminalSignals.has(signal) && [0, 1, 2].some((descriptor) => isatty(descriptor));
}
