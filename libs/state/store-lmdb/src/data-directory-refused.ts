/** Why a data directory cannot be used. The codes are stable, because scripts and documentation refer to them. */
export type DataDirectoryRefusedCode =
  /** The directory cannot be created, read or written. */
  | 'directory-unusable'
  /** Other users can read or write the directory. */
  | 'directory-rights'
  /** Another process uses the directory. */
  | 'directory-locked'
  /** There is no disk space for the reserve, which a member needs to stop gracefully on a full disk. */
  | 'no-space'
  /** The directory is empty, and the member was not started to bootstrap a cluster. */
  | 'directory-wiped'
  /** The member was part of a cluster, and its log, its state or the first entry is missing. */
  | 'directory-incomplete'
  /** There is a log or a state, but no identity. */
  | 'identity-missing'
  /** `identity` is damaged. */
  | 'identity-damaged'
  /** `identity` has the format of an earlier or later build. */
  | 'identity-format'
  /** The directory took part in a bootstrap with another member list or token. */
  | 'other-forming'
  /** The directory belongs to another cluster. */
  | 'other-cluster'
  /** The directory belongs to another member. */
  | 'other-member'
  /** The disk id differs from the cluster's configuration: the directory is a copy, or older than a repair. */
  | 'other-disk'
  /** The log begins after the end of the state: one of them is an older copy. */
  | 'log-starts-later'
  /** The directory is not empty, and a restore needs a new one. */
  | 'directory-used'
  /** A restore into the directory was interrupted. */
  | 'restore-unfinished'
  /** `CURRENT` is missing or names no state. */
  | 'current-missing'
  /** A state has no `CHECKPOINT`. */
  | 'checkpoint-missing'
  /** `CHECKPOINT` is damaged or has another format. */
  | 'checkpoint-damaged'
  /** The state does not match its `CHECKPOINT`. */
  | 'state-damaged'
  /** A snapshot is damaged, truncated or has another format. */
  | 'snapshot-damaged';

/** A member must not use a data directory or a file in it. The message says what is wrong, where, and what to do next. */
export class DataDirectoryRefused extends Error {
  override readonly name = 'DataDirectoryRefused';
  readonly code: DataDirectoryRefusedCode;
  readonly path: string;

  constructor(code: DataDirectoryRefusedCode, path: string, what: string, next: string, cause?: unknown) {
    super(`${path}: ${what}. ${next}`, cause === undefined ? undefined : { cause });
    this.code = code;
    this.path = path;
  }
}

/** Advice for a member with a damaged or missing state and an intact log, which contains all its votes. */
export const repairBySnapshot =
  "Run 'env-cli-server repair' with the configuration of this member. It fetches the state from another member and keeps the log with its votes. In a cluster with one member, restore a backup instead (docs/guide/backup.md).";

/** Advice for a member that lost its disk. It must not return with its old id, because its votes are lost. */
export const repairByReplacement =
  'Remove this member from the cluster, empty the directory, and add a new member with an unused id. If the member returned with its old id but without its votes, two leaders could be elected in one term.';
