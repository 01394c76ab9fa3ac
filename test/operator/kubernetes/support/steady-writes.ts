import { setTimeout as pause } from 'node:timers/promises';

import type { Client } from '@env-cli/client';

const writersMax = 400;

/** Single writes at a fixed rate, or as many as the machine allows. Each writer counts in its own environment. */
export class SteadyWrites {
  readonly #client: Client;
  readonly #startMs = performance.now();
  readonly #counts: Promise<number[]>;
  readonly #failures: string[] = [];
  #lastMs: number | null = null;
  #pauseMsMax = 0;
  #isStopped = false;

  constructor(client: Client, writesPerSecond: number) {
    this.#client = client;
    const writersCount = Math.min(writersMax, writesPerSecond);
    this.#counts = Promise.all(
      Array.from({ length: writersCount }, (_, writer) =>
        this.#write(writer, writer / writersCount, (1000 * writersCount) / writesPerSecond),
      ),
    );
  }

  /** Returns the rate, and the longest time without an acknowledged write. */
  async stop(): Promise<string> {
    this.#isStopped = true;
    const total = (await this.#counts).reduce((sum, count) => sum + count);
    const seconds = (performance.now() - this.#startMs) / 1000;
    return `${total} writes in ${seconds.toFixed(0)} s, ${(total / seconds).toFixed(0)} per second, longest pause ${this.#pauseMsMax.toFixed(0)} ms`;
  }

  /** One line for each failed write, and for each environment whose history lacks or repeats a write. */
  async violations(): Promise<string[]> {
    const violations = [...this.#failures];
    for (const [writer, count] of (await this.#counts).entries()) {
      const stored: number[] = [];
      for await (const { variables } of this.#client.environments.history(`steady/${writer}`, { pageSize: 1000 }))
        stored.push(Number(variables[0]?.after?.value));
      if (stored.length !== count || stored.toSorted((a, b) => a - b).some((value, index) => value !== index))
        violations.push(`steady/${writer}: the ${stored.length} stored writes differ from the ${count} acknowledged ones`);
    }
    return violations;
  }

  async #write(writer: number, phase: number, intervalMs: number): Promise<number> {
    const environment = `steady/${writer}`;
    let count = 0;
    try {
      for (; !this.#isStopped; count++) {
        await pause(Math.max(0, this.#startMs + (count + phase) * intervalMs - performance.now()));
        await this.#client.environments.write({
          operations: [{ kind: 'set', environment, variables: { COUNT: String(count) }, createIfAbsent: true }],
        });
        const nowMs = performance.now();
        this.#pauseMsMax = Math.max(this.#pauseMsMax, nowMs - (this.#lastMs ?? nowMs));
        this.#lastMs = nowMs;
      }
    } catch (error) {
      const { message, cause } = error as Error & { cause?: Error };
      this.#failures.push(`${environment}: ${message} (${cause?.message ?? 'no cause'})`);
    }
    return count;
  }
}
