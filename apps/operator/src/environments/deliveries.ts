import { isDeepStrictEqual } from 'node:util';
import { type EnvironmentStatus, type Replication, replicationStatusOf } from '@env-cli/delivering';
import { parseDurationMs } from '@env-cli/support';

import { keyOf, nameOfKey } from '../kube/resource.ts';
import { backoffMs } from '../running/backoff.ts';
import { WorkQueue } from '../running/work-queue.ts';
import { type EnvironmentObject, environments, referencesOf, sourcesOf } from './environment-object.ts';
import { Interests } from './interests.ts';
import type { StoreLinks } from './store-links.ts';
import { Turn, type TurnContext } from './turn.ts';

/** All that the operator remembers of an object. */
interface Entry {
  /** The time of the next turn, by `performance.now`. */
  dueMs: number;
  /** The last versions that the watches reported. */
  reported: { object?: string; secret?: string };
  /** The versions that the last turn has handled. */
  handled: readonly string[];
  /** Turns in a row that left the object not ready. */
  failures: number;
  phase: EnvironmentStatus['phase'];
  /** Absent before the first turn. */
  environment?: string;
}

const resyncMs = 10 * 3_600_000;
const retryMsMax = 120_000;
const syncIntervalMsDefault = 600_000;
const syncIntervalMsMin = 1000;

/** Decides when each object gets a turn. */
export class Deliveries {
  readonly #context: TurnContext;
  readonly #links: StoreLinks;
  readonly #queue: WorkQueue;
  readonly #entries = new Map<string, Entry>();
  readonly #byStore = new Interests();
  readonly #byEnvironment = new Interests();
  readonly #bySecret = new Interests();
  /** Only objects that are not ready. A change of a source reaches the others as a change of their own environment. */
  readonly #bySource = new Interests();

  constructor(context: TurnContext, links: StoreLinks) {
    this.#context = context;
    this.#links = links;
    this.#queue = new WorkQueue(context, 'environments', (key) => this.#reconcile(key));
  }

  onObject(key: string, version: string): void {
    if (!this.#entries.has(key)) this.#entries.set(key, { dueMs: 0, reported: {}, handled: [], failures: 0, phase: 'Pending' });
    this.#wake(key, { object: version });
  }

  onDeleted(key: string): void {
    this.#entries.delete(key);
    this.#queue.add(key);
  }

  /** Without a version, the objects of the Secret always get a turn. */
  onSecret(secret: string, version: string | null): void {
    for (const key of this.#bySecret.keysOf(secret)) this.#wake(key, version === null ? null : { secret: version });
  }

  onEnvironment(store: string, environment: string): void {
    for (const interests of [this.#byEnvironment, this.#bySource])
      for (const key of interests.keysOf(`${store}/${environment}`)) this.#wake(key, null);
  }

  onStore(store: string, which: 'all' | 'not-ready'): void {
    for (const key of this.#byStore.keysOf(store))
      if (which === 'all' || this.#entries.get(key)?.phase !== 'Running') this.#wake(key, null);
  }

  onReplication(store: string, before: Replication, after: Replication): void {
    for (const key of this.#byStore.keysOf(store)) {
      const { environment = '' } = this.#entries.get(key) ?? {};
      if (!isDeepStrictEqual(replicationStatusOf(before, environment), replicationStatusOf(after, environment)))
        this.#wake(key, null);
    }
  }

  countOf(phase: string): number {
    return [...this.#entries.values()].filter((entry) => entry.phase === phase).length;
  }

  #wake(key: string, reported: Entry['reported'] | null): void {
    const entry = this.#entries.get(key);
    if (entry === undefined) return;
    if (reported === null) entry.dueMs = 0;
    else Object.assign(entry.reported, reported);
    this.#queue.add(key);
  }

  async #reconcile(key: string): Promise<number | null> {
    const entry = this.#entries.get(key);
    if (entry === undefined) {
      for (const interests of [this.#byStore, this.#byEnvironment, this.#bySecret, this.#bySource]) interests.delete(key);
      return null;
    }
    // The event for an own write can arrive before its response, so events are compared here.
    const isNews = Object.values(entry.reported).some((version) => !entry.handled.includes(version));
    entry.reported = {};
    if (isNews || entry.dueMs <= performance.now()) {
      entry.dueMs = Infinity;
      let againMs = 0;
      try {
        againMs = await this.#turn(key, entry);
      } finally {
        // An event during the turn has set the time to 0.
        entry.dueMs = Math.min(entry.dueMs, performance.now() + againMs);
      }
    }
    return Math.max(0, Math.ceil(entry.dueMs - performance.now()));
  }

  /** Returns the milliseconds until the next turn. */
  async #turn(key: string, entry: Entry): Promise<number> {
    const object = await this.#context.kube.get(environments, nameOfKey(key));
    // An API server that starts can deny an object that exists, so only the watch ends an entry.
    if (object === null) return backoffMs(++entry.failures, retryMsMax);
    const references = referencesOf(object, this.#context.options);
    entry.environment = references.environment;
    this.#byStore.set(key, references.store);
    this.#byEnvironment.set(key, `${references.store}/${references.environment}`);
    this.#bySecret.set(key, keyOf(references.target));
    this.#bySource.set(key, ...sourcesOf(object).map((source) => `${references.store}/${source}`));
    const store = this.#links.stateOf(references.store);
    if (store === null || object.metadata.deletionTimestamp !== undefined) return resyncMs;
    const turn = new Turn(this.#context, object, references);
    entry.phase = (await turn.run(store)).phase;
    entry.handled = turn.versions;
    if (entry.phase === 'Running') this.#bySource.delete(key);
    entry.failures = entry.phase === 'Running' ? 0 : entry.failures + 1;
    // The link reports when the cluster is back.
    if (!('client' in store)) return resyncMs;
    return Math.min(
      resyncMs,
      syncIntervalMsOf(object),
      turn.backupInMs,
      entry.failures === 0 ? Infinity : backoffMs(entry.failures + 2, retryMsMax),
    );
  }
}

function syncIntervalMsOf({ spec }: EnvironmentObject): number {
  if (!spec.variables?.some(({ valueFrom }) => valueFrom !== undefined)) return Infinity;
  return Math.max(syncIntervalMsMin, parseDurationMs(spec.syncPolicy?.syncInterval ?? '') ?? syncIntervalMsDefault);
}
