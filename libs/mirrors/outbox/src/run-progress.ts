import type { StopSignal } from './stop-signal.ts';

/** Connects long work at a target with the user who waits for it. */
export interface RunProgress {
  readonly stopSignal: StopSignal;
  /** One more environment was compared. */
  compared(): void;
  /** The work has advanced, for example by a successful call. `pauseMs` is a planned wait that follows. */
  advanced(pauseMs?: number): void;
  /** The work leaves out environments. `problem` contains no value. */
  skipped(problem: string): void;
}
