import type { ReadTables } from '@env-cli/keyspace';
import { Freshness, type ReadRefusedCode } from '@env-cli/replica';

import { MemberUnavailable, type ReadNeed, type ReadTurns } from '../member.ts';

export interface SnapshotRunner {
  snapshot<T>(work: (tables: ReadTables) => T): T;
}

export interface PendingReadsOptions {
  /** Returns the applied index of a snapshot. */
  readonly appliedIndexOf: (tables: ReadTables) => number;
  /** Requests a read index from the consensus thread. */
  readonly requestReadIndex: (id: number, deadlineMs: number) => void;
  /** Calls `run` once in the next turn of the event loop. */
  readonly nextTurn: (run: () => void) => void;
  readonly after: (ms: number, run: () => void) => void;
  readonly nowMs: () => number;
  /** Time in milliseconds after which `fresh-within` reads without a leader fail as too stale. */
  readonly leaderWaitMs: number;
}

interface Read {
  readonly need: ReadNeed;
  /** On the clock of `nowMs`. */
  readonly deadlineMs: number;
  readonly arrivedMs: number;
  /** Runs the work of the read and keeps its result for `settle`. */
  readonly run: (tables: ReadTables) => void;
  readonly settle: () => void;
  readonly reject: (error: unknown) => void;
  /** The lowest applied index that is sufficient; null until the read index is known. */
  index: number | null;
}

/** Maximum number of waiting reads. */
const waitingMax = 65_536;

/** Maximum duration of a batch in milliseconds. Afterwards other tasks run, and the next batch uses a newer snapshot. */
const batchMs = 5;

/** Reads of the API thread. Each read waits until the state satisfies it. All reads that are ready share a snapshot. */
export class PendingReads {
  readonly #options: PendingReadsOptions;
  readonly #freshness = new Freshness();
  #source: SnapshotRunner | null;
  /** Strong reads of this turn. They share one read index. */
  #unsent: Read[] = [];
  readonly #indexRequests = new Map<number, { readonly sentMs: number; readonly reads: Read[] }>();
  /** Reads with a known index, and reads that wait for a fresh state. */
  #waiting: Read[] = [];
  /** The reads that wait for a turn learn of `rejectAll` through this object. */
  #rejection: { errorOf?: (need: ReadNeed) => MemberUnavailable } = {};
  #lastId = 0;
  #isTurnScheduled = false;
  #isProbeScheduled = false;
  #probeId: number | null = null;
  #waitingCount = 0;
  /** The waiting reads that skip staged batches. */
  #skippingCount = 0;

  constructor(source: SnapshotRunner, options: PendingReadsOptions) {
    this.#source = source;
    this.#options = options;
  }

  get size(): number {
    return this.#waitingCount;
  }

  /** Whether a waiting read can need a batch that is not published yet. */
  get needsNewest(): boolean {
    return this.#waitingCount > this.#skippingCount;
  }

  /** Sets a new source after the state was replaced. Null while there is no state. */
  useSource(source: SnapshotRunner | null): void {
    this.#source = source;
    this.#scheduleTurn();
  }

  read<T>(need: ReadNeed, deadlineMs: number, work: (tables: ReadTables) => T): Promise<T> {
    const nowMs = this.#options.nowMs();
    if (this.#waitingCount >= waitingMax) {
      return Promise.reject(new MemberUnavailable('too-busy', `${waitingMax} reads are pending. Retry later.`));
    }
    if (deadlineMs <= nowMs) return Promise.reject(expired());
    this.#count(need, 1);
    return new Promise<T>((resolve, reject) => {
      let value: T;
      const read: Read = {
        need,
        deadlineMs,
        arrivedMs: nowMs,
        run: (tables) => {
          value = work(tables);
        },
        settle: () => {
          this.#count(need, -1);
          resolve(value);
        },
        reject: (error) => {
          this.#count(need, -1);
          reject(error);
        },
        index: need.freshness.kind === 'strong' ? null : need.appliedIndex,
      };
      if (need.freshness.kind === 'strong') this.#unsent.push(read);
      else this.#waiting.push(read);
      if (need.freshness.kind === 'fresh-within') {
        this.#freshness.readRequested(need.freshness.maxLagMs, nowMs);
        this.#probe();
      }
      this.#scheduleTurn();
    });
  }

  /** Called with the read index of a request. */
  ready(id: number, index: number): void {
    const request = this.#indexRequests.get(id);
    if (request === undefined) return;
    this.#indexRequests.delete(id);
    if (id === this.#probeId) {
      this.#probeId = null;
      this.#freshness.probeConfirmed(request.sentMs, index);
    }
    // Earlier tables of the map keep the request until the next full collection. It must not keep the reads and their responses too.
    for (const read of request.reads.splice(0)) {
      read.index = Math.max(index, read.need.appliedIndex);
      this.#waiting.push(read);
    }
    this.#scheduleTurn();
  }

  refused(id: number, code: ReadRefusedCode): void {
    const request = this.#indexRequests.get(id);
    this.#indexRequests.delete(id);
    if (id === this.#probeId) this.#probeId = null;
    for (const read of request?.reads ?? []) read.reject(new MemberUnavailable(code, refusalMessages[code]));
  }

  /** Called after entries were applied. */
  applied(): void {
    if (this.#waiting.length > 0) this.#scheduleTurn();
  }

  /** Rejects expired reads. */
  sweep(nowMs: number): void {
    this.#waiting = this.#waiting.filter((read) => !this.#rejectIfExpired(read, nowMs));
    this.#unsent = this.#unsent.filter((read) => !this.#rejectIfExpired(read, nowMs));
    for (const [id, { sentMs, reads }] of this.#indexRequests) {
      const left = reads.filter((read) => !this.#rejectIfExpired(read, nowMs));
      if (left.length < reads.length) this.#indexRequests.set(id, { sentMs, reads: left });
    }
  }

  rejectAll(error: MemberUnavailable | ((need: ReadNeed) => MemberUnavailable)): void {
    const reads = [...this.#unsent, ...this.#waiting, ...[...this.#indexRequests.values()].flatMap((request) => request.reads)];
    this.#unsent = [];
    this.#waiting = [];
    this.#indexRequests.clear();
    const errorOf = typeof error === 'function' ? error : () => error;
    this.#rejection.errorOf = errorOf;
    this.#rejection = {};
    for (const read of reads) read.reject(errorOf(read.need));
  }

  #count({ skipsStaged }: ReadNeed, change: 1 | -1): void {
    this.#waitingCount += change;
    if (skipsStaged === true) this.#skippingCount += change;
  }

  #scheduleTurn(): void {
    if (this.#isTurnScheduled) return;
    this.#isTurnScheduled = true;
    this.#options.nextTurn(() => {
      this.#isTurnScheduled = false;
      this.#requestIndexForUnsent();
      this.#runReady();
    });
  }

  #requestIndexForUnsent(): void {
    if (this.#unsent.length === 0) return;
    const reads = this.#unsent;
    this.#unsent = [];
    let deadlineMs = 0;
    for (const read of reads) deadlineMs = Math.max(deadlineMs, read.deadlineMs);
    this.#requestIndex(reads, deadlineMs);
  }

  #requestIndex(reads: Read[], deadlineMs: number): number {
    const id = ++this.#lastId;
    this.#indexRequests.set(id, { sentMs: this.#options.nowMs(), reads });
    this.#options.requestReadIndex(id, deadlineMs);
    return id;
  }

  /** Executes all reads that a new snapshot satisfies. The others wait for the next applied batch or probe. */
  #runReady(): void {
    const source = this.#source;
    if (source === null || this.#waiting.length === 0) return;
    const reads = this.#waiting;
    this.#waiting = [];
    const done: Read[] = [];
    const untilMs = this.#options.nowMs() + batchMs;
    let appliedIndex = 0;
    source.snapshot((tables) => {
      appliedIndex = this.#options.appliedIndexOf(tables);
      let place = 0;
      for (; place < reads.length; place++) {
        const read = reads[place]!;
        if (read.index! > appliedIndex || !this.#isFreshEnough(read, appliedIndex)) {
          this.#waiting.push(read);
          continue;
        }
        const { turns } = read.need;
        if (turns?.mustWait('read') === true) {
          this.#runInTurn(read, turns);
          continue;
        }
        try {
          if (turns === undefined) read.run(tables);
          else turns.run('read', () => read.run(tables));
          done.push(read);
        } catch (error) {
          read.reject(error);
        }
        if (done.length % 16 === 0 && this.#options.nowMs() > untilMs) break;
      }
      if (place < reads.length) {
        this.#waiting.push(...reads.slice(place + 1));
        this.#scheduleTurn();
      }
    });
    for (const read of done) this.#settle(read, appliedIndex);
  }

  /** The read keeps its index, so it needs no further quorum. */
  #runInTurn(read: Read, turns: ReadTurns): void {
    const rejection = this.#rejection;
    turns.run('read', () => {
      if (rejection.errorOf !== undefined) return read.reject(rejection.errorOf(read.need));
      try {
        const appliedIndex = this.#source?.snapshot((tables) => {
          const index = this.#options.appliedIndexOf(tables);
          if (read.index! > index || !this.#isFreshEnough(read, index)) return undefined;
          read.run(tables);
          return index;
        });
        if (appliedIndex === undefined) this.#waiting.push(read);
        else this.#settle(read, appliedIndex);
      } catch (error) {
        read.reject(error);
      }
    });
  }

  #settle(read: Read, appliedIndex: number): void {
    const { freshness } = read.need;
    // Check the staleness again after the work, because its duration counts too.
    if (
      freshness.kind === 'fresh-within' &&
      this.#options.nowMs() - this.#freshness.newestMs(appliedIndex) > freshness.maxLagMs
    ) {
      this.#retryOrRefuse(read, appliedIndex);
      return;
    }
    read.settle();
  }

  /** Whether the snapshot is fresh enough to run the work. */
  #isFreshEnough(read: Read, appliedIndex: number): boolean {
    const { freshness } = read.need;
    if (freshness.kind !== 'fresh-within') return true;
    const newestMs = this.#freshness.newestMs(appliedIndex);
    // A probe that started after the arrival of the read is already applied. A fresher state is impossible, so only the duration
    // of the work can exceed the limit.
    return newestMs >= read.arrivedMs || this.#options.nowMs() - newestMs <= freshness.maxLagMs;
  }

  #retryOrRefuse(read: Read, appliedIndex: number): void {
    if (this.#freshness.newestMs(appliedIndex) >= read.arrivedMs) read.reject(tooStale());
    else this.#waiting.push(read);
  }

  #rejectIfExpired(read: Read, nowMs: number): boolean {
    if (read.deadlineMs <= nowMs) read.reject(expired());
    else if (read.need.freshness.kind === 'fresh-within' && nowMs - read.arrivedMs > this.#options.leaderWaitMs)
      read.reject(tooStale());
    else return false;
    return true;
  }

  #probe(): void {
    const nowMs = this.#options.nowMs();
    const intervalMs = this.#freshness.intervalMs(nowMs);
    if (this.#isProbeScheduled || intervalMs === null) return;
    this.#isProbeScheduled = true;
    if (this.#probeId === null || nowMs - (this.#indexRequests.get(this.#probeId)?.sentMs ?? 0) > this.#options.leaderWaitMs) {
      if (this.#probeId !== null) this.#indexRequests.delete(this.#probeId);
      this.#probeId = this.#requestIndex([], nowMs + this.#options.leaderWaitMs);
    }
    this.#options.after(intervalMs, () => {
      this.#isProbeScheduled = false;
      this.#probe();
    });
  }
}

function expired(): MemberUnavailable {
  return new MemberUnavailable('deadline-exceeded', 'the deadline passed before the read was executed.');
}

function tooStale(): MemberUnavailable {
  return new MemberUnavailable(
    'too-stale',
    'this member lags further behind the leader than the read allows. Read from the leader, or allow more lag.',
  );
}

const refusalMessages: Record<ReadRefusedCode, string> = {
  'no-leader': 'no leader confirmed the read: an election is in progress, or there is no quorum. Retry.',
  'too-busy': 'too many reads are pending. Retry later.',
  'deadline-exceeded': 'the deadline passed before the read was executed.',
  stopping: 'this member is stopping. Retry on another member.',
};
