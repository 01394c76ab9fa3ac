import { positionOf, StateMachine } from '@env-cli/environments';
import { readClusterIdentity, readMembership, readRoster, type ReadTables, type Tables } from '@env-cli/keyspace';
import { type AppliedBatch, ApplyLoop, type MachineTransaction } from '@env-cli/replica';
import {
  DataDirectoryRefused,
  installSnapshot,
  newSpoolPath,
  openState,
  removeSpool,
  spool,
  type Store,
  type StoreOptions,
} from '@env-cli/store-lmdb';

import { spaceMarginBytes } from '../backup/disk-space.ts';
import { DiskActivity } from '../disk/disk-activity.ts';
import type { ClusterMembership } from '../peers/peer-registry.ts';
import { hasReachedFloor } from '../reached-floor.ts';
import { storePositionOf } from '../snapshots/store-position.ts';
import { EntryTimes, steps } from '../threads/entry-times.ts';
import { unflattenEntries, flattenApplied } from '../threads/flat-messages.ts';
import { LoopDelay } from '../threads/loop-delay.ts';
import { processMs } from '../threads/process-clock.ts';
import { ReadSignal } from '../threads/read-signal.ts';
import type {
  ApiToApply,
  ApplyStart,
  ApplyToApi,
  ApplyToConsensus,
  ConsensusToApply,
  StateReport,
} from '../threads/thread-messages.ts';
import { TurnScheduler } from '../threads/turn-scheduler.ts';
import type { ThreadHost, ThreadService } from '../threads/worker-main.ts';
import { EnvironmentCounter } from './environment-counter.ts';
import { Publisher } from './publisher.ts';
import { Scrubber } from './scrubber.ts';

/** Interval in milliseconds at which an idle thread checks whether a checkpoint or a drain of the write buffer is due. */
const checkMs = 250;

/**
 * Delay in milliseconds before the consensus thread is notified of applied entries. Nothing waits for that message there, and
 * each message wakes the thread. The window of unapplied entries (16 MiB) is far larger than the entries that are applied within
 * the delay.
 */
const appliedReportDelayMs = 10;

/** The thread that owns the state. It applies committed entries, returns their results, and makes checkpoints and snapshots. */
export class ApplyThread implements ThreadService<StateReport> {
  readonly #start: ApplyStart;
  readonly #host: ThreadHost;
  readonly #scheduler = new TurnScheduler(() => this.#turn());
  readonly #loopDelay = new LoopDelay('apply');
  readonly #timer: NodeJS.Timeout;
  readonly #loop: ApplyLoop;
  readonly #storeOptions: StoreOptions;
  readonly #scrubber: Scrubber;
  readonly #publisher: Publisher;
  #store: Store;
  #machine = new StateMachine();
  #environments = this.#newCounter();
  #transactions = 0;
  #transactSeconds = 0;
  #installing: string | null = null;
  /** Pending between the close of the old state and the opening of an installed one. There is no state in between. */
  #switching: Promise<void> = Promise.resolve();
  /** False while the state is switched. */
  #isOpen = true;
  #halted = false;
  #appliedIndex = 0;
  #revision = 0;
  /** Set when members or the feature level changed and the consensus thread was not notified yet. */
  #clusterChanged = false;
  /** Set when the access rules changed and the API thread was not notified yet. */
  #accessChanged = false;
  /** Set while the next transaction is delayed. */
  #slowdown: NodeJS.Timeout | null = null;
  /** Set while the consensus thread has not been notified of all applied entries. */
  #appliedReportTimer: NodeJS.Timeout | null = null;

  private constructor(start: ApplyStart, host: ThreadHost, storeOptions: StoreOptions, store: Store) {
    this.#start = start;
    this.#host = host;
    this.#storeOptions = storeOptions;
    this.#store = store;
    this.#publisher = new Publisher({
      reads: new ReadSignal(start.readSignal),
      staged: () => this.#store.staged,
      nowMs: processMs,
      onDue: () => this.#runOrFail(() => this.#publishStaged()),
    });
    const times = start.entryTimes === null ? null : new EntryTimes(start.entryTimes);
    let firstIndex = 0;
    let applyingMs = 0;
    this.#loop = new ApplyLoop(
      { memberId: start.memberId, startNonce: start.startNonce, appliedIndex: store.opened.appliedIndex },
      {
        store: {
          transact: (work) => {
            const beganMs = processMs();
            if (times !== null) {
              firstIndex = this.#loop.appliedIndex + 1;
              applyingMs = performance.now();
            }
            if (!this.#store.hasStagedWork) this.#transactions++;
            this.#store.stage((tables) => work(this.#scrubber.tracked(tables)));
            this.#transactSeconds += (processMs() - beganMs) / 1000;
          },
          isSlow: () => this.#store.isSlow(),
          checkpointDue: (nowMs) => this.#store.checkpointDue(nowMs),
          checkpoint: (nowMs, done) => {
            // A checkpoint commits the staged batches in any case.
            this.#publisher.flush();
            this.#store.checkpoint(nowMs, done);
          },
        },
        machine: { begin: (tables) => this.#beginTransaction(tables) },
        observer: {
          applied: (batch) => {
            const isPublished = this.#publishIfDue();
            times?.mark(steps.applying, firstIndex, batch.index, applyingMs);
            times?.mark(steps.applied, firstIndex, batch.index);
            this.#applied(batch, isPublished);
          },
          checkpointed: (index) => {
            this.#scheduler.schedule();
            this.#reportApplied();
            this.#toConsensus({ kind: 'checkpointed', index });
          },
          backgroundDue: () => this.#toConsensus({ kind: 'background-due' }),
        },
        clock: { monotonicMs: processMs, wallMs: () => Date.now() },
        wake: this.#scheduler.schedulePromptly,
      },
    );
    this.#scrubber = new Scrubber(start.scrubIntervalMs, {
      snapshot: (work) => this.#store.snapshot(work),
      nowMs: processMs,
      after: (milliseconds, run) => {
        const timer = setTimeout(() => this.#runOrFail(run), milliseconds);
        return () => clearTimeout(timer);
      },
      scrubbed: (scrubbed) => this.#toApi({ kind: 'scrubbed', scrubbed, index: this.#loop.appliedIndex }),
    });
    start.consensus.on('message', (message: ConsensusToApply) => this.#onConsensusMessage(message));
    start.api.on('message', (_request: ApiToApply) => this.#publisher.flush());
    this.#timer = setInterval(() => this.#check(), checkMs);
  }

  static async open(start: ApplyStart, host: ThreadHost): Promise<ApplyThread> {
    const options: StoreOptions = {
      owner: { clusterId: start.clusterId, memberId: start.memberId },
      readPosition: storePositionOf,
      onFailure: (failure) => host.fail(failure),
      activity: new DiskActivity(start.diskActivity),
      writeBuffer: {
        thresholdBytes: start.writeBufferThresholdBytes,
        isAllowed: hasReachedFloor,
      },
      ...(start.mapBytes === null ? {} : { mapBytes: start.mapBytes }),
    };
    const thread = new ApplyThread(start, host, options, await openState(start.dataDir, options));
    host.onExit(() => thread.#abandon());
    return thread;
  }

  get report(): StateReport {
    return this.#store.snapshot((tables) => stateReportOf(this.#store.path, tables));
  }

  metrics(): Record<string, number> {
    return {
      apply_transactions_total: this.#transactions,
      apply_transactions_seconds_total: this.#transactSeconds,
      store_checkpoint_index: this.#store.checkpointed.appliedIndex,
      store_write_buffer_bytes: this.#store.bufferedBytes,
      ...this.#environments.metrics(),
      ...this.#loopDelay.metrics(),
    };
  }

  async close(): Promise<void> {
    await this.#switching;
    while (!this.#loop.idle) {
      this.#loop.turn();
      // The timer of the publisher cannot run during this loop.
      this.#publish();
    }
    this.#reportApplied();
    this.#halt();
    await this.#store.stop();
    for (const port of [this.#start.consensus, this.#start.api]) port.close();
  }

  releaseLocks(): void {
    this.#store.discardStaged();
  }

  #onConsensusMessage(message: ConsensusToApply): void {
    if (message instanceof Uint8Array) return this.#loop.apply(unflattenEntries(message));
    switch (message.kind) {
      case 'spool':
        void this.#spool();
        return;
      case 'install':
        this.#installing = message.path;
        return this.#scheduler.schedule();
    }
  }

  #newCounter(): EnvironmentCounter {
    return new EnvironmentCounter((work) => this.#runOrFail(() => this.#store.snapshot(work)));
  }

  #beginTransaction(tables: Tables): MachineTransaction {
    const transaction = this.#machine.begin(tables, this.#environments.count);
    return {
      apply: (entry) => transaction.apply(entry),
      finish: () => {
        const finished = transaction.finish();
        this.#clusterChanged ||= finished.clusterChanged;
        this.#accessChanged ||= finished.accessChanged;
        return finished;
      },
    };
  }

  #check(): void {
    if (this.#isOpen) this.#runOrFail(() => this.#store.drainIfIdle(processMs()));
    this.#scheduler.schedule();
  }

  #turn(): void {
    if (this.#slowdown !== null || !this.#runOrFail(() => this.#loop.turn())) return;
    this.#slowDown();
    if (this.#clusterChanged) {
      this.#clusterChanged = false;
      this.#toConsensus({ kind: 'cluster-changed', ...this.#store.snapshot(clusterMembershipOf) });
    }
    if (this.#installing === null || !this.#loop.idle) return;
    const path = this.#installing;
    this.#installing = null;
    void this.#install(path);
  }

  /** Delays the next transaction if the disk is slower than the writes. */
  #slowDown(): void {
    const delayMs = this.#store.slowdownMs;
    if (delayMs === 0) return;
    this.#slowdown = setTimeout(() => {
      this.#slowdown = null;
      this.#scheduler.schedule();
    }, delayMs);
  }

  /** Runs work on the state. If it fails, the member stops. Returns whether it succeeded. */
  #runOrFail(work: () => void): boolean {
    if (this.#halted) return false;
    try {
      work();
      return true;
    } catch (error) {
      this.#host.fail(error);
      return false;
    }
  }

  /** Returns whether the batch that was just staged is published. */
  #publishIfDue(): boolean {
    // The reads of new rules and members do not wait for this batch.
    // The delay for a slow disk depends on the pages that were written, and only a commit writes pages.
    const isDue = this.#publisher.mustPublish(this.#accessChanged || this.#clusterChanged || this.#store.isSlow());
    if (isDue) this.#publish();
    return isDue;
  }

  #publishStaged(): void {
    this.#publish();
    this.#toApi({ kind: 'published', index: this.#appliedIndex, revision: this.#revision });
  }

  #publish(): void {
    const beganMs = processMs();
    this.#store.publish();
    this.#transactSeconds += (processMs() - beganMs) / 1000;
  }

  #applied({ index, term, revision, results, hashes }: AppliedBatch, isPublished: boolean): void {
    // The API thread checks the next requests by the new rules before it reports the change to its caller.
    if (this.#accessChanged) this.#toApi({ kind: 'access-changed' });
    this.#accessChanged = false;
    // Notify the API thread first, because clients wait there.
    this.#toApi(flattenApplied({ index, term, revision, isPublished }, results));
    if (hashes !== null) this.#toApi({ kind: 'hashes', hashes });
    this.#appliedIndex = index;
    this.#revision = revision;
    this.#appliedReportTimer ??= setTimeout(() => this.#reportApplied(), appliedReportDelayMs);
  }

  #reportApplied(): void {
    if (this.#appliedReportTimer === null) return;
    clearTimeout(this.#appliedReportTimer);
    this.#appliedReportTimer = null;
    this.#toConsensus({ kind: 'applied', index: this.#appliedIndex });
  }

  async #spool(): Promise<void> {
    await this.#switching;
    if (this.#halted) return;
    const pin = this.#store.pin();
    const path = newSpoolPath(this.#start.dataDir);
    try {
      const position = storePositionOf(pin.tables);
      const header = { clusterId: this.#start.clusterId, position, backup: null, isCompressed: hasReachedFloor(pin.tables) };
      await spool(path, pin.tables, header, spaceMarginBytes);
      this.#toConsensus({ kind: 'spooled', path, index: position.appliedIndex, term: position.appliedTerm });
    } catch (error) {
      // A disk without space for a second copy of the state is no reason to stop. The other member retries.
      removeSpool(path);
      this.#toConsensus({ kind: 'spool-failed', problem: (error as Error).message });
    } finally {
      pin.release();
    }
  }

  async #install(path: string): Promise<void> {
    this.#publisher.flush();
    try {
      await installSnapshot(this.#start.dataDir, path, this.#storeOptions);
    } catch (error) {
      if (!(error instanceof DataDirectoryRefused)) return this.#host.fail(error);
      this.#toConsensus({ kind: 'install-refused', problem: error.message });
      return undefined;
    }
    // If the thread has stopped, the next start opens the new state.
    if (!this.#halted) this.#switching = this.#switch();
    return undefined;
  }

  /** Switches to the installed state. Never rejects. */
  async #switch(): Promise<void> {
    try {
      this.#publisher.reset();
      this.#scrubber.restart();
      this.#environments.close();
      this.#isOpen = false;
      await this.#store.abandon();
      this.#store = await openState(this.#start.dataDir, this.#storeOptions);
      this.#isOpen = true;
      this.#machine = new StateMachine();
      this.#environments = this.#newCounter();
      this.#reportApplied();
      const state = this.report;
      this.#loop.replaced(state.appliedIndex);
      this.#toApi({ kind: 'state-replaced', state });
      this.#toConsensus({ kind: 'installed', state });
    } catch (error) {
      this.#host.fail(error);
    }
  }

  /** Stops all work and all notifications. */
  #halt(): void {
    this.#halted = true;
    clearInterval(this.#timer);
    this.#publisher.reset();
    this.#scrubber.close();
    this.#environments.close();
    if (this.#appliedReportTimer !== null) clearTimeout(this.#appliedReportTimer);
    this.#appliedReportTimer = null;
    if (this.#slowdown !== null) clearTimeout(this.#slowdown);
    this.#loopDelay.close();
  }

  async #abandon(): Promise<void> {
    this.#halt();
    // Wait for the next turn: the call that failed may be inside a transaction.
    await new Promise((resolve) => setImmediate(resolve));
    await this.#store.abandon();
  }

  #toApi(message: ApplyToApi): void {
    this.#start.api.postMessage(message);
  }

  #toConsensus(message: ApplyToConsensus): void {
    this.#start.consensus.postMessage(message);
  }
}

function stateReportOf(path: string, tables: ReadTables): StateReport {
  const { appliedIndex, appliedTerm, revision, epoch } = positionOf(tables);
  return {
    path,
    appliedIndex,
    appliedTerm,
    revision,
    membership: readMembership(tables),
    epoch,
    ...clusterMembershipOf(tables),
  };
}

function clusterMembershipOf(tables: ReadTables): ClusterMembership {
  return { ...readRoster(tables), featureLevel: readClusterIdentity(tables)?.featureLevel ?? 0 };
}
