import type { CustodyChange } from '@env-cli/mirroring';
import type { BrokenInvariant } from '@env-cli/support';

import type { Budget } from './budget.ts';
import type { FailedAttempts } from './failed-attempts.ts';
import type { DeliveryContext } from './job.ts';
import type { OutboxLimits } from './outbox-limits.ts';
import type { Host, OutboxObserver } from './ports.ts';
import type { RateLimiters } from './rate-limiters.ts';
import type { ReportQueue } from './report-queue.ts';
import type { WritePriority } from './write-priority.ts';

export interface MirrorWorkerOptions extends DeliveryContext {
  readonly host: Host;
  readonly limits: OutboxLimits;
  readonly failures: FailedAttempts;
  readonly budget: Budget;
  readonly priority: WritePriority;
  readonly rateLimiters: RateLimiters;
  readonly reports: ReportQueue;
  /** See `ReportSink.record`. */
  readonly record: (change: CustodyChange) => Promise<boolean>;
  readonly observer: OutboxObserver;
  /** Called when a delivery can start. */
  readonly schedule: () => void;
  readonly onBroken: (error: BrokenInvariant) => void;
  /** Whether leadership changed, so that calls of the previous leader can still be running. */
  readonly takeover: boolean;
}
