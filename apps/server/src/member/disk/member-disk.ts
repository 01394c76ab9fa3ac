import { Listeners } from '../listeners.ts';
import { DiskActivity, type DiskOperation, diskOperations } from './disk-activity.ts';

/** Milliseconds between two samples. */
export const diskSampleMs = 250;
/** The most that one sample adds to a wait. A longer gap means that the process did not run, which is not the fault of its disk. */
const gapMsMax = 2 * diskSampleMs;
/** Number of samples for which a wait counts as recent: 5 seconds. */
const recentSamples = 20;
/** A working disk writes at least this fast, about 16 MiB per second. A large operation gets the time that it needs at this speed. */
const bytesPerMsMin = 16 * 1024;

/** Why a stalled member refuses calls and is not ready. */
export const stallProblem = 'the disk of this member hangs, or the member is still catching up after that';

/** How long this member waits for its disk, and whether it is stalled: it then leaves all calls to the other members. */
export class MemberDisk {
  readonly activity = new DiskActivity();
  readonly #waits = new Map<DiskOperation, { readonly id: number; readonly bytes: number; readonly waitMs: number }>();
  readonly #stalled = new Listeners<void>();
  #recentWaitsMs: readonly number[] = [];
  #sampledMs = 0;
  #isStalled = false;

  /** Call it every {@link diskSampleMs}. `nowMs` is monotonic. */
  sample(nowMs: number): void {
    const gapMs = Math.min(nowMs - this.#sampledMs, gapMsMax);
    this.#sampledMs = nowMs;
    for (const operation of diskOperations) {
      const running = this.activity.running(operation);
      const known = this.#waits.get(operation);
      if (running === null) this.#waits.delete(operation);
      else this.#waits.set(operation, { ...running, waitMs: known?.id === running.id ? known.waitMs + gapMs : 0 });
    }
    const longestMs = Math.max(0, ...[...this.#waits.values()].map(({ waitMs }) => waitMs));
    this.#recentWaitsMs = [...this.#recentWaitsMs, longestMs].slice(-recentSamples);
  }

  /** The longest wait for an operation that is running or has ended recently. */
  get recentWaitMs(): number {
    return Math.max(0, ...this.#recentWaitsMs);
  }

  /** An operation that has been running for `limitMs` longer than its size explains, or null. */
  overdue(limitMs: number): DiskOperation | null {
    for (const [operation, { waitMs, bytes }] of this.#waits) if (waitMs >= limitMs + bytes / bytesPerMsMin) return operation;
    return null;
  }

  get isStalled(): boolean {
    return this.#isStalled;
  }

  stall(): void {
    this.#isStalled = true;
    this.#stalled.notify();
  }

  resume(): void {
    this.#isStalled = false;
  }

  /** Calls `listener` at the start of each stall. Returns a function that removes the listener. */
  onStalled(listener: () => void): () => void {
    return this.#stalled.add(listener);
  }
}
