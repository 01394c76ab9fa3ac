/** Limits on the memory of a replica. Above a limit, requests are refused and not queued. */
export interface ReplicaLimits {
  /** Maximum number of commands in an entry. At most `entryLimits.commandsMax`. Defaults to 256. */
  readonly entryCommandsMax: number;
  /** Maximum size of the commands in an entry, in bytes. A larger command gets an entry for itself. Defaults to 1 MiB. */
  readonly entryBytesMax: number;
  /** Maximum number of commands that wait to be proposed or forwarded. Defaults to 16,384. */
  readonly waitingCommandsMax: number;
  /** Maximum size of these commands, in bytes. Defaults to 64 MiB. */
  readonly waitingBytesMax: number;
  /**
   * Maximum size of the commands, in bytes, and maximum number of entries that this member has proposed but not applied. At
   * either limit, new commands wait. One entry is always allowed. Defaults to 64 MiB and 5,000 entries, as etcd's
   * `maxGapBetweenApplyAndCommitIndex`.
   */
  readonly unappliedBytesMax: number;
  readonly unappliedEntriesMax: number;
  /** Maximum number of forwarded batches without a reply from the leader. Defaults to 1,024. */
  readonly forwardsMax: number;
  /** Maximum number of read batches that wait for a read index. Defaults to 4,096. */
  readonly readsMax: number;
  /** Maximum number of peer messages that wait for the next turn. Further messages are dropped. Defaults to 8,192. */
  readonly inboxMessagesMax: number;
  /** Number of entries that the log keeps for slow followers. Defaults to 100,000. */
  readonly tailEntriesMax: number;
  /** Approximate size of these entries, in bytes. Defaults to 64 MiB. */
  readonly tailBytesMax: number;
}

export const defaultReplicaLimits: ReplicaLimits = {
  entryCommandsMax: 256,
  entryBytesMax: 1024 * 1024,
  waitingCommandsMax: 16_384,
  waitingBytesMax: 64 * 1024 * 1024,
  unappliedBytesMax: 64 * 1024 * 1024,
  unappliedEntriesMax: 5000,
  forwardsMax: 1024,
  readsMax: 4096,
  inboxMessagesMax: 8192,
  tailEntriesMax: 100_000,
  tailBytesMax: 64 * 1024 * 1024,
};
