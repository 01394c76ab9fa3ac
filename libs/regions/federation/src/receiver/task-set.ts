import type { LocalRegion } from '../local-region.ts';

export interface Task {
  /** For the log. */
  readonly name: string;
  run(signal: AbortSignal): Promise<void>;
  /** The pause before the same task runs again. Defaults to {@link retryMs}. */
  readonly againMs?: number;
}

/** Tasks by keys. A task whose inputs change must get another key. */
export type Tasks = Map<string, Task>;

const retryMs = 250;

/** Runs the wanted tasks, and stops the others. */
export class TaskSet {
  readonly #local: LocalRegion;
  readonly #running = new Map<string, AbortController>();
  readonly #ends = new Set<Promise<void>>();

  constructor(local: LocalRegion) {
    this.#local = local;
  }

  update(wanted: Tasks): void {
    for (const [key, controller] of this.#running) if (!wanted.has(key)) controller.abort();
    for (const [key, task] of wanted) {
      if (this.#running.has(key)) continue;
      const controller = new AbortController();
      this.#running.set(key, controller);
      const end: Promise<void> = this.#run(task, controller.signal).finally(() => {
        this.#running.delete(key);
        this.#ends.delete(end);
      });
      this.#ends.add(end);
    }
  }

  async stop(): Promise<void> {
    this.update(new Map());
    await Promise.all(this.#ends);
  }

  async #run(task: Task, signal: AbortSignal): Promise<void> {
    await attempt(this.#local, task.name, signal, () => task.run(signal));
    await attempt(this.#local, task.name, signal, () => this.#local.pause(task.againMs ?? retryMs, signal));
  }
}

/** Reports the failure of `work`, unless the reason is that `signal` has aborted. */
export async function attempt(local: LocalRegion, task: string, signal: AbortSignal, work: () => Promise<void>): Promise<void> {
  try {
    await work();
  } catch (error) {
    if (!signal.aborted) local.ports.report({ kind: 'failed', task, error });
  }
}
