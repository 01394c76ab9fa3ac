import type { Build } from './build.ts';

/** The start options of a client process with watches, as JSON in its only argument. */
export interface WatchClientStart {
  readonly addresses: string;
  readonly build: Build;
  /** The index of the client, from 0. Each client writes and watches its own environments. */
  readonly index: number;
  readonly environments: number;
  readonly watchesPerEnvironment: number;
  /** Number of concurrent writes. */
  readonly inFlight: number;
}

/** Makes some writes. The client process replies after the last delivery. */
export interface WatchClientCommand {
  readonly writes: number;
  /** Null: as fast as possible. */
  readonly writesPerSecond: number | null;
}

export type WatchClientEvent =
  /** The cluster has accepted all watches. */
  | { readonly kind: 'watching' }
  | {
      readonly kind: 'delivered';
      readonly events: number;
      /** From the first write to the last delivery. */
      readonly seconds: number;
      /** The counts of a `LatencyHistogram`. */
      readonly counts: readonly number[];
    };
