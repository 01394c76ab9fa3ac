import type { requestLimits } from '../change-requests/request-limits.ts';
import type { linkLimits } from '../links/link-limits.ts';

/**
 * Replicated limits on the stored data. `bootstrap` sets them and `set-limits` changes them.
 *
 * They are part of the state because apply enforces them: members with different limits would have different states.
 */
export interface Limits {
  /** Length of an environment name in bytes. Defaults to 256. */
  readonly environmentNameBytesMax: number;
  /** Number of segments in an environment name. Defaults to 8. */
  readonly environmentNameSegmentsMax: number;
  /** Length of a variable name in bytes. Defaults to 256. */
  readonly variableNameBytesMax: number;
  /** Length of a value in bytes of UTF-8. Defaults to 262,144 (256 KiB). */
  readonly valueBytesMax: number;
  /** Length of a variable comment in bytes. Defaults to 4,096. */
  readonly commentBytesMax: number;
  /** Number of variables in an environment. Defaults to 4,096. */
  readonly variablesMax: number;
  /** Size of an environment in bytes: variables, labels and description. Defaults to 2,097,152 (2 MiB). */
  readonly environmentBytesMax: number;
  /** Number of labels of an environment. Defaults to 64. */
  readonly labelsMax: number;
  /** Length of an environment description in bytes. Defaults to 4,096. */
  readonly descriptionBytesMax: number;
  /** Length of the reason of a write in bytes. Defaults to 1,024. */
  readonly reasonBytesMax: number;
  /** Length of a principal name in bytes. Defaults to 256. */
  readonly principalBytesMax: number;
  /** Number of conditions in a write. Defaults to 500. */
  readonly conditionsMax: number;
  /** Number of operations in a write. Defaults to 1,024. */
  readonly operationsMax: number;
  /**
   * Size in bytes of a write to several environments. A write to one environment can have twice `environmentBytesMax`. Defaults
   * to 1,048,576 (1 MiB).
   */
  readonly writeBytesMax: number;
  /** Number of open sessions. Defaults to 100,000. */
  readonly sessionsMax: number;
  /** Number of results that a session stores. Defaults to 4,096. */
  readonly sessionResultsMax: number;
  /** Cluster time in milliseconds after which an unused session expires. Defaults to 3,600,000 (1 hour). */
  readonly sessionTtlMs: number;
  /** Number of mirrors in the cluster. Each mirror can add a row to every write, so the highest value is 500. Defaults to 128. */
  readonly mirrorsMax: number;
  /** Number of options of a mirror. Defaults to 64. */
  readonly mirrorOptionsMax: number;
  /** Size of a mirror definition in bytes. Defaults to 16,384. */
  readonly mirrorBytesMax: number;
  /** Size of a delivery report in bytes: status, remote version and detail together. Defaults to 65,536. */
  readonly deliveryBytesMax: number;
  /**
   * The quota: size of the state in bytes, history included (`sizeOfRow`). At the quota, apply refuses commands that add data.
   * Defaults to 8,589,934,592 (8 GiB).
   */
  readonly quotaBytes: number;
}

export const defaultLimits: Limits = {
  environmentNameBytesMax: 256,
  environmentNameSegmentsMax: 8,
  variableNameBytesMax: 256,
  valueBytesMax: 256 * 1024,
  commentBytesMax: 4096,
  variablesMax: 4096,
  environmentBytesMax: 2 * 1024 * 1024,
  labelsMax: 64,
  descriptionBytesMax: 4096,
  reasonBytesMax: 1024,
  principalBytesMax: 256,
  conditionsMax: 500,
  operationsMax: 1024,
  writeBytesMax: 1024 * 1024,
  sessionsMax: 100_000,
  sessionResultsMax: 4096,
  sessionTtlMs: 3_600_000,
  mirrorsMax: 128,
  mirrorOptionsMax: 64,
  mirrorBytesMax: 16 * 1024,
  deliveryBytesMax: 64 * 1024,
  quotaBytes: 8 * 2 ** 30,
};

/** Number of members in a cluster, learners included. */
export const membersMax = 16;

/**
 * The id of a new member can be at most this much higher than the highest id so far. A typing error therefore cannot use up all
 * ids.
 */
export const memberIdStepMax = 1024;

/** The percentage of the quota at which apply raises the alarm `space-low`. */
export const spaceLowPercent = 80;

/** The smallest quota: space for a few of the largest writes. */
export const quotaBytesMin = 16 * 1024 * 1024;

/** The largest quota: half of the default capacity of a store, because pages are never completely full. */
export const quotaBytesCeiling = 32 * 2 ** 30;

/**
 * Limits on the work of one log entry. They are constants because the leader, which builds entries, and apply must always agree.
 */
export const entryLimits = {
  /** Number of commands. */
  commandsMax: 256,
  /** Rows that all commands and the background work together can read, write, delete or scan. */
  rowsMax: 1000,
  /** Rows for commands. */
  commandRowsMax: 800,
  /** Rows for background work: compaction, expired sessions and changes of mirrors. */
  backgroundRowsMax: 200,
  /** Estimated number of rows for a `restore`, which reads about that many changes. */
  restoreRows: 100,
  /** Number of values in a `reseal`. */
  resealedValuesMax: 100,
} as const;

export type LimitName =
  | keyof Limits
  | keyof typeof entryLimits
  | keyof typeof linkLimits
  | keyof typeof requestLimits
  | `shared${'Variables' | 'Bytes' | 'BytesWithConflicts' | 'Registers'}Max`;
