import type { CommandResult, CommittedEntry, EntryOutcome, StateHashes } from '@env-cli/environments';
import type { Tables } from '@env-cli/keyspace';
import type { Configuration, Entry, HardState, Index, MemberId, PeerMessage, Term } from '@env-cli/raft';

import type { Forward, ForwardReply } from './forward.ts';
import type { ReplicaView } from './replica-view.ts';

/**
 * One write to the log. It becomes durable as a whole, or the member stops.
 *
 * The indexes of the entries are consecutive. If the first index is not above the log's last index, the entries from there on are
 * replaced (raft.pdf §5.3). The caller guarantees that none of them is committed.
 */
export interface LogWrite {
  /** Term and vote, if they changed. They become durable with the entries of the same write, or before them. */
  readonly hardState: HardState | null;
  readonly entries: readonly Entry[];
}

/** The content of a log when it is opened. */
export interface LogContents {
  readonly hardState: HardState;
  /** Index and term of the entry before the first one; (0, 0) if no entry was ever compacted. */
  readonly previous: { readonly index: Index; readonly term: Term };
  readonly lastIndex: Index;
  /** The first index of each run of entries with the same term, ascending. Gives the term of every entry in the log. */
  readonly termRuns: readonly { readonly firstIndex: Index; readonly term: Term }[];
  /** Indexes of the entries of kind `configuration`, ascending. */
  readonly configurations: readonly Index[];
}

/**
 * The log on disk.
 *
 * Writes and resets are executed and acknowledged in the order of the calls. So are reads, and each read sees all writes
 * requested before it. A callback never runs before the call returns. A failed write or sync is neither retried nor acknowledged.
 * The store then calls `onFailure`, which was given when it was opened, once and acknowledges nothing afterwards
 * (docs/internals/invariants.md, "The log").
 */
export interface LogStore {
  /** The content when the log was opened. */
  readonly contents: LogContents;
  /** Calls `durable` when this write and all earlier ones are on disk. Waiting writes share one fdatasync. */
  append(write: LogWrite, durable: () => void): void;
  /**
   * Reads entries from `from` (inclusive) to `to` (exclusive), in order. Returns at most `maxBytes` of data, but at least one
   * entry.
   *
   * Returns an empty list if `from` is not in the log. May return fewer entries than exist, for example at the end of a file; the
   * caller then reads again. The result can include entries that are not durable yet.
   */
  read(from: Index, to: Index, maxBytes: number, done: (entries: Entry[]) => void): void;
  /** Allows the store to delete entries up to `upTo` (inclusive). The store deletes whole segments. */
  release(upTo: Index): void;
  /** Deletes all entries after a snapshot was installed. The log then begins after (`index`, `term`). Term and vote are kept. */
  reset(index: Index, term: Term, done: () => void): void;
  /** Finishes all requests and closes the files. */
  close(): Promise<void>;
}

/** The clocks of the loop. The simulator provides a fake. */
export interface Clock {
  /** Milliseconds on a monotonic clock with an arbitrary origin. May have a fraction. */
  monotonicMs(): number;
  /** Milliseconds since 1970 on this member's wall clock, which may jump. */
  wallMs(): number;
}

/**
 * The connections to other members. A message may be lost, duplicated or delayed. Messages to a slow member are dropped, not
 * queued.
 *
 * Incoming messages go to `Replica.received`, `Replica.forwarded` and `Replica.forwardReplied`.
 */
export interface Peers {
  send(to: MemberId, message: PeerMessage): void;
  /** Sends the messages of the current turn, in one frame per member. */
  flush(): void;
  /**
   * Forwards a batch of commands to the leader. Returns false if there is no connection or no space; the batch was then certainly
   * not sent.
   */
  forward(to: MemberId, forward: Forward): boolean;
  replyToForward(to: MemberId, reply: ForwardReply): void;
}

/**
 * Applies committed entries in order, and reports progress with `Replica.applied`. In a member, this is the port to the apply
 * thread.
 */
export interface Applier {
  apply(entries: readonly Entry[]): void;
}

/** The source of requests on this member. In a member, this is the port to the API thread. */
export interface RequestOrigin {
  /**
   * Refuses commands by their request counters. They were certainly not proposed, except with `outcome-unknown`: then they may
   * have been applied.
   */
  refused(counters: readonly number[], code: ProposalRefusedCode): void;
  /**
   * Reports that commands were forwarded to the leader of `term`, which proposes them in that term or never. If an entry of a
   * later term is applied here before the commands are, they will never be applied.
   */
  forwarded(counters: readonly number[], term: Term): void;
  /** Reports that a state which has applied `index` can serve the reads with this number. */
  readReady(id: number, index: Index): void;
  readRefused(id: number, code: ReadRefusedCode): void;
  /** Reports the current status: immediately after a change of the role, with the next tick after other changes. */
  view(view: ReplicaView): void;
}

export type ProposalRefusedCode = 'no-leader' | 'too-busy' | 'deadline-exceeded' | 'outcome-unknown' | 'stopping' | 'too-large';

export type ReadRefusedCode = 'no-leader' | 'too-busy' | 'deadline-exceeded' | 'stopping';

/** Sends and installs snapshots. The results are reported to the methods of `Replica` that begin with `snapshot`. */
export interface Snapshots {
  /**
   * Streams a state with an index ≥ `indexMin` to a member. Then calls `Replica.snapshotBegun`, and `snapshotSent` or
   * `snapshotFailed`.
   */
  send(to: MemberId, term: Term, indexMin: Index): void;
  /**
   * Replaces the state with the snapshot from `from`, after all entries given to the applier. Then calls `snapshotInstalled` or
   * `snapshotRefused`.
   */
  install(from: MemberId, index: Index, indexTerm: Term): void;
  discard(from: MemberId, index: Index): void;
}

/** The position and configuration of an installed snapshot. */
export interface InstalledSnapshot {
  readonly index: Index;
  readonly term: Term;
  readonly configuration: Configuration;
  /** See `InitialState.configurationIndex`. */
  readonly configurationIndex: Index;
}

/** The state on disk, as the apply loop uses it. */
export interface StateStore {
  /**
   * Runs `work` atomically. Later work sees the result; the host decides when readers do.
   *
   * Throws if `work` throws or the disk fails. The member must then stop.
   */
  transact(work: (tables: Tables) => void): void;
  /** True while the disk is slower than the writes, so that the host delays each transaction. */
  isSlow(): boolean;
  /**
   * True if a checkpoint should begin, because enough time has passed or enough data was written since the last one. False while
   * one is in progress.
   */
  checkpointDue(nowMs: number): boolean;
  /**
   * Makes the current state survive a crash, while transactions continue. Calls `done` with the applied index of the checkpoint,
   * never before the call returns. A failure stops the member, and `done` is not called.
   */
  checkpoint(nowMs: number, done: (appliedIndex: number) => void): void;
}

/**
 * Applies entries to the tables. The result depends only on the tables and the entries, not on the grouping into transactions.
 */
export interface StateMachine {
  begin(tables: Tables): MachineTransaction;
}

export interface MachineTransaction {
  apply(entry: CommittedEntry): EntryOutcome;
  /**
   * Writes the changes, including the applied index and term, so that they are part of the same transaction. Returns the newest
   * revision, and whether background work remains that needs further entries.
   */
  finish(): { readonly revision: number; readonly backgroundDue: boolean };
}

/** The result of one transaction of the apply loop. */
export interface AppliedBatch {
  /** The last entry of the transaction. */
  readonly index: Index;
  readonly term: Term;
  readonly revision: number;
  /** The results of the commands that this process accepted, in log order. */
  readonly results: readonly AppliedResult[];
  /** The state hashes that an entry requested; the newest ones if several entries did. */
  readonly hashes: StateHashes | null;
}

export interface AppliedResult {
  /** `RequestId.counter`. */
  readonly counter: number;
  /** The index of the entry that contains the command. */
  readonly index: Index;
  readonly result: CommandResult;
}

/**
 * Receives the progress of the apply loop. In a member, the API thread receives `applied` and the consensus thread receives all
 * three calls, each directly.
 */
export interface ApplyObserver {
  /** Called after the transaction is visible to readers. */
  applied(batch: AppliedBatch): void;
  checkpointed(appliedIndex: number): void;
  backgroundDue(): void;
}
