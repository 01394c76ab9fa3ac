import type { CallOptions, Consistency } from '../calls/options.ts';
import type { Environment } from '../environments/environment.ts';
import type { EnvCliError } from '../errors/error.ts';
import { keyOf } from '../live/cache/cache-key.ts';
import { DeviceClock } from '../live/cache/device-clock.ts';
import { asError } from '../live/failure-rule.ts';
import type { LiveCacheOptions, LiveSource } from '../live/live-options.ts';
import { PrefixJournal, type JournalState } from './prefix-journal.ts';
import type { Scope } from './region-link.ts';
import type { Routing } from './routing.ts';
import { ScopeFollower } from './scope-follower.ts';
import type { ScopeUpdate } from './scope-update.ts';

export interface LivePrefixOptions extends Pick<CallOptions, 'namespace'> {
  /** Consistency of the first read without a cache. Defaults to that of the router. */
  readonly consistency?: Consistency;
  /** Allows a start without a region. Check `status.ageMs`: a cache of any age is used. `confirmMs` defaults to one day. */
  readonly cache?: Pick<LiveCacheOptions, 'directory' | 'key' | 'afterMs' | 'confirmMs'>;
  /** Called after each change of the environments or of the status, with the names that have changed or are gone. */
  readonly onChange?: (names: readonly string[]) => void;
}

export interface LivePrefixStatus {
  /** Null until all environments are there, and after the caller has lost its right. */
  readonly source: LiveSource | null;
  /** Milliseconds since a region last confirmed the environments. 0 while it sends changes. */
  readonly ageMs: number;
  /** The region that the revisions belong to. Null before its first response. */
  readonly region: string | null;
  /** The refusal that has removed the environments and the cache. An outage after it does not replace it. */
  readonly revocation: EnvCliError | null;
  /** Why there are no updates, or null. */
  readonly problem: EnvCliError | null;
  /** Why the cache was not used or could not be written, or null. */
  readonly cacheProblem: string | null;
}

const afterMsDefault = 2000;
const confirmMsDefault = 86_400_000;
const unchanged: ScopeUpdate = { changed: [], removed: [] };

/** All environments with a prefix, kept current. Created by `router.follow(prefix)`. */
export class LivePrefix {
  /** Resolves with null after `close`, or with the error if a region refuses the prefix as invalid. */
  readonly ended: Promise<EnvCliError | null>;
  readonly #follower: ScopeFollower;
  readonly #journal: PrefixJournal | null;
  readonly #options: LivePrefixOptions;
  readonly #identity: () => Pick<JournalState, 'seen' | 'addresses'>;
  readonly #abort = new AbortController();
  readonly #clock = new DeviceClock();
  /** The last state that was given to the journal. */
  #saved: JournalState | null;
  #confirmedMs = 0;
  /** The same time on the clock of `performance.now()`, which makes no steps. */
  #confirmedAtMs = 0;
  #source: LiveSource | null = null;
  #problem: EnvCliError | null = null;
  #revocation: EnvCliError | null = null;

  /** @internal */
  static async open(routing: Routing, scope: Scope, options: LivePrefixOptions): Promise<LivePrefix> {
    const { cache } = options;
    const journal = cache === undefined ? null : new PrefixJournal(cache.directory, await keyOf(cache.key), scope);
    const addresses = routing.links.flatMap(({ client }) => client.parts.addresses);
    return new LivePrefix(routing, scope, options, { journal, addresses, loaded: (await journal?.load(addresses)) ?? null });
  }

  private constructor(
    routing: Routing,
    scope: Scope,
    options: LivePrefixOptions,
    cache: {
      readonly journal: PrefixJournal | null;
      readonly addresses: readonly string[];
      readonly loaded: Awaited<ReturnType<PrefixJournal['load']>>;
    },
  ) {
    const { journal, addresses, loaded } = cache;
    this.#journal = journal;
    this.#options = options;
    this.#identity = () => ({ seen: routing.save(scope), addresses });
    this.#saved = loaded?.state ?? null;
    this.#follower = new ScopeFollower(routing, scope, {
      view: 'full',
      consistency: options.consistency ?? routing.links[0]!.client.parts.calls.defaults.consistency,
      isContinued: loaded !== null,
      signal: this.#abort.signal,
      onUpdate: (update) => this.#onUpdate(update),
      onWithdrawn: (removed) => {
        if (this.#saved !== null) journal?.save(this.#follower.environments, { changed: [], removed }, this.#saved);
        this.#notify(removed);
      },
      onConfirmed: () => this.#save(unchanged),
      onFailure: (error, isWithdrawn) => this.#onFailure(error, isWithdrawn),
    });
    if (loaded !== null) {
      for (const [name, environment] of loaded.environments) this.#follower.environments.set(name, environment);
      this.#follower.history = loaded.state.history;
      this.#confirmedMs = loaded.state.confirmedMs;
      this.#clock.continueFrom(this.#confirmedMs);
      routing.restore(scope, loaded.state);
    }
    const timer = setTimeout(() => this.#useCache(), Math.min(options.cache?.afterMs ?? afterMsDefault, 2 ** 31 - 1));
    this.ended = this.#follower
      .run()
      .then(() => null, asError)
      .finally(() => clearTimeout(timer));
  }

  /** The environments by name. Empty while `status.source` is null. */
  get environments(): ReadonlyMap<string, Environment> {
    return this.#source === null ? new Map() : this.#follower.environments;
  }

  get status(): LivePrefixStatus {
    const ageMs = this.#source === 'cache' ? this.#clock.nowMs() - this.#confirmedMs : performance.now() - this.#confirmedAtMs;
    const isFollowing = this.#source === 'cluster' && this.#problem === null && !this.#abort.signal.aborted;
    return {
      source: this.#source,
      ageMs: isFollowing || this.#source === null ? 0 : Math.max(0, ageMs),
      region: this.#follower.link?.name ?? null,
      revocation: this.#revocation,
      problem: this.#problem,
      cacheProblem: this.#journal?.problem ?? null,
    };
  }

  /** Resolves when the cache is written. Never rejects. */
  async close(): Promise<void> {
    this.#abort.abort();
    await this.ended;
    await this.#journal?.flush();
  }

  #onUpdate(update: ScopeUpdate): void {
    this.#source = 'cluster';
    this.#problem = null;
    this.#revocation = null;
    this.#save(update);
    this.#notify([...update.changed.map(({ name }) => name), ...update.removed]);
  }

  #save(update: ScopeUpdate): void {
    this.#confirmedMs = this.#clock.confirm();
    this.#confirmedAtMs = performance.now();
    if (this.#journal === null) return;
    const { history, environments } = this.#follower;
    const state = { ...this.#identity(), history, confirmedMs: this.#confirmedMs };
    const saved = this.#saved;
    const isSame = saved?.history === history && String(saved.addresses.toSorted()) === String(state.addresses.toSorted());
    const isRecent =
      isSame && Math.abs(state.confirmedMs - saved.confirmedMs) < (this.#options.cache?.confirmMs ?? confirmMsDefault);
    if (isRecent && update.changed.length + update.removed.length === 0 && this.#journal.problem === null) return;
    this.#saved = state;
    this.#journal.save(environments, update, state);
  }

  #onFailure(error: EnvCliError, isWithdrawn: boolean): void {
    if (error.reason === 'INVALID_FIELD' && error.details.violations.length > 0) throw error;
    this.#problem = error;
    if (isWithdrawn) {
      this.#revocation = error;
      this.#source = null;
      this.#saved = null;
      this.#journal?.remove();
    }
    this.#useCache();
  }

  #useCache(): void {
    if (this.#saved !== null) this.#source ??= 'cache';
    this.#notify([]);
  }

  /** An error of the listener becomes an uncaught exception, and does not stop the updates. */
  #notify(names: readonly string[]): void {
    queueMicrotask(() => this.#options.onChange?.(names));
  }
}
