import { hasStatus, requestedWaitMsOf } from '../kube/kube-error.ts';
import { backoffMs } from './backoff.ts';
import type { OperatorContext } from './context.ts';
import { messageOf } from './log.ts';

/** Brings one object closer to its intended state. Returns the milliseconds until its next turn, or null to wait for an event. */
export type Reconcile = (key: string) => Promise<number | null>;

type QueueContext = Pick<OperatorContext, 'log' | 'metrics' | 'signal'>;

const workersCount = 8;
const retryMsMax = 60_000;

/** Contains each key at most once, so the number of objects limits its size. Two workers never have the same key. A failed key is retried. */
export class WorkQueue {
  readonly #context: QueueContext;
  readonly #name: string;
  readonly #reconcile: Reconcile;
  readonly #due = new Set<string>();
  readonly #running = new Set<string>();
  readonly #timers = new Map<string, NodeJS.Timeout>();
  readonly #failures = new Map<string, number>();

  constructor(context: QueueContext, name: string, reconcile: Reconcile) {
    this.#context = context;
    this.#name = name;
    this.#reconcile = reconcile;
  }

  add(key: string): void {
    this.#due.add(key);
    this.#startWorkers();
  }

  #startWorkers(): void {
    for (const key of this.#due) {
      if (this.#running.size >= workersCount || this.#context.signal.aborted) break;
      if (this.#running.has(key)) continue;
      this.#due.delete(key);
      this.#running.add(key);
      void this.#work(key);
    }
    this.#context.metrics.queued.set({ queue: this.#name }, this.#due.size + this.#running.size);
  }

  async #work(key: string): Promise<void> {
    clearTimeout(this.#timers.get(key));
    this.#timers.delete(key);
    const againMs = await this.#attempt(key);
    if (againMs !== null) this.#timers.set(key, setTimeout(() => this.add(key), againMs).unref());
    this.#running.delete(key);
    this.#startWorkers();
  }

  async #attempt(key: string): Promise<number | null> {
    const { log, metrics } = this.#context;
    const queue = this.#name;
    try {
      const againMs = await this.#reconcile(key);
      this.#failures.delete(key);
      metrics.reconciles.inc({ queue, result: 'done' });
      return againMs;
    } catch (error) {
      const failures = (this.#failures.get(key) ?? 0) + 1;
      this.#failures.set(key, failures);
      metrics.reconciles.inc({ queue, result: 'failed' });
      // A single conflict only means that the object changed after it was read.
      log[hasStatus(error, 409) && failures === 1 ? 'debug' : 'warn'](
        { queue, key, why: messageOf(error) },
        'cannot reconcile; trying again',
      );
      return Math.max(backoffMs(failures, retryMsMax), requestedWaitMsOf(error));
    }
  }
}
