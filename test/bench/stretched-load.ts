import type { Client } from '@env-cli/client';

import type { Ledger } from '../support/ledger.ts';

/** Each client starts one call of each kind at this interval, without waiting for earlier calls. */
export const callIntervalMs = 50;

export const callKinds = ['write', 'strong read', 'eventual read'] as const;

export type CallKind = (typeof callKinds)[number];

/** The load of a client in one region, on an environment with the name of that region. */
export class RegionLoad {
  readonly region: string;
  readonly client: Client;
  /** The successful calls, in the order of their ends. */
  readonly #calls: { readonly kind: CallKind; readonly startMs: number; readonly endMs: number }[] = [];
  readonly #running = new Set<Promise<void>>();
  readonly #timer: NodeJS.Timeout;
  failures = 0;

  constructor(region: string, client: Client, ledger: Ledger) {
    this.region = region;
    this.client = client;
    this.#timer = setInterval(() => {
      const write = { environment: region, value: `${region} ${ledger.writes.length}`, revision: null };
      ledger.writes.push(write);
      const written = client.environments.set(region, { X: write.value });
      this.#time('write', Promise.all([written, ledger.note(write, written)]));
      this.#time('strong read', ledger.read(client, region, 'strong'));
      this.#time('eventual read', client.environments.get(region, { consistency: 'eventual' }));
    }, callIntervalMs);
  }

  /** The durations of the calls that started after a time. */
  latenciesMs(kind: CallKind, sinceMs: number): number[] {
    return this.#calls
      .filter((call) => call.kind === kind && call.startMs >= sinceMs)
      .map(({ startMs, endMs }) => endMs - startMs);
  }

  /** The longest time without a response, from a time until now. */
  pauseMs(kind: CallKind, sinceMs: number): number {
    const ends = this.#calls.filter((call) => call.kind === kind && call.endMs >= sinceMs).map(({ endMs }) => endMs);
    return Math.max(...[...ends, performance.now()].map((endMs, at) => endMs - (ends[at - 1] ?? sinceMs)));
  }

  async stop(): Promise<void> {
    clearInterval(this.#timer);
    await Promise.all(this.#running);
    await this.client.close();
  }

  #time(kind: CallKind, call: Promise<unknown>): void {
    const startMs = performance.now();
    const timed = call
      .then(
        () => void this.#calls.push({ kind, startMs, endMs: performance.now() }),
        () => void this.failures++,
      )
      .finally(() => this.#running.delete(timed));
    this.#running.add(timed);
  }
}
