import type { Io } from '../output/io.ts';

const signals = ['SIGINT', 'SIGTERM'] as const;

/**
 * Time after the first signal in which further signals are ignored, in milliseconds. npm and npx forward a signal that the terminal has already
 * sent to the program, so that one Ctrl-C can arrive twice.
 */
export const repeatedSignalMs = 1000;

export interface InterruptionOptions {
  /** Whether a later signal ends the program at once. False if `work` must always clean up. */
  readonly endsAtSecondSignal: boolean;
}

/** Runs `work` with a signal that aborts on SIGINT and SIGTERM, so that `work` can clean up before the program ends. */
export async function withInterruption<T>(
  io: Io,
  { endsAtSecondSignal }: InterruptionOptions,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const interruption = new AbortController();
  let ignoring: NodeJS.Timeout | undefined;
  const interrupt = (): void => {
    interruption.abort();
    if (endsAtSecondSignal) ignoring ??= setTimeout(stopListening, repeatedSignalMs);
  };
  // Without a listener, a signal ends the program.
  const stopListening = (): void => {
    for (const signal of signals) process.off(signal, interrupt);
  };
  for (const signal of signals) process.on(signal, interrupt);
  try {
    return await work(AbortSignal.any([io.interrupted, interruption.signal]));
  } finally {
    clearTimeout(ignoring);
    stopListening();
  }
}
