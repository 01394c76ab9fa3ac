import { constants } from 'node:os';

import { usageError } from '../errors/cli-error.ts';

/** Parses `HUP` or `SIGHUP`. Returns null for any other word, and for a signal that no program can handle. */
export function signalNamed(name: string): NodeJS.Signals | null {
  if (process.platform === 'win32')
    throw usageError(
      'a program on Windows cannot receive signals. Use --on-change restart for run, or --reload-command for the agent',
    );
  const signal = name.toUpperCase().replace(/^(?:SIG)?/, 'SIG');
  return Object.hasOwn(constants.signals, signal) && signal !== 'SIGKILL' && signal !== 'SIGSTOP'
    ? (signal as NodeJS.Signals)
    : null;
}
