import type { EventLoop } from './event-loop.ts';
import { JobQueue } from './job-queue.ts';
import type { RecentWork } from './recent-work.ts';
import { Usage } from './usage.ts';
import { WriteWindow } from './write-window.ts';

/**
 * - `read`: a read whose state is ready. These run first, so that a caller gets results before it can start more.
 * - `write`: the start of writes, which also needs space in the window.
 * - `call`: all other work.
 */
export type JobKind = 'read' | 'write' | 'call';

export interface Allowance {
  /** After this time, a caller starts no further job in the same pass of the event loop. */
  readonly turnMs: number;
  /** A job counts with at least this time, because the transport works for it too. */
  readonly jobMsMin: number;
  /** The weight (`write-size.ts`) of the writes in flight from which further ones wait. */
  readonly writeWeightMax: number;
}

/** Small turns and windows make smaller batches, so a caller has them only while it shares the member. */
export const allowances = {
  alone: { turnMs: 10, jobMsMin: 0.02, writeWeightMax: 24_576 },
  shared: { turnMs: 1, jobMsMin: 0.1, writeWeightMax: 2_560 },
} as const satisfies Record<string, Allowance>;

/** A caller is alone if no other one has worked for this time. */
export const aloneAfterMs = 2_000;

/** The next step of another caller's call is likely within this time after its last one. Long jobs extend it, because they can mean a slow machine. */
const nextStepMs = 5;

/**
 * Runs the work of one caller. In each pass of the event loop, every caller has one short turn, and the rest of its work waits.
 * A job is synchronous, so a call that waits for a quorum or an event holds no turn. docs/decisions/0158-turns.md has the reasons.
 */
export class Turns {
  /** A principal, or `address HOST`. */
  readonly caller: string;
  readonly usage: Usage;
  readonly writes: WriteWindow;
  /** The size of the requests that wait for a turn. */
  waitingBytes = 0;
  /** The size of all requests that have started after such a wait. */
  startedBytes = 0;
  /** Whether the running job has waited for its turn. */
  hasWaited = false;
  readonly #loop: EventLoop;
  readonly #recent: RecentWork | null;
  readonly #queues: Readonly<Record<JobKind, JobQueue>> = { read: new JobQueue(), write: new JobQueue(), call: new JobQueue() };
  #prefersWrite = false;
  #isScheduled = false;
  /** The work of the present turn, without the running job. */
  #spentMs = 0;
  #jobStartMs: number | null = null;
  #lastWorkMs: number;

  /** `recent` is null for a member of the cluster, which never waits and shortens no turns. */
  constructor(caller: string, loop: EventLoop, recent: RecentWork | null) {
    this.caller = caller;
    this.#loop = loop;
    this.#recent = recent;
    this.#lastWorkMs = loop.nowMs();
    this.usage = new Usage(this.#lastWorkMs);
    this.writes = new WriteWindow(loop, () => {
      if (!this.#queues.write.isEmpty) this.#schedule();
    });
  }

  get allowance(): Allowance {
    return this.#lastWorkMs - this.#othersMs < aloneAfterMs ? allowances.shared : allowances.alone;
  }

  /** Whether the present turn has time left. A long job asks this between its parts. */
  get hasTime(): boolean {
    const runningMs = this.#jobStartMs === null ? 0 : this.#loop.nowMs() - this.#jobStartMs;
    return this.#spentMs + runningMs < this.allowance.turnMs;
  }

  /** Whether a new job of this kind would have to wait. */
  mustWait(kind: JobKind): boolean {
    if (this.#recent === null) return false;
    const queues = this.#queues;
    return !queues.read.isEmpty || !queues[kind].isEmpty || !this.hasTime || (kind === 'write' && this.#isWindowFull);
  }

  /** Runs a job at once, or else in a later turn. Jobs of one kind keep their order. */
  run<T>(kind: JobKind, job: () => T | Promise<T>): T | Promise<T> {
    if (!this.mustWait(kind)) return this.#measure(job);
    this.#schedule();
    return new Promise((resolve, reject) => {
      this.#queues[kind].push(() => {
        try {
          resolve(job());
        } catch (error) {
          reject(error);
        }
      });
    });
  }

  /** Runs the first step of a read at once, and each further one at the start of a turn. A caller thus has only one unfinished read. */
  finish<T>(steps: Generator<void, T>): T | Promise<T> {
    const first = steps.next();
    if (first.done === true) return first.value;
    this.#schedule();
    return new Promise((resolve, reject) => {
      const resume = (): void => {
        try {
          const step = steps.next();
          if (step.done === true) resolve(step.value);
          else this.#queues.read.pushFirst(resume);
        } catch (error) {
          reject(error);
        }
      };
      this.#queues.read.pushFirst(resume);
    });
  }

  /** Resolves in a later turn, and uses up that turn. It is for work that cannot be a job, because it is not synchronous. */
  next(): Promise<void> {
    this.#schedule();
    return new Promise((resolve) => {
      this.#queues.call.push(() => {
        this.#spentMs = this.allowance.turnMs;
        resolve();
      });
    });
  }

  get #othersMs(): number {
    return this.#recent?.ofOthersMs(this) ?? -Infinity;
  }

  get #isWindowFull(): boolean {
    return this.writes.weight >= Math.min(this.allowance.writeWeightMax * this.writes.stretch, allowances.alone.writeWeightMax);
  }

  #measure<T>(job: () => T): T {
    if (this.#jobStartMs !== null) return job();
    const startMs = (this.#jobStartMs = this.#lastWorkMs = this.#loop.nowMs());
    this.#schedule();
    try {
      return job();
    } finally {
      this.#jobStartMs = null;
      this.#countSince(startMs);
    }
  }

  #countSince(startMs: number): void {
    const nowMs = (this.#lastWorkMs = this.#loop.nowMs());
    this.#spentMs += Math.max(this.allowance.jobMsMin, nowMs - startMs);
    this.usage.workMs += nowMs - startMs;
    this.#recent?.note(this, nowMs);
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#loop.nextPass(this.#turn);
  }

  readonly #turn = (): void => {
    let queue = this.#nextQueue();
    if (queue !== null && this.#mustRest()) return this.#loop.after(1, this.#turn);
    this.#isScheduled = false;
    this.#spentMs = 0;
    if (queue === null) return;
    this.hasWaited = true;
    do {
      if (queue !== this.#queues.read) this.#prefersWrite = queue === this.#queues.call;
      this.#measure(queue.shift());
      queue = this.#nextQueue();
    } while (queue !== null && this.hasTime);
    this.hasWaited = false;
    // The promises that the jobs have settled are the work of this caller too.
    this.#loop.afterPromises(() => this.#countSince(this.#lastWorkMs));
  };

  #nextQueue(): JobQueue | null {
    const { read, write, call } = this.#queues;
    if (!read.isEmpty) return read;
    if (!write.isEmpty && this.#isWindowFull) this.writes.watchForStall();
    else if (!write.isEmpty && (this.#prefersWrite || call.isEmpty)) return write;
    return call.isEmpty ? null : call;
  }

  /**
   * A job such as a large batch can take many turns' time. Another call needs several passes, and would wait for one such job in each.
   * While other callers are active, this one therefore rests for about as long as it has exceeded its turn.
   */
  #mustRest(): boolean {
    const nowMs = this.#loop.nowMs();
    return (
      nowMs - this.#othersMs < Math.max(nextStepMs, this.#spentMs / 2) &&
      nowMs - this.#lastWorkMs < this.#spentMs - 2 * this.allowance.turnMs
    );
  }
}
