import { createHmac } from 'node:crypto';

import type { MirrorDefinition } from '@env-cli/mirroring';
import {
  type AttemptEvent,
  type CloudProvider,
  defaultOutboxLimits,
  type OpenProvider,
  type OutboxLimits,
  OutboxWorker,
  type ReadCalls,
  type WriteCalls,
} from '@env-cli/outbox';
import { FakeCluster, FakeHost } from '@env-cli/outbox/testing';

/** HMAC-SHA-256 with a test key. */
export function hash(bytes: Uint8Array): string {
  return createHmac('sha256', 'a key').update(bytes).digest('hex');
}

/** A call of a provider that can change its target. It has not reached the target yet. */
export type WriteFault = (number: number, send: () => Promise<unknown>) => Promise<unknown>;

/** A cluster in memory and its outbox workers, with the target of a provider. The clock stops during calls. */
export class StoreHarness {
  readonly host = new FakeHost();
  readonly cluster = new FakeCluster();
  readonly events: AttemptEvent[] = [];
  readonly alarms: string[] = [];
  /** Number of calls that changed the target or can have changed it. */
  writes = 0;
  /** Replaces such a call, with its number. It can fail before or after `send`. */
  fault: WriteFault = (_number, send) => send();
  readonly #open: OpenProvider;
  readonly #calls = new Set<Promise<void>>();
  readonly #workers: OutboxWorker[] = [];

  constructor(open: OpenProvider) {
    this.#open = open;
    this.cluster.nowMs = () => this.host.nowMs();
  }

  /** Defines mirror 1. */
  define(definition: Partial<MirrorDefinition>): void {
    this.cluster.define(1, definition);
  }

  /** Starts a worker as the leader of a new term, after its wait for the previous leader. */
  async startLeader(limits: Partial<OutboxLimits> = {}): Promise<OutboxWorker> {
    this.cluster.term++;
    const worker = new OutboxWorker({
      cluster: { clusterId: 'c0ffee', epoch: 1 },
      source: this.cluster,
      reports: this.cluster,
      imports: this.cluster,
      open: (definition, context) => this.#timed(this.#open(definition, context)),
      hash,
      host: this.host,
      observer: {
        attempted: (event) => this.events.push(event),
        alarm: ({ reason }) => this.alarms.push(reason),
        transientError: () => {},
      },
      limits: { ...defaultOutboxLimits, ...limits },
    });
    this.#workers.push(worker);
    this.cluster.onChange(() => worker.changed());
    worker.leadership({ term: this.cluster.term });
    await this.advance(15_001);
    return worker;
  }

  /** Ends the current leader without a stop. */
  kill(): void {
    this.#workers.at(-1)?.leadership(null);
  }

  until(holds: () => boolean): Promise<void> {
    return this.host.until(holds, () => (this.#calls.size === 0 ? null : Promise.race(this.#calls)));
  }

  settled(): Promise<void> {
    return this.until(() => this.cluster.dueOf(1).length === 0);
  }

  async advance(ms: number): Promise<void> {
    let over = false;
    this.host.after(ms, () => (over = true));
    await this.until(() => over);
  }

  /** All events, alarms and reports. They must not contain a value. */
  output(): string {
    return JSON.stringify([this.events, this.alarms, this.cluster.reports]);
  }

  async close(): Promise<void> {
    const stopped = Promise.all(this.#workers.map((worker) => worker.stop(0)));
    await this.advance(0);
    await stopped;
    // Aborted calls must end before the next test starts.
    await Promise.all(this.#calls);
  }

  #timed(provider: CloudProvider): CloudProvider {
    const reading = (calls: ReadCalls): ReadCalls => ({
      read: (call, meter) => calls.read((signal) => this.#timeless(call(signal)), meter),
    });
    const writing = (calls: WriteCalls): WriteCalls => ({
      ...reading(calls),
      write: <T>(call: (signal: AbortSignal) => Promise<T>, meter?: string) =>
        calls.write((signal) => this.#timeless(this.fault(++this.writes, () => call(signal)) as Promise<T>), meter),
    });
    return {
      limits: provider.limits,
      render: (...args) => provider.render(...args),
      read: (environment, keys, calls, wanted) => provider.read(environment, keys, reading(calls), wanted),
      apply: (steps, calls) => provider.apply(steps, writing(calls)),
      wasCreated: async (found, sinceMs, calls) => (await provider.wasCreated?.(found, sinceMs, reading(calls))) ?? false,
      countOwned: (calls) => provider.countOwned(reading(calls)),
      ownedEnvironments: (calls) => provider.ownedEnvironments(reading(calls)),
      ...(provider.imported === undefined
        ? {}
        : { imported: (key, found, variables, calls) => provider.imported!(key, found, variables, reading(calls)) }),
      close: () => provider.close(),
    };
  }

  #timeless<T>(made: Promise<T>): Promise<T> {
    const end = made.then(
      () => void this.#calls.delete(end),
      () => void this.#calls.delete(end),
    );
    this.#calls.add(end);
    return made;
  }
}
