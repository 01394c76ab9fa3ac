import { encodeEntryData } from '@env-cli/environments';
import type {
  Effect,
  HardState,
  Index,
  MemberId,
  MembershipChange,
  Message,
  PeerMessage,
  Raft,
  ResetEffect,
  Role,
  Status,
  StoreEffect,
  Term,
} from '@env-cli/raft';
import { assert } from '@env-cli/support';

import { EntryClock } from './entry-clock.ts';
import type { Forward, ForwardReply, ForwardRefusedCode } from './forward.ts';
import { LeaderStepDown } from './leader-step-down.ts';
import { defaultReplicaLimits, type ReplicaLimits } from './replica-limits.ts';
import { LogHolds } from './log-holds.ts';
import { LogTail } from './log-tail.ts';
import { ForwardedBatches } from './forwarded-batches.ts';
import { SlownessMonitor } from './slowness-monitor.ts';
import type { Applier, Clock, InstalledSnapshot, LogStore, RequestOrigin, Peers, Snapshots } from './ports.ts';
import { assertBatch, type ProposalBatch, sizeOf } from './proposal-batch.ts';
import { type BatchPart, type PackedEntry, ProposalQueue, type WaitingBatch } from './proposal-queue.ts';
import { ReadQueue } from './read-queue.ts';
import { noDiskClaims, type DiskClaims } from './disk-claims.ts';
import type { ReplicaView } from './replica-view.ts';
import { type ChangeResult, type TransferResult, PendingChanges } from './pending-changes.ts';

/**
 * The environment of a replica. The replica has no clock, timer, file or socket itself, so that one process can simulate a whole
 * cluster from one seed.
 */
export interface ReplicaPorts {
  readonly raft: Raft;
  readonly log: LogStore;
  readonly peers: Peers;
  readonly applier: Applier;
  readonly snapshots: Snapshots;
  readonly origin: RequestOrigin;
  readonly clock: Clock;
  /** Asks the host to call `turn` soon. After a pause, it must first deliver all input that has arrived. Called at most once per turn. */
  readonly wake: () => void;
  /** Reports an event to the operator in one sentence, which never contains a user's value. `code` is for programs. */
  readonly report: (message: string, code?: 'leader-stopped') => void;
}

export interface ReplicaOptions {
  /** Used in reports. */
  readonly memberId: MemberId;
  /** Milliseconds between two ticks of the core. Defaults to 100. */
  readonly tickMs?: number;
  /** See `RaftOptions.electionTicks`. Defaults to 10. */
  readonly electionTicks?: number;
  /**
   * Milliseconds for which the leader's event loop or log disk may be slow before the leader transfers leadership. Defaults to 8
   * election timeouts.
   */
  readonly slowLeaderMs?: number;
  readonly limits?: Partial<ReplicaLimits>;
  /**
   * Entries up to this index are never sent to other members once the state contains them. A restored cluster needs this, because
   * part of its state comes from the backup and not from the log. Members that lack these entries receive a snapshot. Defaults to
   * 0.
   */
  readonly withheldIndex?: number;
}

/**
 * Number of election timeouts for which a leader may be slow by default. Long enough that a busy member does not lose leadership.
 */
const slowLeaderElections = 8;

/** Maximum number of entries for background work that are proposed together. Applying them takes about 20 ms. */
const backgroundEntriesMax = 8;

/** A membership change with a safety check that runs directly before the core executes the change. */
interface GuardedChange {
  readonly kind: 'guarded-change';
  readonly id: number;
  readonly changes: readonly MembershipChange[];
  readonly isSafe: (status: Status) => boolean;
}

/** A core message, a membership change to check first, or a completed log write. */
type Input = Message | GuardedChange | { readonly kind: 'durable'; readonly effect: StoreEffect | ResetEffect };

/** An entry that this leader has proposed and not applied yet. */
interface Proposed {
  readonly id: number;
  readonly index: Index;
  /** The size of its commands. */
  readonly bytes: number;
  readonly parts: readonly BatchPart[];
}

/**
 * The consensus loop of one member. It passes events to the core one at a time, and executes the effects that the core returns in
 * order.
 *
 * Events are queued until the next `turn`. Commands that arrive during a log sync are therefore written together afterwards.
 * After a pause of the process, received messages are processed before time advances (docs/internals/raft.md, "Rules for Node.js").
 */
export class Replica {
  readonly #ports: ReplicaPorts;
  readonly #memberId: MemberId;
  readonly #tickMs: number;
  readonly #pauseMs: number;
  readonly #leaderWaitMs: number;
  readonly #limits: ReplicaLimits;

  #inbox: Input[] = [];
  #received = 0;
  #dropped = 0;
  #turnRequested = false;
  #stopping = false;
  #turnMs: number;
  /** The time of the last tick, and whether the core must be ticked in this turn or in the next one. */
  #tickedMs: number;
  #tickDue: 'no' | 'now' | 'next-turn' = 'no';

  #role: Role;
  #term: Term;
  #leader: MemberId | null;
  #publishedView = '';

  readonly #queue: ProposalQueue;
  readonly #entryClock: EntryClock;
  readonly #forwarded: ForwardedBatches;
  #packing: { readonly id: number; readonly packed: PackedEntry; taken: boolean; refused: Effect | null } | null = null;
  #lastProposal = 0;
  /** Entries that this member has proposed and not applied, oldest first, and the size of their commands. */
  #proposed: Proposed[] = [];
  #proposedBytes = 0;
  /** The number of entry writes that are not durable. New commands are queued while there is one. */
  #writesOpen = 0;
  readonly #slowness: SlownessMonitor;
  readonly #stepDown: LeaderStepDown;
  /** Set if no voter took over leadership. The member then steps down within this turn. */
  #mustStepDown = false;
  /**
   * True if the core accepts no proposals, because it has too many uncommitted bytes or transfers leadership. Cleared when its
   * state changes.
   */
  #saturated = false;
  #backgroundDue = false;
  /** Number of entries for the next background work. */
  #backgroundEntries = 1;

  readonly #reads: ReadQueue;
  readonly #pendingChanges = new PendingChanges();

  readonly #tail: LogTail;
  #checkpointIndex = 0;
  #released: number;
  readonly #withheldIndex: number;
  /** Keeps log entries for members that receive a snapshot. */
  readonly #holds = new LogHolds();

  /** Term and vote on disk. */
  #hardState: HardState;
  /** Term, vote and last entry on disk when this process started. See `Hello.found`. */
  readonly found: DiskClaims;

  constructor(options: ReplicaOptions, ports: ReplicaPorts) {
    this.#ports = ports;
    this.#memberId = options.memberId;
    this.#tickMs = options.tickMs ?? 100;
    this.#pauseMs = this.#tickMs * (options.electionTicks ?? 10);
    const toleranceMs = options.slowLeaderMs ?? slowLeaderElections * this.#pauseMs;
    this.#slowness = new SlownessMonitor({ electionMs: this.#pauseMs, toleranceMs });
    this.#stepDown = new LeaderStepDown({
      transfer: (done) => this.transferLeadership(null, done),
      onNoSuccessor: () => {
        ports.report(`no voter took over leadership from member ${this.#memberId} in time. The member stepped down`);
        this.#mustStepDown = true;
      },
    });
    // Long enough for an election that needs a second attempt.
    this.#leaderWaitMs = 4 * this.#pauseMs;
    this.#limits = { ...defaultReplicaLimits, ...options.limits };
    this.#queue = new ProposalQueue(this.#limits);
    this.#reads = new ReadQueue(ports.origin, this.#limits.readsMax);
    this.#forwarded = new ForwardedBatches(ports.peers, ports.origin, this.#limits.forwardsMax);
    this.#entryClock = new EntryClock(ports.clock);
    this.#tail = new LogTail(this.#limits.tailEntriesMax, this.#limits.tailBytesMax);
    const status = ports.raft.status();
    this.#role = status.role;
    this.#term = status.term;
    this.#leader = status.leader;
    this.#released = status.previousIndex;
    this.#withheldIndex = options.withheldIndex ?? 0;
    // The state was opened at its checkpoint.
    this.#checkpointIndex = Math.min(status.appliedIndex, this.#withheldIndex);
    this.#hardState = { term: status.term, votedFor: status.votedFor };
    this.found = this.#diskClaimsAt(this.#hardState, status.lastIndex) ?? noDiskClaims;
    this.#turnMs = this.#tickedMs = ports.clock.monotonicMs();
    this.#publishView(true);
  }

  /** Called by the host every `tickMs`. If ticks are late or missed, the core is still ticked only once per turn. */
  tick(): void {
    const nowMs = this.#ports.clock.monotonicMs();
    // After a pause, messages from peers may still be in the socket buffers. Process them before time advances.
    if (this.#tickDue === 'no') this.#tickDue = nowMs - this.#tickedMs > 2 * this.#tickMs ? 'next-turn' : 'now';
    this.#slowness.ticked(this.#tickedMs, nowMs);
    this.#tickedMs = nowMs;
    this.#wake();
  }

  received(from: MemberId, message: PeerMessage): void {
    if (this.#received >= this.#limits.inboxMessagesMax) {
      this.#dropped++;
      return;
    }
    this.#received++;
    this.#enqueueInput({ kind: 'received', from, message });
  }

  unreachable(to: MemberId): void {
    this.#enqueueInput({ kind: 'unreachable', to });
  }

  /** Called when the process of another member has stopped, after its last message. See `detectStop`. */
  peerStopped(peer: MemberId): void {
    if (peer === this.#leader)
      this.#ports.report(`the leader, member ${peer}, has stopped: its peer address refuses connections`, 'leader-stopped');
    this.#enqueueInput({ kind: 'peer-stopped', peer });
  }

  /** Proposes commands from this member's API. The replica takes ownership of the batch. */
  propose(batch: ProposalBatch): void {
    this.#enqueue(batch, null);
  }

  /** Proposes commands from another member's API. Always replies with `Peers.replyToForward`. */
  forwarded(member: MemberId, forward: Forward): void {
    this.#enqueue(forward.batch, { member, id: forward.id, term: forward.term });
  }

  forwardReplied(from: MemberId, reply: ForwardReply): void {
    this.#forwarded.replied(from, reply);
  }

  /**
   * Called when the connection used for forwards to `to` was lost. Batches without a reply have an unknown outcome, and no reply
   * will follow.
   */
  forwardsBroken(to: MemberId): void {
    this.#forwarded.connectionLost(to);
  }

  /**
   * Changes the membership; all `changes` take effect together. `done` is called once: with success when the change is durable on
   * a quorum and the removed members can be switched off, or with the reason for the failure. `isSafe` is called with the latest
   * status directly before the change is executed.
   */
  changeMembership(
    changes: readonly MembershipChange[],
    done: (result: ChangeResult) => void,
    isSafe: (status: Status) => boolean = () => true,
  ): void {
    if (this.#stopping) return done({ kind: 'unknown' });
    const id = ++this.#lastProposal;
    this.#pendingChanges.addChange(id, done);
    this.#enqueueInput({ kind: 'guarded-change', id, changes, isSafe });
  }

  /** Sets which member a joining learner replaces when it becomes a voter: new → old. Replaces the previous map. */
  replacements(replacements: ReadonlyMap<number, number>): void {
    this.#enqueueInput({ kind: 'replacements', replacements: replacements as ReadonlyMap<MemberId, MemberId> });
  }

  /**
   * Transfers leadership to `to`, or to the voter with the longest log if `to` is null. `done` is called once, at the end of the
   * transfer.
   */
  transferLeadership(to: MemberId | null, done: (result: TransferResult) => void): void {
    if (this.#stopping) return done({ kind: 'unknown' });
    const id = ++this.#lastProposal;
    this.#pendingChanges.addTransfer(id, done);
    this.#enqueueInput({ kind: 'transfer', id, to });
  }

  /** Requests a read index that is confirmed after this call. The origin chooses `id` and gets one reply. */
  read(id: number, deadlineMs: number): void {
    if (this.#stopping) this.#ports.origin.readRefused(id, 'stopping');
    else this.#reads.add(id, deadlineMs, this.#ports.clock.monotonicMs());
    this.#wake();
  }

  /** Called when the applier has applied all entries up to `index`. */
  applied(index: Index): void {
    this.#enqueueInput({ kind: 'applied', index });
  }

  /** Called when the state machine has background work that needs a further entry. */
  backgroundDue(): void {
    this.#backgroundDue = true;
    this.#wake();
  }

  /** Called when the state up to `index` survives a crash. The log can then be compacted, except for its tail. */
  checkpointed(index: number): void {
    this.#checkpointIndex = Math.max(this.#checkpointIndex, index);
    this.#wake();
  }

  snapshotBegun(to: MemberId, term: Term, index: Index): void {
    this.#holds.begun(to, term, index);
  }

  snapshotSent(to: MemberId, term: Term, index: Index): void {
    this.#holds.arrived(to, term, this.#ports.clock.monotonicMs());
    this.#enqueueInput({ kind: 'snapshot-sent', to, term, index });
  }

  snapshotFailed(to: MemberId, term: Term): void {
    this.#holds.failed(to, term);
    this.#enqueueInput({ kind: 'snapshot-failed', to, term });
  }

  snapshotInstalled(installed: InstalledSnapshot): void {
    this.#checkpointIndex = Math.max(this.#checkpointIndex, installed.index);
    this.#enqueueInput({ kind: 'snapshot-installed', ...installed });
  }

  snapshotRefused(): void {
    this.#enqueueInput({ kind: 'snapshot-refused' });
  }

  /**
   * Accepts no further requests and refuses all waiting ones. Proposed commands are completed as long as the host calls `turn`.
   */
  stop(): void {
    this.#stopping = true;
    this.#refuseWaiting(() => true, 'stopping', 'stopping');
    this.#reads.refuseAll('stopping');
    this.#pendingChanges.abandon();
  }

  /**
   * True while the log contains entries that must not be sent to other members. No member can be added before they are compacted.
   */
  get withholds(): boolean {
    return this.#released < this.#withheldIndex;
  }

  /** A lower bound of the applied index: the applier may have made progress since its last report. */
  get appliedIndex(): Index {
    return this.#ports.raft.status().appliedIndex;
  }

  get isLeader(): boolean {
    return this.#role === 'leader';
  }

  /** True if no command of this member is queued or waits to be applied. */
  get idle(): boolean {
    return this.#proposed.length === 0 && this.#queue.commands === 0;
  }

  /** The claims that this member can make about its own disk. */
  get diskClaims(): DiskClaims {
    const { flushedIndex, commitIndex } = this.#ports.raft.status();
    // Entries that are committed but not flushed could still be lost with this disk.
    return this.#diskClaimsAt(this.#hardState, Math.min(flushedIndex, commitIndex)) ?? this.found;
  }

  /**
   * Calls `report` with the last committed entry that each follower has acknowledged as durable. Does nothing on other members
   * than the leader.
   */
  forEachFollowerClaims(report: (memberId: MemberId, diskClaims: DiskClaims) => void): void {
    const { followers, commitIndex } = this.#ports.raft.status();
    for (const { id, matchIndex } of followers) {
      const diskClaims = this.#diskClaimsAt(null, Math.min(matchIndex, commitIndex));
      if (diskClaims !== null) report(id, diskClaims);
    }
  }

  /** Metrics in base units. Names have no prefix. */
  metrics(): Record<string, number> {
    const status = this.#ports.raft.status();
    return {
      raft_is_leader: this.#role === 'leader' ? 1 : 0,
      raft_term: status.term,
      raft_commit_index: status.commitIndex,
      raft_applied_index: status.appliedIndex,
      raft_last_index: status.lastIndex,
      raft_uncommitted_bytes: status.uncommittedBytes,
      raft_cache_bytes: status.cacheBytes,
      raft_proposals_waiting: this.#queue.commands,
      raft_proposals_uncommitted: this.#proposed.length,
      raft_reads_waiting: this.#reads.size,
      raft_inbox_dropped_total: this.#dropped,
      raft_handovers_total: this.#stepDown.startedCount,
    };
  }

  /** Processes all events since the last turn in order, then the tick, then waiting proposals and reads. */
  turn(): void {
    this.#turnRequested = false;
    const nowMs = this.#ports.clock.monotonicMs();
    if (nowMs - this.#turnMs > this.#pauseMs) this.#resumed(nowMs - this.#turnMs);
    this.#turnMs = nowMs;

    const inbox = this.#inbox;
    this.#inbox = [];
    this.#received = 0;
    for (const input of inbox) this.#handle(input);
    const status = this.#ports.raft.status();
    this.#pendingChanges.settle(status);
    if (status.commitIndex > status.flushedIndex) this.#slowness.overtaken(nowMs);

    if (this.#tickDue === 'now') {
      this.#tickDue = 'no';
      this.#step({ kind: 'tick' });
      this.#afterTick(nowMs);
    } else if (this.#tickDue === 'next-turn') {
      this.#tickDue = 'now';
      this.#wake();
    }
    // Step down before anything is proposed, because such commands would have an unknown outcome.
    if (this.#mustStepDown) this.#step({ kind: 'step-down' });
    this.#mustStepDown = false;
    this.#moveProposals(nowMs);
    this.#requestReadIndex(nowMs);
    this.#release();
    this.#ports.peers.flush();
  }

  #enqueueInput(input: Input): void {
    this.#inbox.push(input);
    this.#wake();
  }

  #wake(): void {
    if (this.#turnRequested) return;
    this.#turnRequested = true;
    this.#ports.wake();
  }

  /**
   * Called after a pause in which another member may have become the leader. Messages received meanwhile are processed before the
   * transfer request. No command is proposed until the transfer has ended, and reads wait for the confirmation of a quorum.
   */
  #resumed(pauseMs: number): void {
    if (this.#role !== 'leader') return;
    this.#startStepDown(`was paused for ${Math.round(pauseMs)} ms, which is longer than an election timeout`);
  }

  #startStepDown(why: string): void {
    const { voters } = this.#ports.raft.status().configuration;
    if (!voters.some((voter) => voter !== this.#memberId) || !this.#stepDown.start()) return;
    this.#ports.report(`member ${this.#memberId} ${why}. It transfers leadership to another member`);
  }

  #handle(input: Input): void {
    if (input.kind === 'guarded-change') {
      const { id, changes, isSafe } = input;
      if (isSafe(this.#ports.raft.status())) this.#step({ kind: 'change-membership', id, changes });
      else this.#pendingChanges.endChange(id, { kind: 'unsafe' });
      return;
    }
    if (input.kind !== 'durable') {
      this.#step(input);
      if (input.kind === 'applied') this.#forgetApplied(input.index);
      else if (input.kind === 'snapshot-installed') this.#pendingChanges.forgetChanges();
      return;
    }
    const { effect } = input;
    this.#slowness.writeEnded(this.#turnMs);
    if (effect.kind === 'store' && effect.hardState !== null) this.#hardState = effect.hardState;
    if (effect.kind === 'store' && effect.entries.length > 0) this.#writesOpen--;
    for (const { to, message } of effect.messages) this.#ports.peers.send(to, message);
    this.#step({ kind: 'stored', sequence: effect.sequence });
    this.#saturated = false;
  }

  #step(message: Message): void {
    for (const effect of this.#ports.raft.step(message)) this.#perform(effect);
  }

  #perform(effect: Effect): void {
    const { log, peers, applier, snapshots } = this.#ports;
    switch (effect.kind) {
      case 'send':
        return peers.send(effect.to, effect.message);
      case 'store':
        return this.#store(effect);
      case 'reset':
        this.#slowness.writeBegun(this.#turnMs);
        return log.reset(effect.index, effect.term, () => this.#enqueueInput({ kind: 'durable', effect }));
      case 'load': {
        const { id, from, to, bytesMax } = effect;
        return log.read(from, to, bytesMax, (entries) => this.#enqueueInput({ kind: 'loaded', id, entries }));
      }
      case 'apply':
        return applier.apply(effect.entries);
      case 'proposed':
        return this.#pendingChanges.proposed(effect.id, effect.index)
          ? undefined
          : this.#proposalAccepted(effect.id, effect.index);
      case 'change-refused':
        return this.#pendingChanges.endChange(effect.id, { kind: 'refused', refusal: effect.refusal });
      case 'transfer-refused':
        return this.#pendingChanges.endTransfer(effect.id, { kind: 'refused', refusal: effect.refusal });
      case 'transfer-ended':
        return this.#pendingChanges.endTransfer(effect.id, { kind: 'ended', outcome: effect.outcome });
      case 'proposal-refused':
        assert(this.#packing?.id === effect.id, 'the core replies to the current proposal');
        this.#packing.refused = effect;
        return;
      case 'proposals-lost':
        return this.#proposalsLost(new Set(effect.ids));
      case 'read-ready':
        return this.#reads.ready(effect.id, effect.index);
      case 'read-refused':
        return this.#reads.refused(effect.id);
      case 'role':
        return this.#roleChanged(effect.role, effect.term, effect.leader);
      case 'send-snapshot':
        return snapshots.send(effect.to, effect.term, effect.indexMin);
      case 'install-snapshot':
        // Wait for all earlier writes: the log must contain the snapshot's term before the state is replaced. Otherwise a crash
        // between the two could leave a log without that term. The callback of an empty write runs when all earlier writes are
        // durable.
        return log.append({ hardState: null, entries: [] }, () => snapshots.install(effect.from, effect.index, effect.indexTerm));
      case 'discard-snapshot':
        return snapshots.discard(effect.from, effect.index);
    }
  }

  #store(effect: StoreEffect): void {
    this.#slowness.writeBegun(this.#turnMs);
    if (effect.entries.length > 0) {
      this.#writesOpen++;
      for (const entry of effect.entries) this.#tail.appended(entry.index, entry.data.length);
    }
    this.#ports.log.append({ hardState: effect.hardState, entries: effect.entries }, () =>
      this.#enqueueInput({ kind: 'durable', effect }),
    );
  }

  #stepDownIfSlow(nowMs: number): void {
    const slowReason = this.#slowness.slowReason(nowMs);
    if (this.#role !== 'leader' || this.#mustStepDown || slowReason === null) return;
    this.#slowness.reset();
    this.#startStepDown(slowReason);
  }

  #roleChanged(role: Role, term: Term, leader: MemberId | null): void {
    this.#role = role;
    this.#term = term;
    this.#leader = leader;
    this.#saturated = false;
    this.#mustStepDown = false;
    this.#slowness.reset();
    this.#stepDown.leadershipEnded();
    // Refuse batches that were forwarded to the leader of another term: see `Forward`.
    const stale = (forwardedBy: NonNullable<WaitingBatch['forwardedBy']>): boolean =>
      role !== 'leader' || forwardedBy.term !== term;
    this.#refuseWaiting((waiting) => waiting.forwardedBy !== null && stale(waiting.forwardedBy), 'no-leader', 'not-leader');
    this.#publishView(true);
  }

  #enqueue(batch: ProposalBatch, forwardedBy: WaitingBatch['forwardedBy']): void {
    assertBatch(batch);
    const waiting: WaitingBatch = { batch, forwardedBy, sinceMs: this.#ports.clock.monotonicMs(), next: 0 };
    if (this.#stopping) return this.#refuse(waiting, 'stopping', 'stopping');
    if (forwardedBy !== null && (this.#role !== 'leader' || this.#term !== forwardedBy.term)) {
      return this.#refuse(waiting, 'no-leader', 'not-leader');
    }
    if (!this.#queue.add(waiting)) return this.#refuse(waiting, 'too-busy', 'too-busy');
    this.#wake();
  }

  /** Refuses the remaining commands of a batch to their sender. */
  #refuse(
    waiting: WaitingBatch,
    code: 'no-leader' | 'too-busy' | 'too-large' | 'stopping',
    forwardCode: ForwardRefusedCode,
  ): void {
    const { batch, forwardedBy, next } = waiting;
    if (forwardedBy === null) {
      if (next < sizeOf(batch)) this.#ports.origin.refused(unexpiredCounters(batch, next), code);
    } else {
      const reply = { id: forwardedBy.id, accepted: next, code: next < sizeOf(batch) ? forwardCode : null };
      this.#ports.peers.replyToForward(forwardedBy.member, reply);
    }
  }

  #refuseWaiting(
    shouldRemove: (waiting: WaitingBatch) => boolean,
    code: 'no-leader' | 'stopping',
    forwardCode: ForwardRefusedCode,
  ): void {
    for (const waiting of this.#queue.sweep(shouldRemove)) this.#refuse(waiting, code, forwardCode);
  }

  #moveProposals(nowMs: number): void {
    if (this.#role === 'leader') this.#proposeWaiting(nowMs);
    else if (this.#leader !== null && this.#queue.commands > 0) this.#forwardWaiting(this.#leader, nowMs);
  }

  #proposeWaiting(nowMs: number): void {
    // Commands that arrive during a write are proposed together after it. This needs no timer, and the batch size adapts to the
    // speed of the disk.
    if (this.#writesOpen > 0 || this.#saturated || this.#stepDown.isRunning || this.#isStateLagging) return;
    // Report expired commands first, because packing skips them silently.
    this.#expire(nowMs);
    let any = false;
    for (let packed = this.#queue.pack(nowMs); packed !== null; packed = this.#queue.pack(nowMs)) {
      any = true;
      if (!this.#proposeOne(packed) || this.#isStateLagging) break;
    }
    if (any) {
      this.#refuseWaiting(() => false, 'no-leader', 'not-leader');
      this.#backgroundEntries = 1;
    } else if (this.#backgroundDue && this.#proposed.length < backgroundEntriesMax) {
      this.#backgroundDue = false;
      this.#proposeBackground();
    }
  }

  /**
   * Proposes entries without commands. Each does a small part of the background work, so an idle cluster would spend most of the time on commits.
   * Their number grows while clients write nothing. A command then waits for at most {@link backgroundEntriesMax} of them.
   */
  #proposeBackground(): void {
    for (let left = this.#backgroundEntries; left > 0; left--) if (!this.#proposeOne({ commands: [], parts: [] })) break;
    this.#backgroundEntries = Math.min(2 * this.#backgroundEntries, backgroundEntriesMax);
  }

  /** True if the state lags too far behind the log. Further commands would not be applied before their deadlines. */
  get #isStateLagging(): boolean {
    return this.#proposedBytes >= this.#limits.unappliedBytesMax || this.#proposed.length >= this.#limits.unappliedEntriesMax;
  }

  /** Returns false if the core accepts no further proposals for now. */
  #proposeOne(packed: PackedEntry): boolean {
    const data = encodeEntryData({ ...this.#entryClock.stamp(this.#term), commands: packed.commands });
    const packing = { id: ++this.#lastProposal, packed, taken: false, refused: null as Effect | null };
    this.#packing = packing;
    this.#step({ kind: 'propose', id: packing.id, data });
    this.#packing = null;
    if (packing.taken) return true;
    const refused = packing.refused;
    assert(refused?.kind === 'proposal-refused', 'the core replies to a proposal in the same step');
    if (refused.refusal.code === 'too-large') {
      this.#queue.take(packed);
      const local = packed.parts.filter((part) => part.waiting.forwardedBy === null);
      if (local.length > 0) this.#ports.origin.refused(countersOf(local), 'too-large');
      return true;
    }
    // The queue is forwarded to the next leader, or proposed here if the transfer fails.
    const { code } = refused.refusal;
    if (code === 'too-many-uncommitted-bytes' || code === 'transferring') this.#saturated = true;
    return false;
  }

  #proposalAccepted(id: number, index: Index): void {
    const packing = this.#packing;
    assert(packing !== null && packing.id === id, 'the core replies to the current proposal');
    packing.taken = true;
    this.#queue.take(packing.packed);
    const { commands, parts } = packing.packed;
    let bytes = 0;
    for (const command of commands) bytes += command.length;
    this.#proposed.push({ id, index, bytes, parts });
    this.#proposedBytes += bytes;
  }

  #forgetApplied(index: Index): void {
    this.#saturated = false;
    let count = 0;
    while (count < this.#proposed.length && this.#proposed[count]!.index <= index)
      this.#proposedBytes -= this.#proposed[count++]!.bytes;
    if (count > 0) this.#proposed.splice(0, count);
  }

  #proposalsLost(ids: ReadonlySet<number>): void {
    for (const id of ids) this.#pendingChanges.endChange(id, { kind: 'unknown' });
    const lost = this.#proposed.filter((proposed) => ids.has(proposed.id));
    this.#proposed = this.#proposed.filter((proposed) => !ids.has(proposed.id));
    for (const { bytes } of lost) this.#proposedBytes -= bytes;
    const local = lost.flatMap((proposed) => proposed.parts).filter((part) => part.waiting.forwardedBy === null);
    if (local.length > 0) this.#ports.origin.refused(countersOf(local), 'outcome-unknown');
  }

  #forwardWaiting(leader: MemberId, nowMs: number): void {
    this.#expire(nowMs);
    for (const waiting of this.#queue.batches) {
      if (!this.#forwarded.forward(leader, this.#term, waiting)) break;
      this.#queue.advance(waiting, sizeOf(waiting.batch));
    }
    this.#queue.sweep(() => false);
  }

  #expire(nowMs: number): void {
    const counters = this.#queue.expire(nowMs);
    if (counters.length > 0) this.#ports.origin.refused(counters, 'deadline-exceeded');
  }

  #requestReadIndex(nowMs: number): void {
    if (this.#leader === null) return;
    const round = this.#reads.nextRound(nowMs);
    if (round !== null) this.#step({ kind: 'read', id: round });
  }

  /** Called after each tick: removes expired requests and repeats those that got no reply. */
  #afterTick(nowMs: number): void {
    this.#saturated = false;
    this.#stepDownIfSlow(nowMs);
    this.#stepDown.ticked();
    const sinceBeforeMs = nowMs - this.#leaderWaitMs;
    this.#expire(nowMs);
    this.#refuseWaiting((waiting) => waiting.sinceMs < sinceBeforeMs && this.#role !== 'leader', 'no-leader', 'not-leader');
    this.#reads.sweep(nowMs, nowMs - this.#pauseMs / 2, sinceBeforeMs);
    this.#publishView(false);
  }

  #release(): void {
    const { log, raft } = this.#ports;
    if (this.#checkpointIndex <= this.#released) return;
    const status = raft.status();
    const unneeded = Math.max(this.#tail.releasableIndex(status.lastIndex), this.#withheldIndex);
    const index = Math.min(
      this.#checkpointIndex,
      status.appliedIndex,
      this.#holds.releasableIndex(unneeded, status, this.#turnMs),
    );
    if (index <= this.#released) return;
    this.#released = index;
    this.#step({ kind: 'released', index: index as Index });
    log.release(index as Index);
  }

  /** Returns null if the entry is not in the log. */
  #diskClaimsAt(hardState: HardState | null, index: number): DiskClaims | null {
    const entryTerm = this.#ports.raft.termAt(index as Index);
    if (entryTerm === null) return null;
    return { term: hardState?.term ?? 0, votedFor: hardState?.votedFor ?? 0, entryTerm, entryIndex: index };
  }

  #publishView(always: boolean): void {
    const status = this.#ports.raft.status();
    const { voters, votersOutgoing, learners, learnersJoining } = status.configuration;
    const view: ReplicaView = {
      role: status.role,
      term: status.term,
      leader: status.leader,
      commitIndex: status.commitIndex,
      appliedIndex: status.appliedIndex,
      firstLogIndex: (status.previousIndex + 1) as Index,
      lastLogIndex: status.lastIndex,
      voters: [...new Set([...voters, ...votersOutgoing])].toSorted((a, b) => a - b),
      learners,
      learnersJoining,
      configurationConfirmed: status.configurationConfirmed,
      followers: status.followers,
    };
    const text = JSON.stringify(view);
    if (!always && text === this.#publishedView) return;
    this.#publishedView = text;
    this.#ports.origin.view(view);
  }
}

/** The request counters of a batch from an index on, without those that were reported as expired. */
function unexpiredCounters(batch: ProposalBatch, from: number): number[] {
  const counters: number[] = [];
  for (let place = from; place < sizeOf(batch); place++) {
    if (batch.deadlinesMs[place] !== -Infinity) counters.push(batch.counters[place]!);
  }
  return counters;
}

function countersOf(parts: readonly BatchPart[]): number[] {
  return parts.flatMap(({ waiting, first, end }) => [...waiting.batch.counters.subarray(first, end)]);
}
