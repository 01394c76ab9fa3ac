import type { Measurement } from './measurement.ts';
import type { Times } from './workloads.ts';

/** The clients of one line at one cluster. They make no calls between two measurements. */
export interface Load {
  /** Starts calls for about this time, and waits for all of them. */
  measure(durationMs: number): Promise<Measurement>;
  close(): Promise<void>;
}

/** A running cluster that is compared with others. */
export interface System<Run> {
  readonly pids: readonly number[];
  /** Returns null if the system has no such operation. */
  open(run: Run): Promise<Load | null>;
  /** Returns a sentence about all loads, after the last one. Rejects if the system has left out a part of their work. */
  check?(): Promise<string>;
  close(): Promise<void>;
}

/** Warms up a load, measures it and closes it. */
export async function measureOnce(load: Load, { warmMs, measureMs }: Times): Promise<Measurement> {
  try {
    await load.measure(warmMs);
    return await load.measure(measureMs);
  } finally {
    await load.close();
  }
}
