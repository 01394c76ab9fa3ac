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

/** The client process starts calls for `measureMs`, and reports the result after the last response. */
export interface SdkCommand {
  readonly measureMs: number;
}

export type SdkEvent =
  /** The client is connected and its environments exist. */
  | { readonly kind: 'ready' }
  | {
      readonly kind: 'measured';
      readonly seconds: number;
      /** The counts of a `LatencyHistogram`. */
      readonly counts: readonly number[];
      readonly failures: number;
      readonly firstFailure: string;
    };
