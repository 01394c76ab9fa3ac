import type { Build } from './build.ts';
import type { OperationName } from './workloads.ts';

/** The start options of a client process, as JSON in its only argument. */
export interface SdkStart {
  readonly addresses: string;
  readonly build: Build;
  readonly operation: OperationName;
  readonly inFlight: number;
  /** The index of the client, from 0. Each client has its own environments. */
  readonly index: number;
}

/** Starts the measurement. The client process reports the result after `measureMs` and exits. */
export interface SdkCommand {
  readonly measureMs: number;
}

export type SdkEvent =
  /** The client is connected and its load is running. */
  | { readonly kind: 'loading' }
  | {
      readonly kind: 'measured';
      readonly seconds: number;
      /** The counts of a `LatencyHistogram`. */
      readonly counts: readonly number[];
      readonly failures: number;
      readonly firstFailure: string;
    };
