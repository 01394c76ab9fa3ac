import type { HiddenBackups } from './store-upkeep.ts';

export interface ScheduleState {
  /** The directory or the URL. */
  readonly destination: string;
  readonly intervalMs: number;
  /** Time of the newest backup of this cluster in the last list. 0 if there is none; null before the first list of this leadership. */
  readonly newestMs: number | null;
  readonly newestRevision?: number | undefined;
  /** Whether the master key or its holders have changed since that backup. */
  readonly hasEarlierKey?: boolean;
  readonly hidden?: HiddenBackups | null;
  /** The name of a backup in the last list whose time is in the future. */
  readonly futureName?: string | undefined;
  /** Why the last check failed; empty if it succeeded. */
  readonly problem: string;
  /** The same, for a sentence that already names the destination. Defaults to `problem`. */
  readonly shortProblem?: string;
  /** Why an expired backup remains; empty if none does. */
  readonly retentionProblem?: string;
  /** The location of a backup in the last list that has a newer state than this cluster. */
  readonly newerBackup?: string | undefined;
  /** Whether backups were lost while the feature level had no alarm for that. */
  readonly hasLostBackups?: boolean;
  /** For how long the running list has had no result. */
  readonly silentMs?: number;
  /** Null on a follower, whose other fields are stale. */
  readonly leadingSinceMs: number | null;
}
