import { unknownLagMs } from '@env-cli/wire';

import type { CallOptions, Consistency } from '../calls/options.ts';
import type { Environment } from '../environments/environment.ts';
import type { Lag } from '../environments/lag.ts';
import type { EnvCliError } from '../errors/error.ts';
import { keyOf } from '../live/cache/cache-key.ts';
import { DeviceClock } from '../live/cache/device-clock.ts';
import { asError } from '../live/failure-rule.ts';
import { Freshness } from '../live/freshness.ts';
import { lagError } from '../live/history-guard.ts';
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
  /** The environments have all writes that are older, in milliseconds. 0 while a home or a current copy sends changes. */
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
  readonly #freshness = new Freshness();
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
      onUpdate: (update, lag) => this.#onUpdate(update, lag),
      onWithdrawn: (removed) => {
        if (this.#saved !== null) journal?.save(this.#follower.environments, { changed: [], removed }, this.#saved);
        this.#notify(removed);
      },
      onConfirmed: (lag) => this.#confirm(unchanged, lag),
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
    const isFollowing = this.#problem === null && !this.#abort.signal.aborted;
    const ageMs = this.#source === 'cache' ? this.#clock.nowMs() - this.#confirmedMs : this.#freshness.ageMs(isFollowing);
    return {
      source: this.#source,
      ageMs: this.#source === null ? 0 : Math.max(0, ageMs),
      region: this.#follower.link?.name ?? null,
      revocation: this.#revocation,
      problem: this.#problem,
      cacheProblem: this.#journal?.problem ?? null,
    };
  }

  /**
   * Like `status.ageMs`, but it also grows between two confirmations.
   *
   * @internal
   */
  get elapsedMs(): number {
    return this.#source === 'cache' ? this.status.ageMs : this.#freshness.elapsedMs;
  }

  /** Resolves when the cache is written. Never rejects. */
  async close(): Promise<void> {
    this.#abort.abort();
    await this.ended;
    await this.#journal?.flush();
  }

  /**
   * Resolves when the cache has the present state of an environment. Null if it has it already.
   *
   * @internal
   */
  savingOf(name: string): Promise<void> | null {
    return this.#journal?.savingOf(name) ?? null;
  }

  #onUpdate(update: ScopeUpdate, lag: Lag | undefined): void {
    // The age of a cache depends on the wall clock, so it counts only if the region knows none.
    if (this.#source !== 'cluster' && this.#saved !== null && (lag?.ageMs ?? 0) >= unknownLagMs)
      this.#freshness.continueFrom(Math.max(0, this.#clock.nowMs() - this.#confirmedMs));
    this.#source = 'cluster';
    this.#revocation = null;
    this.#confirm(update, lag);
    this.#notify([...update.changed.map(({ name }) => name), ...update.removed]);
  }

  #confirm(update: ScopeUpdate, lag: Lag | undefined): void {
    const before = this.status;
    this.#freshness.confirm(lag);
    this.#problem = lag?.problem == null ? null : lagError(lag.problem);
    this.#confirmedMs = Math.max(0, Math.floor(this.#clock.confirm() - this.#freshness.elapsedMs));
    this.#save(update);
    const { problem, ageMs } = this.status;
    if (update === unchanged && (problem?.message !== before.problem?.message || ageMs > 0 || before.ageMs > 0)) this.#notify([]);
  }

  #save(update: ScopeUpdate): void {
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
