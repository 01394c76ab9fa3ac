import { defaultRetryPolicy, type RetryPolicy } from '@env-cli/mirroring';

/** The limits of the outbox worker. */
export interface OutboxLimits {
  /**
   * Maximum number of running deliveries of all mirrors. A delivery that waits for a slow target needs memory but no thread.
   * Defaults to 10,000.
   */
  readonly deliveriesMax: number;
  /**
   * Maximum size of the values that running deliveries hold, in bytes. No delivery starts above it. Up to `startsMax`
   * unusually large environments can exceed it. Defaults to 67,108,864 (64 MiB).
   */
  readonly valueBytesMax: number;
  /** Maximum number of deliveries that read the replicated state at the same time. They share reads. Defaults to 64. */
  readonly startsMax: number;
  /**
   * Share of the processor time of the leader that deliveries use while writes of clients wait. Followers and targets on the same
   * machine need as much again. Defaults to 0.05.
   */
  readonly cpuShareGivingWay: number;
  /** Rows per page of outbox or delivery rows. Defaults to 500. */
  readonly pageRows: number;
  /**
   * Maximum number of environments per mirror that wait for another attempt. Above it the target is probably unavailable, and the
   * mirror starts no new deliveries. Defaults to 1,000.
   */
  readonly waitingMax: number;
  /** Maximum number of reports per proposal. Defaults to 128. */
  readonly reportsPerProposal: number;
  /**
   * Average time between two scans of a mirror without an interval of its own, in milliseconds. Each interval varies by ± 20 %.
   * Defaults to 600,000 (10 minutes).
   */
  readonly scanIntervalMs: number;
  /** Maximum number of environments per mirror that a scan compares at the same time. Defaults to 4. */
  readonly scanDeliveriesMax: number;
  /**
   * Number of environments, newest first, that a new leader compares because of late calls of the previous leader. Defaults to
   * 1,000.
   */
  readonly readBackMax: number;
  /** Maximum number of environments per dry run. Defaults to 100. */
  readonly planEnvironmentsMax: number;
  readonly retry: RetryPolicy;
}

export const defaultOutboxLimits: OutboxLimits = {
  deliveriesMax: 10_000,
  valueBytesMax: 64 * 1024 * 1024,
  startsMax: 64,
  cpuShareGivingWay: 0.05,
  pageRows: 500,
  waitingMax: 1_000,
  reportsPerProposal: 128,
  scanIntervalMs: 600_000,
  scanDeliveriesMax: 4,
  readBackMax: 1_000,
  planEnvironmentsMax: 100,
  retry: defaultRetryPolicy,
};
