import type { Build } from './build.ts';

/** Each connection watches the environments of one group, so that no two of its watches are equal. */
export const groupsCount = 10;
export const watchesPerConnection = 100;

export function groupedEnvironmentName(n: number): string {
  return `watched/g${Math.floor(n / watchesPerConnection)}/${n % watchesPerConnection}`;
}

/** The start options of a process with many clients, as JSON in its only argument. */
export interface ManyWatchesStart {
  /** The clients connect to the first one. */
  readonly addresses: readonly string[];
  readonly caFile: string;
  readonly build: Build;
}

/** `watch` starts a client for each token. `collect` waits for this number of events since the last such command. */
export type ManyWatchesCommand =
  { readonly kind: 'watch'; readonly tokens: readonly string[] } | { readonly kind: 'collect'; readonly events: number };

export type ManyWatchesEvent =
  | { readonly kind: 'ready' }
  | { readonly kind: 'watching' }
  /** `counts` are those of a `LatencyHistogram`. `interruptions` counts the watches that lost their connection, since the start. */
  | {
      readonly kind: 'collected';
      readonly counts: readonly number[];
      readonly interruptions: number;
      /** The last time at which a watch resumed, or received an event that was more than a second late. */
      readonly caughtUpMs: number;
    };

/** A monotonic time that all processes of the machine share. */
export function machineTimeMs(): number {
  return Number(process.hrtime.bigint()) / 1e6;
}
