import { setTimeout as delay } from 'node:timers/promises';
import type { MessagePort } from 'node:worker_threads';

import { commandRows, encodeCommandView, featureLevelMin, positionOf, type StateHashes } from '@env-cli/environments';
import { readProgress, type ReadTables } from '@env-cli/keyspace';
import { type DataDirectory, type BootstrappedIdentity, StoreReader } from '@env-cli/store-lmdb';

import { softwareVersion } from '../base/version.ts';
import { RunningCopies } from './backup/running-copies.ts';
import type { ConsensusReport } from './consensus/consensus-thread.ts';
import type { MemberDisk } from './disk/member-disk.ts';
import { Listeners } from './listeners.ts';
import {
  type Applied,
  type BackupRequest,
  type BackupResult,
  type Member,
  MemberUnavailable,
  type MemberView,
  type MonotonicMs,
  type Proposal,
  type ReadNeed,
  type ScrubResult,
  stalledError,
  stalledOutcomeError,
} from './member.ts';
import type { MemberRequest, MemberReply } from './membership/member-requests.ts';
import { PendingMemberRequests } from './pending-member-requests.ts';
import { BatchBuilder } from './proposals/batch-builder.ts';
import { MirrorCount } from './proposals/mirror-count.ts';
import { type FailedCode, PendingProposals } from './proposals/pending-proposals.ts';
import { PendingReads } from './reads/pending-reads.ts';
import { StagedBatches } from './reads/staged-batches.ts';
import { changesSettings } from './proposals/setting-changes.ts';
import { appliedHeadOf, type FlatApplied, forEachResult } from './threads/flat-messages.ts';
import { LoopDelay } from './threads/loop-delay.ts';
import { processMs, processMsOffset } from './threads/process-clock.ts';
import type { ReadSignal } from './threads/read-signal.ts';
import type {
  ApiToApply,
  ApiToConsensus,
  ApplyToApi,
  ConsensusToApi,
  StateReport,
  ThreadLog,
} from './threads/thread-messages.ts';
import { TurnScheduler } from './threads/turn-scheduler.ts';
import type { WorkerHandle } from './threads/worker-handle.ts';

export interface ThreadedMemberParts {
  readonly identity: BootstrappedIdentity;
  /** The epoch in the first entry. The state contains it only after that entry is applied. */
  readonly epoch: number;
  readonly isDrill: boolean;
  readonly startNonce: number;
  readonly state: StateReport;
  readonly directory: DataDirectory;
  readonly apply: WorkerHandle<StateReport>;
  readonly consensus: WorkerHandle<ConsensusReport>;
  readonly applyPort: MessagePort;
  readonly consensusPort: MessagePort;
  readonly readSignal: ReadSignal;
  readonly disk: MemberDisk;
  readonly mapBytes: number | null;
  readonly leaderWaitMs: number;
  /** Rejects when a thread fails. */
  readonly failed: Promise<never>;
  readonly log: (log: ThreadLog) => void;
}

/** Maximum number of pending commands. */
const pendingMax = 16_384;

/** Interval in milliseconds at which expired proposals and reads are rejected. */
const sweepMs = 25;

/** Time in milliseconds for which a stalled member waits for its other threads, which may be blocked. */
const stalledWaitMs = 250;

/**
 * The member on the API thread. It exchanges one batch of messages per turn of the event loop with each of the two other threads.
 */
export class ThreadedMember implements Member {
  settingChanges = 0;
  readonly identity: Member['identity'];
  readonly isDrill: boolean;
  readonly disk: MemberDisk;
  readonly stopped: Promise<void>;
  readonly #parts: ThreadedMemberParts;
  readonly #pendingProposals = new PendingProposals();
  readonly #memberRequests = new PendingMemberRequests();
  readonly #batch = new BatchBuilder();
  readonly #mirrors = new MirrorCount();
  readonly #pendingReads: PendingReads;
  readonly #staged: StagedBatches;
  readonly #scheduler = new TurnScheduler(() => this.#send());
  /** Runs only while proposals or reads are pending, so that an idle member does not wake up. */
  #sweeper: NodeJS.Timeout | null = null;
  /** Number of `applyPromptly` requests. */
  #promptRequests = 0;
  /** Set by each proposal and each read that can wait for a newer state, until nothing is pending. */
  #hasWaitingCalls = false;
  /** The last value that the consensus thread knows. */
  #wasStateAwaited = false;
  readonly #loopDelay = new LoopDelay('api');
  readonly #appliedListeners = new Listeners<number>();
  readonly #replacedListeners = new Listeners<void>();
  readonly #accessListeners = new Listeners<void>();
  readonly #hashesListeners = new Listeners<StateHashes>();
  readonly #scrubbedListeners = new Listeners<{ readonly scrubbed: ScrubResult; readonly index: number }>();
  readonly #leadershipListeners = new Listeners<{ readonly term: number } | null>();
  readonly #ended = Promise.withResolvers<void>();
  readonly #copies = new RunningCopies();
  #reader: StoreReader;
  #readIndexRequests: { id: number; deadlineMs: number }[] = [];
  #view: MemberView;
  #leadingTerm: number | null = null;
  #lastCounter = 0;
  #state: 'running' | 'stopping' | 'ended' = 'running';
  /** Called when no proposal is pending. */
  #drained: (() => void) | null = null;

  private constructor(parts: ThreadedMemberParts, view: MemberView, epoch: number) {
    this.#parts = parts;
    this.#view = view;
    this.identity = { clusterId: parts.identity.clusterId, memberId: parts.identity.memberId, epoch };
    this.isDrill = parts.isDrill;
    this.disk = parts.disk;
    this.disk.onStalled(() => this.#rejectWaiting());
    this.#reader = openReader(parts, parts.state.path);
    this.#staged = new StagedBatches(parts.readSignal, () =>
      parts.applyPort.postMessage({ kind: 'publish' } satisfies ApiToApply),
    );
    this.#pendingReads = new PendingReads(this.#reader, {
      appliedIndexOf,
      requestReadIndex: (id, deadlineMs) => {
        this.#readIndexRequests.push({ id, deadlineMs });
        this.#scheduler.schedule();
      },
      nextTurn: (run) => setImmediate(run),
      after: (ms, run) => setTimeout(run, ms).unref(),
      nowMs: processMs,
      leaderWaitMs: parts.leaderWaitMs,
    });
    parts.applyPort.on('message', (message: ApplyToApi) => this.#fromApply(message));
    parts.consensusPort.on('message', (message: ConsensusToApi) => this.#fromConsensus(message));
    this.stopped = this.#ended.promise;
    this.stopped.catch(() => undefined);
    void this.#watchThreads();
  }

  /** Resolves after the first view of the consensus thread. */
  static async create(parts: ThreadedMemberParts): Promise<ThreadedMember> {
    const first = await Promise.race([firstView(parts.consensusPort), parts.failed]);
    return new ThreadedMember(parts, first, Math.max(parts.epoch, parts.state.epoch));
  }

  view(): MemberView {
    // Responses name the leader, and clients would return to it. A blocked consensus thread does not report the next leader.
    return this.disk.isStalled && this.#view.role === 'leader' ? { ...this.#view, leaderApiAddress: null } : this.#view;
  }

  propose(proposal: Proposal, deadline: MonotonicMs): Promise<Applied> {
    // Below the floor, a member proposes nothing but the raise. A member without the first entry rejects the proposal later.
    const isAbove = proposal.level > Math.max(featureLevelMin, this.#view.featureLevel);
    return isAbove ? this.#proposeAbove(proposal, deadline) : this.#proposeNow(proposal, deadline);
  }

  /**
   * Proposes a command that needs a higher feature level than this member has applied.
   *
   * The state may be outdated, so a strong read checks the level first. A command above the level of the cluster must not reach
   * the log: members that do not support it would stop.
   */
  async #proposeAbove(proposal: Proposal, deadline: MonotonicMs): Promise<Applied> {
    const need = { freshness: { kind: 'strong' }, appliedIndex: 0, deadline } as const;
    const { featureLevel: level, appliedIndex } = await this.read(need, positionOf);
    if (proposal.level <= level) return this.#proposeNow(proposal, deadline);
    return { result: { kind: 'refused', refusal: { code: 'level-too-low', needed: proposal.level, level } }, appliedIndex };
  }

  #proposeNow(proposal: Proposal, deadline: MonotonicMs): Promise<Applied> {
    const deadlineMs = deadline + processMsOffset;
    const refusal = this.#refusal(deadlineMs);
    if (refusal !== null) {
      this.#pendingProposals.failed[refusal.code]++;
      return Promise.reject(new MemberUnavailable(refusal.code, refusal.message, refusal));
    }
    const counter = ++this.#lastCounter;
    const requestId = { member: this.identity.memberId, startNonce: this.#parts.startNonce, counter };
    const rows = proposal.rows ?? commandRows(proposal, this.#mirrors.count);
    this.#batch.add(encodeCommandView(proposal, requestId), counter, deadlineMs, rows);
    this.#scheduler.schedule();
    this.#setWaitingCalls(true);
    this.#startSweeper();
    const applied = this.#pendingProposals.add(counter, deadlineMs);
    if (changesSettings(proposal.body)) {
      const count = (): number => this.settingChanges++;
      // A command whose outcome is unknown counts too.
      applied.then(({ result }) => result.kind === 'refused' || count(), count);
    }
    return applied;
  }

  get pendingProposals(): number {
    return this.#pendingProposals.size;
  }

  read<T>(need: ReadNeed, work: (tables: ReadTables) => T): Promise<T> {
    if (this.#state === 'ended') return Promise.reject(stopping());
    if (this.disk.isStalled && need.ignoresStall !== true) return this.#readStalled(need, work);
    const skipsStaged = need.skipsStaged === true && this.#staged.isPublished(need.appliedIndex);
    // Periodic checks of the member must not cause a commit notice for each write.
    if ((need.freshness.kind !== 'any' && !skipsStaged) || need.appliedIndex > this.#view.appliedIndex)
      this.#setWaitingCalls(true);
    this.#startSweeper();
    if (!skipsStaged) this.#staged.requestNewest();
    const appliedIndex = skipsStaged ? need.appliedIndex : Math.max(need.appliedIndex, this.#staged.appliedIndex);
    return this.#pendingReads.read(
      { freshness: need.freshness, appliedIndex, deadline: need.deadline, skipsStaged, turns: need.turns },
      need.deadline + processMsOffset,
      work,
    );
  }

  /** The status, the metrics and the checks of the member still need the state that it has. */
  async #readStalled<T>(need: ReadNeed, work: (tables: ReadTables) => T): Promise<T> {
    if (!this.#isApplied(need)) {
      // Background work repeats a read without a pause, because a missing leader is never reported at once.
      await delay(sweepMs);
      throw stalledError();
    }
    const deadline = Math.min(need.deadline, performance.now() + stalledWaitMs);
    try {
      return await this.read({ ...need, deadline, ignoresStall: true }, work);
    } catch (error) {
      throw error instanceof MemberUnavailable && error.code === 'deadline-exceeded' ? stalledError() : error;
    }
  }

  /** Whether a read needs no further entry. It can still wait for the commit of staged batches. */
  #isApplied({ freshness, appliedIndex }: ReadNeed): boolean {
    return freshness.kind === 'any' && appliedIndex <= this.#view.appliedIndex;
  }

  #rejectWaiting(): void {
    this.#pendingProposals.refuseAll('outcome-unknown');
    // A call can read the result of its own write. Its client must not conclude that nothing was executed.
    const [unknown, unexecuted] = [stalledOutcomeError(), stalledError()];
    this.#pendingReads.rejectAll((need) => (this.#isApplied(need) ? unknown : unexecuted));
  }

  request(request: MemberRequest, deadline: MonotonicMs): Promise<MemberReply> {
    if (this.#state !== 'running') return Promise.reject(stopping());
    this.#scheduler.schedule();
    return this.#memberRequests.add(request, deadline);
  }

  onApplied(listener: (revision: number) => void): () => void {
    return this.#appliedListeners.add(listener);
  }

  applyPromptly(): () => void {
    this.#promptRequests++;
    this.#scheduler.schedule();
    let isEnded = false;
    return () => {
      if (isEnded) return;
      isEnded = true;
      this.#promptRequests--;
      this.#scheduler.schedule();
    };
  }

  onAccessChanged(listener: () => void): () => void {
    return this.#accessListeners.add(listener);
  }

  onStateReplaced(listener: () => void): () => void {
    return this.#replacedListeners.add(listener);
  }

  onLeadership(listener: (leading: { readonly term: number } | null) => void): () => void {
    if (this.#leadingTerm !== null) listener({ term: this.#leadingTerm });
    return this.#leadershipListeners.add(listener);
  }

  onHashes(listener: (hashes: StateHashes) => void): () => void {
    return this.#hashesListeners.add(listener);
  }

  onScrubbed(listener: (scrubbed: ScrubResult, index: number) => void): () => void {
    return this.#scrubbedListeners.add(({ scrubbed, index }) => listener(scrubbed, index));
  }

  async backUp(path: string, { acceptsCompression = false, signal, ...checks }: BackupRequest): Promise<BackupResult> {
    if (this.#state !== 'running') throw stopping();
    const { mapBytes } = this.#parts;
    const mark = { takenAtMs: Date.now(), memberId: this.identity.memberId, version: softwareVersion };
    // The copy contains the staged batches, because its `StoreReader` waits for their transaction.
    return await this.#copies.run({ statePath: this.#reader.path, path, mapBytes, mark, ...checks, acceptsCompression }, signal);
  }

  async metrics(): Promise<Readonly<Record<string, number>>> {
    const [consensus, apply] = await Promise.all(
      [this.#parts.consensus, this.#parts.apply].map((thread) =>
        this.disk.isStalled ? Promise.race([thread.metrics(), delay(stalledWaitMs, {})]) : thread.metrics(),
      ),
    );
    return {
      ...consensus,
      ...apply,
      ...this.#loopDelay.metrics(),
      api_proposals_pending: this.#pendingProposals.size,
      ...Object.fromEntries(
        Object.entries(this.#pendingProposals.failed).map(([reason, count]) => [
          `api_proposals_failed_total{reason="${reason}"}`,
          count,
        ]),
      ),
      api_reads_waiting: this.#pendingReads.size,
    };
  }

  async stop(graceMs: number): Promise<void> {
    if (this.#state !== 'running') return this.stopped.catch(() => undefined);
    this.#state = 'stopping';
    if (this.#pendingProposals.size > 0) await this.#drain(graceMs);
    this.#setEnded();
    await this.#copies.stop();
    try {
      // Stop consensus first, so that the apply thread gets no more entries. It then makes a checkpoint of all applied entries.
      await this.#parts.consensus.close();
      await this.#reader.close();
      await this.#parts.apply.close();
    } catch (error) {
      await this.#terminate(error);
      throw error;
    }
    this.#closePorts();
    this.#ended.resolve();
    return undefined;
  }

  #refusal(deadlineMs: number): { readonly code: FailedCode; readonly message: string; readonly isStalled?: true } | null {
    if (this.#state !== 'running') return { code: 'stopping', message: stoppingMessage };
    if (this.disk.isStalled) return { code: 'no-leader', message: stalledError().message, isStalled: true };
    if (deadlineMs <= processMs()) {
      return { code: 'deadline-exceeded', message: 'the deadline passed before the command was proposed.' };
    }
    if (this.#pendingProposals.size < pendingMax) return null;
    return {
      code: 'too-busy',
      message: `${pendingMax} commands are pending. The command was not proposed. Retry later.`,
    };
  }

  #send(): void {
    if (this.#state === 'ended') return;
    const batches = this.#batch.take();
    const reads = this.#readIndexRequests;
    const memberRequests = this.#memberRequests.takeUnsent();
    const isStateAwaited = this.#hasWaitingCalls || this.#promptRequests > 0;
    const port = this.#parts.consensusPort;
    if (reads.length === 0 && memberRequests.length === 0 && isStateAwaited === this.#wasStateAwaited && batches.length <= 1) {
      if (batches.length === 1) port.postMessage(batches[0]! satisfies ApiToConsensus, batches);
      return;
    }
    this.#wasStateAwaited = isStateAwaited;
    this.#readIndexRequests = [];
    port.postMessage({ batches, reads, memberRequests, isStateAwaited } satisfies ApiToConsensus, batches);
  }

  #fromApply(message: ApplyToApi): void {
    if (Array.isArray(message)) this.#applied(message);
    else this.#notified(message);
    if (this.#pendingProposals.size === 0) this.#drained?.();
  }

  #notified(message: Exclude<ApplyToApi, FlatApplied>): void {
    switch (message.kind) {
      case 'published':
        return this.#published(message);
      case 'hashes':
        return this.#hashesListeners.notify(message.hashes);
      case 'access-changed':
        return this.#accessListeners.notify();
      case 'scrubbed':
        return this.#scrubbedListeners.notify(message);
      case 'state-replaced':
        return this.#replace(message.state);
    }
  }

  #applied(flat: FlatApplied): void {
    const head = appliedHeadOf(flat);
    this.#staged.applied(head.index);
    forEachResult(flat, (counter, index, result) => this.#pendingProposals.applied(counter, index, result));
    this.#pendingProposals.termApplied(head.term);
    this.#view = { ...this.#view, appliedIndex: Math.max(head.index, this.#view.appliedIndex) };
    if (head.isPublished) this.#published(head);
    if (this.#pendingReads.needsNewest || this.#promptRequests > 0) this.#staged.requestNewest();
  }

  #published({ index, revision }: { readonly index: number; readonly revision: number }): void {
    this.#staged.published(index);
    this.#pendingReads.applied();
    this.#appliedListeners.notify(revision);
  }

  #fromConsensus({ refused, forwarded, readsReady, readsRefused, memberReplies, view }: ConsensusToApi): void {
    // Process these before refusals, which may refer to a command that was forwarded in the same turn.
    for (const { counters, term } of forwarded) this.#pendingProposals.forwarded(counters, term);
    for (const { counters, code } of refused) this.#pendingProposals.refused(counters, code);
    for (const { id, index } of readsReady) this.#pendingReads.ready(id, index);
    for (const { id, code } of readsRefused) this.#pendingReads.refused(id, code);
    if (view !== null) this.#updateView(view);
    // Process these after the view: a caller that transferred leadership reads it.
    for (const { id, reply } of memberReplies) this.#memberRequests.replied(id, reply);
    if (this.#pendingProposals.size === 0) this.#drained?.();
  }

  #updateView(view: MemberView): void {
    // The other threads send views until they stop. Ignore them.
    if (this.#state === 'ended') return;
    this.#view = { ...view, appliedIndex: Math.max(view.appliedIndex, this.#view.appliedIndex) };
    const leadingTerm = view.role === 'leader' ? view.term : null;
    if (leadingTerm === this.#leadingTerm) return;
    // The member became leader again in a later term. Report the end of the earlier term first.
    if (this.#leadingTerm !== null && leadingTerm !== null) this.#leadershipListeners.notify(null);
    this.#leadingTerm = leadingTerm;
    this.#leadershipListeners.notify(leadingTerm === null ? null : { term: leadingTerm });
  }

  #replace(state: StateReport): void {
    if (this.#state === 'ended') return;
    this.#pendingProposals.stateReplaced();
    const previous = this.#reader;
    this.#reader = openReader(this.#parts, state.path);
    this.#pendingReads.useSource(this.#reader);
    void previous.close();
    this.#replacedListeners.notify();
    this.#accessListeners.notify();
    this.#appliedListeners.notify(state.revision);
  }

  #setWaitingCalls(hasWaitingCalls: boolean): void {
    if (hasWaitingCalls !== this.#hasWaitingCalls) this.#scheduler.schedule();
    this.#hasWaitingCalls = hasWaitingCalls;
  }

  #startSweeper(): void {
    this.#sweeper ??= setInterval(() => this.#sweep(), sweepMs);
  }

  #stopSweeper(): void {
    if (this.#sweeper !== null) clearInterval(this.#sweeper);
    this.#sweeper = null;
  }

  #sweep(): void {
    const nowMs = processMs();
    this.#pendingProposals.sweep(nowMs);
    this.#pendingReads.sweep(nowMs);
    this.#mirrors.refresh(nowMs, this.#reader);
    if (this.#pendingProposals.size > 0 || this.#pendingReads.size > 0) return;
    this.#stopSweeper();
    this.#setWaitingCalls(false);
  }

  #drain(graceMs: number): Promise<void> {
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, graceMs);
      this.#drained = () => {
        clearTimeout(timer);
        resolve();
      };
    });
  }

  /** Stops the member when one of its threads fails. */
  async #watchThreads(): Promise<void> {
    try {
      await this.#parts.failed;
    } catch (error) {
      if (this.#state === 'ended') return;
      this.#setEnded();
      await this.#copies.stop();
      await this.#terminate(error);
    }
  }

  /** Terminates the threads without a graceful shutdown. */
  async #terminate(reason: unknown): Promise<void> {
    await Promise.allSettled([this.#parts.consensus.terminate(), this.#parts.apply.terminate(), this.#reader.close()]);
    this.#closePorts();
    this.#ended.reject(reason);
  }

  #setEnded(): void {
    this.#state = 'ended';
    this.#stopSweeper();
    this.#loopDelay.close();
    this.#pendingProposals.refuseAll('outcome-unknown');
    this.#pendingReads.rejectAll(stopping());
    this.#memberRequests.abandon();
    if (this.#leadingTerm !== null) this.#leadershipListeners.notify(null);
    this.#leadingTerm = null;
  }

  #closePorts(): void {
    this.#parts.applyPort.close();
    this.#parts.consensusPort.close();
    this.#parts.directory.close();
  }
}

function firstView(port: MessagePort): Promise<MemberView> {
  return new Promise((resolve) => {
    const listen = (message: ConsensusToApi): void => {
      if (message.view === null) return;
      port.off('message', listen);
      resolve(message.view);
    };
    port.on('message', listen);
  });
}

function openReader({ mapBytes }: ThreadedMemberParts, path: string): StoreReader {
  return new StoreReader(path, mapBytes === null ? {} : { mapBytes });
}

function appliedIndexOf(tables: ReadTables): number {
  return readProgress(tables).appliedIndex;
}

const stoppingMessage = 'this member is stopping. Retry on another member.';

function stopping(): MemberUnavailable {
  return new MemberUnavailable('stopping', stoppingMessage);
}
