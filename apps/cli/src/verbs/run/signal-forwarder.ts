import { isatty } from 'node:tty';

import type { Child } from './child.ts';
import { ProcessGroupProbe } from './process-group-probe.ts';

/** Signals that are forwarded to the command. */
const forwardedSignals: readonly NodeJS.Signals[] = ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT', 'SIGUSR1', 'SIGUSR2'];

/** Windows sends these events to every process of the console. Forwarding one would kill the command while it cleans up. */
const consoleSignals: readonly NodeJS.Signals[] = ['SIGINT', 'SIGBREAK', 'SIGHUP'];

/** Signals that a terminal sends to its whole foreground process group. */
const terminalSignals = new Set<NodeJS.Signals>(['SIGINT', 'SIGHUP', 'SIGQUIT']);

/** Signals that usually end a program. */
const endingSignals = new Set<NodeJS.Signals>(['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT', 'SIGBREAK']);

/** Forwards a signal to the running command only if the command has not received it, so that it receives each signal exactly once. */
export class SignalForwarder {
  readonly #groupProbe = process.platform === 'win32' ? null : new ProcessGroupProbe();
  readonly #removeListeners: readonly (() => void)[];
  #child: Child | null = null;
  #endingAtMs = -Infinity;

  constructor() {
    this.#removeListeners = (process.platform === 'win32' ? consoleSignals : forwardedSignals).map((signal) => {
      const listener = (): void => void this.#onSignal(signal);
      process.on(signal, listener);
      return () => process.off(signal, listener);
    });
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
    for (const removeListener of this.#removeListeners) removeListener();
    this.#groupProbe?.close();
  }

  async #onSignal(signal: NodeJS.Signals): Promise<void> {
    if (endingSignals.has(signal))
      this.#endingAtMs = Math.max(this.#endingAtMs, signal === 'SIGTERM' ? Infinity : performance.now());
    if (this.#groupProbe === null) return;
    const groupReceived = await this.#groupProbe.groupReceived(signal);
    // The command is in the same process group. If the group received the signal, the command has it too.
    if (!(groupReceived ?? mayBeFromTerminal(signal))) this.#child?.signal(signal);
  }
}

/** A guess for systems without `cat`, such as small container images. */
function mayBeFromTerminal(signal: NodeJS.Signals): boolean {
  return terminalSignals.has(signal) && [0, 1, 2].some((descriptor) => isatty(descriptor));
}
