import { constants } from 'node:os';

/** Parses `HUP` or `SIGHUP`. Returns null for any other word, and for a signal that no program can handle. */
export function signalNamed(name: string): NodeJS.Signals | null {
  const signal = name.toUpperCase().replace(/^(?:SIG)?/, 'SIG');
  return Object.hasOwn(constants.signals, signal) && signal !== 'SIGKILL' && signal !== 'SIGSTOP'
    ? (signal as NodeJS.Signals)
    : null;
}
