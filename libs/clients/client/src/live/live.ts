import { boundsFrom, expiredError, onExpired, type Bounds } from '../calls/bounds.ts';
import { deferred } from '../calls/deferred.ts';
import type { Environment } from '../environments/environment.ts';
import type { Lag } from '../environments/lag.ts';
import { EnvCliError, noDetails } from '../errors/error.ts';
import { changedNames } from './apply-change.ts';
import { type ConfirmedState, LiveCache } from './cache/live-cache.ts';
import { type Cached, revisionOf } from './cache/cache-file.ts';
import { asError, isRevoked, isUnavailable } from './failure-rule.ts';
import { Freshness } from './freshness.ts';
import { lagError } from './history-guard.ts';
import type { History } from './history.ts';
import type { FollowerListener, FollowTarget } from './live-follower.ts';
import type { LiveChange, LiveOptions, LiveSource, LiveStatus } from './live-options.ts';
import { LiveReader } from './live-reader.ts';
import { latestOrigin, type Origin, unknownClusterId } from './origin.ts';
import { describeProblems, parseVariables, type StandardSchema, type VariableParsers, type VariableProblem } from './schema.ts';

/** What a live environment needs from its client. */
export interface LiveServices {
  /** Runs a follower until the signal aborts. */
  readonly follow: (
    parts: { readonly target: FollowTarget; readonly listener: FollowerListener; readonly signal: AbortSignal },
    cached: Cached | null,
  ) => Promise<void>;
  readonly addresses: readonly string[];
  /** What a router has seen of the environment, for the cache. */
  readonly seen?: () => string | undefined;
  /** Called when the live environment ends. */
  readonly onEnded: (live: { close(): Promise<void> }) => void;
}

/** The options with all defaults of the client. */
export interface LiveSetup extends LiveOptions {
  readonly namespace: string;
  readonly timeoutMs: number;
  readonly consistency: NonNullable<LiveOptions['consistency']>;
  readonly schema: VariableParsers | StandardSchema<unknown> | undefined;
}

const cacheAfterMsDefault = 2000;
/** A file that looks too old is checked again, because the clock of a device can be wrong after its start. */
const cacheRetryMs = 1000;

/** The values and their source. */
interface State<T> {
  readonly values: T;
  readonly environment: Environment;
  readonly source: LiveSource;
}

/**
 * An environment that follows the cluster. Created by `client.live(name)`, closed by `close()`.
 *
 * It reads the environment and watches it. After a lost connection, a compaction or a restored cluster, it reads the environment
 * again. Once it is ready, values are always available. While the cluster is not available, after a deletion, or if the newest
 * state does not match the schema, the last valid values stay in use, and `status` states the cause.
 */
export class Live<T> implements AsyncIterable<LiveChange<T>> {
  /** The name of the environment. */
  readonly name: string;
  /**
   * Called after each confirmation and each failure.
   *
   * @internal
   */
  onStatus: (() => void) | null = null;
  readonly #services: LiveServices;
  readonly #setup: LiveSetup;
  readonly #ready = deferred<this>();
  readonly #ended = deferred<void>();
  readonly #abort = new AbortController();
  readonly #readers = new Set<LiveReader<T>>();
  readonly #listeners = new Set<(change: LiveChange<T>) => void>();
  /** Removes the timers and the listener of the start. */
  readonly #unbind: (() => void)[] = [];
  #current: State<T> | null = null;
  #state: LiveStatus['state'] = 'starting';
  #deleted = false;
  #problem: EnvCliError | null = null;
  readonly #freshness = new Freshness();
  #history: History = { clusterId: unknownClusterId, epoch: 0 };
  #cache: LiveCache | null = null;
  #closing: Promise<void> | null = null;

  /** @internal */
  constructor(name: string, services: LiveServices, setup: LiveSetup) {
    this.name = name;
    this.#services = services;
    this.#setup = setup;
    // A caller that does not use `ready` can read the error from `status`.
    this.#ready.promise.catch(() => undefined);
    void this.#run(boundsFrom(setup.timeoutMs, setup.signal));
    if (setup.handover !== undefined) this.#onState(setup.handover.environment);
  }

  /**
   * Resolves when values are available, from the cluster or from the cache.
   *
   * Rejects with an {@link EnvCliError}, and closes the live environment, if the timeout expires, if the environment does not
   * exist, if it does not match the schema (VARIABLES_INVALID; `details.violations` names the variables), or if the cluster
   * rejects the request.
   */
  get ready(): Promise<this> {
    return this.#ready.promise;
  }

  /** The current values. Throws NOT_READY before `ready`. Each change replaces this object; the object itself never changes. */
  get current(): T {
    return this.#requireState().values;
  }

  /** The current value of one variable. Throws NOT_READY before `ready`. */
  get<N extends keyof T>(name: N): T[N] {
    const { values } = this.#requireState();
    return values[name];
  }

  /** The environment from which the current values were parsed. Throws NOT_READY before `ready`. */
  get environment(): Environment {
    return this.#requireState().environment;
  }

  get status(): LiveStatus {
    const current = this.#current;
    return {
      state: this.#state,
      source: current?.source ?? null,
      ageMs: current === null ? null : this.#ageMs(current),
      revision: current?.environment.modifyRevision ?? 0,
      deleted: this.#deleted,
      frozen: current?.environment.links?.frozen === true,
      problem: this.#problem,
      cache: this.#cache?.status ?? null,
    };
  }

  /**
   * Where the current values came from, for the option `continues`. Throws NOT_READY before `ready`.
   *
   * @internal
   */
  get origin(): string {
    const state = this.#requireState();
    return JSON.stringify(state.source === 'cache' ? this.#cache!.origin : this.#confirmed(state).origin);
  }

  /**
   * Like `status.ageMs`, but it also grows between two confirmations.
   *
   * @internal
   */
  get elapsedMs(): number {
    return this.#current?.source === 'cache' ? this.#cache!.loadedAgeMs : this.#freshness.elapsedMs;
  }

  /**
   * Resolves when a later start can no longer find older values in the cache. Null if that is so.
   *
   * @internal
   */
  get saving(): Promise<void> | null {
    return this.#cache?.saving ?? null;
  }

  /**
   * Iterates over all later changes. A slow consumer receives only the newest one. The iteration ends without an error when the
   * live environment closes.
   */
  [Symbol.asyncIterator](): AsyncIterableIterator<LiveChange<T>> {
    const reader = new LiveReader<T>((closedReader) => this.#readers.delete(closedReader));
    if (this.#isEnded()) reader.end();
    else this.#readers.add(reader);
    return reader;
  }

  /**
   * Calls `listener` for each later change. Returns a function that removes the listener. An error in the listener becomes an
   * uncaught exception.
   */
  onChange(listener: (change: LiveChange<T>) => void): () => void {
    const registered = (change: LiveChange<T>): void => listener(change);
    this.#listeners.add(registered);
    return () => this.#listeners.delete(registered);
  }

  /** Closes the live environment. Resolves when the cache file is written. The values stay available. Never rejects. */
  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    this.#end(new EnvCliError({ reason: 'CANCELLED', message: `${this.name} was closed before it was ready` }));
    await this.#ended.promise;
    await this.#cache?.flush();
  }

  #requireState(): State<T> {
    if (this.#current !== null) return this.#current;
    throw new EnvCliError({ reason: 'NOT_READY', message: `the values of ${this.name} are not available yet` });
  }

  #ageMs({ source }: State<T>): number {
    if (source === 'cache') return this.#cache!.loadedAgeMs;
    return this.#freshness.ageMs(this.#state === 'following' || this.#state === 'starting');
  }

  #isEnded(): boolean {
    return this.#state === 'ended';
  }

  /** Follows the environment until the live environment closes. Never rejects. */
  async #run(bounds: Bounds): Promise<void> {
    try {
      this.#unbind.push(onExpired(bounds, () => this.#onStartExpired(bounds)));
      const provided = latestOrigin(this.#setup.continues ?? [], this.#services.addresses);
      await this.#openCache(provided);
      await this.#follow(this.#cache?.origin ?? provided);
    } catch (error) {
      this.#end(asError(error));
    } finally {
      this.#ended.resolve();
    }
  }

  #follow(origin: Origin | null): Promise<void> {
    const { namespace, view = 'full', consistency, token, handover } = this.#setup;
    return this.#services.follow(
      {
        target: { name: this.name, namespace, view, consistency, token, handover, origin },
        signal: this.#abort.signal,
        listener: {
          hasValues: () => this.#current !== null,
          onState: (environment, lag) => this.#onState(environment, lag),
          onDeleted: () => this.#onDeleted(),
          onConfirmed: (lag) => this.#onConfirmed(lag),
          onResumed: (lag) => this.#onConfirmed(lag, { isCaughtUp: false }),
          onUnavailable: (error) => this.#onUnavailable(error),
          onHistory: (history) => (this.#history = history),
        },
      },
      this.#cache?.usable() ?? null,
    );
  }

  async #openCache(provided: Origin | null): Promise<void> {
    const { cache: options, namespace, view = 'full', schema } = this.#setup;
    if (options === undefined) return;
    this.#cache = await LiveCache.open({
      options,
      binding: { namespace, environment: this.name, view },
      schema,
      addresses: this.#services.addresses,
      provided,
    });
    if (this.#isEnded()) return;
    const useCache = (): void => {
      if (!this.#useCache() && this.#cache!.origin !== null) timer = setTimeout(useCache, cacheRetryMs);
    };
    let timer = setTimeout(useCache, options.afterMs ?? cacheAfterMsDefault);
    this.#unbind.push(() => clearTimeout(timer));
  }

  /** Handles the end of the start timeout, or the abort signal. */
  #onStartExpired(bounds: Bounds): void {
    const isAborted = bounds.signal?.aborted === true;
    if (!isAborted && this.#useCache()) return;
    const error = expiredError(bounds, isAborted ? null : this.#problem, false);
    const cacheProblem = this.#cache?.status.problem ?? null;
    if (isAborted || cacheProblem === null) {
      this.#end(error);
      return;
    }
    // The caller expects a start from the cache, so the message also states why that failed.
    const { reason, code, details, next, message } = error;
    this.#end(new EnvCliError({ reason, code, details, next, message: `${message}; ${cacheProblem}`, cause: error }));
  }

  /** Uses the values of the cache file. Returns false if there are none, or if they are not needed. */
  #useCache(): boolean {
    if (this.#isEnded() || this.#current !== null) return false;
    const cached = this.#cache?.usable() ?? null;
    if (cached === null) return false;
    const parsed = parseVariables(cached.environment.variables, this.#setup.schema);
    if (parsed.kind === 'invalid') return false;
    this.#problem ??= new EnvCliError({ reason: 'UNREACHABLE', message: 'the cluster has not responded yet' });
    this.#state = 'away';
    this.#setCurrent({ values: parsed.values as T, environment: cached.environment, source: 'cache' });
    return true;
  }

  /** Handles a state from the cluster. Throws VARIABLES_INVALID if the first state does not match the schema. */
  #onState(environment: Environment, lag?: Lag): void {
    if (this.#isEnded()) return;
    const wasDeleted = this.#deleted;
    this.#deleted = false;
    if (this.#current?.source !== 'cluster') this.#freshness.continueFrom(this.#cache?.loadedAgeMs ?? Infinity);
    this.#freshness.confirm(lag);
    const parsed = parseVariables(environment.variables, this.#setup.schema);
    if (parsed.kind === 'invalid') {
      this.#onInvalid(environment, parsed.problems);
      return;
    }
    this.#problem = lag?.problem == null ? null : lagError(lag.problem);
    if (this.#problem !== null) this.#state = 'away';
    const state = { values: parsed.values as T, environment, source: 'cluster' } as const;
    // Listeners can wait for this write.
    this.#cache?.store(this.#confirmed(state));
    this.#setCurrent(state, wasDeleted);
  }

  /** `wasDeleted`: the last report was a deletion, so that the values are reported even if they are the same. */
  #setCurrent(state: State<T>, wasDeleted = false): void {
    const before = this.#current;
    const { values, environment, source } = state;
    this.#current = state;
    if (before === null) this.#onReady();
    const revision = environment.modifyRevision;
    const changed = changedNames(before?.environment ?? null, environment);
    // Two regions can have the same revision for different states.
    const isSame = changed.length === 0 && before?.environment.links?.frozen === environment.links?.frozen;
    if (!wasDeleted && before?.source === source && before.environment.modifyRevision === revision && isSame) return;
    this.#notify({ kind: 'values', values, changed, source, revision, environment });
  }

  #onReady(): void {
    for (const unbind of this.#unbind.splice(0)) unbind();
    // The timeout applied only to the start. The signal stays active.
    const bounds = boundsFrom(Infinity, this.#setup.signal);
    this.#unbind.push(onExpired(bounds, () => this.#end(expiredError(bounds, null, false))));
    this.#ready.resolve(this);
  }

  #onInvalid({ modifyRevision: revision }: Environment, problems: readonly VariableProblem[]): void {
    const error = invalidError(this.name, revision, problems);
    if (this.#current === null) throw error;
    const isNewProblem = this.#problem?.message !== error.message;
    this.#problem = error;
    if (isNewProblem) this.#notify({ kind: 'invalid', error, revision });
  }

  #onDeleted(): void {
    if (this.#isEnded() || this.#deleted) return;
    this.#deleted = true;
    this.#cache?.remove();
    this.#notify({ kind: 'deleted' });
  }

  #onConfirmed(lag: Lag | undefined, { isCaughtUp = true } = {}): void {
    if (this.#isEnded() || this.#current === null) return;
    // The member has not reached the state of the cache.
    if (this.#current.source === 'cache' && !this.#deleted && this.#problem?.reason !== 'VARIABLES_INVALID') return;
    if (isCaughtUp) this.#freshness.confirm(lag);
    if (lag?.problem != null) return this.#onUnavailable(lagError(lag.problem));
    this.#state = 'following';
    if (this.#problem?.reason !== 'VARIABLES_INVALID') this.#problem = null;
    if (this.#cache?.isDue(this.#freshness.elapsedMs) === true) this.#confirmCache();
    this.onStatus?.();
  }

  #onUnavailable(error: EnvCliError): void {
    if (this.#isEnded()) return;
    this.#problem = error;
    if (this.#current !== null) this.#state = 'away';
    else if (isUnavailable(error)) this.#useCache();
    this.onStatus?.();
  }

  /** Writes the time of the last confirmation to the cache file. */
  #confirmCache(): void {
    const isConfirmed = this.#current?.source === 'cluster' && !this.#deleted && this.#problem === null;
    if (isConfirmed) this.#cache?.confirm(this.#confirmed(this.#current!));
  }

  #confirmed({ environment }: State<T>): ConfirmedState {
    const { addresses, seen } = this.#services;
    const origin = { ...this.#history, revision: revisionOf(environment), addresses: addresses.toSorted(), seen: seen?.() };
    return { environment, origin, elapsedMs: this.#freshness.elapsedMs };
  }

  #notify(change: LiveChange<T>): void {
    for (const reader of this.#readers) reader.push(change);
    for (const listener of this.#listeners) {
      try {
        listener(change);
      } catch (error) {
        // An error in a listener must not stop the live environment.
        queueMicrotask(() => {
          throw error;
        });
      }
    }
  }

  #end(error: EnvCliError): void {
    if (this.#isEnded()) return;
    // Update the confirmation time in the cache file one last time.
    if (this.#state === 'following') this.#confirmCache();
    // Without the environment or the right to read it, the client must not start from the file during the next outage.
    if (isRevoked(error) || error.reason === 'ENVIRONMENT_NOT_FOUND') this.#cache?.remove();
    this.#state = 'ended';
    this.#problem = error.reason === 'CLIENT_CLOSED' || error.reason === 'CANCELLED' ? null : error;
    for (const unbind of this.#unbind.splice(0)) unbind();
    this.#abort.abort();
    this.#ready.reject(error);
    for (const reader of this.#readers) reader.end();
    this.#readers.clear();
    this.#listeners.clear();
    this.#services.onEnded(this);
  }
}

function invalidError(name: string, revision: number, problems: readonly VariableProblem[]): EnvCliError {
  const violations = problems.map(({ variable, problem }) => ({ field: variable, description: problem }));
  return new EnvCliError({
    reason: 'VARIABLES_INVALID',
    message: `${name} at revision ${revision}: ${describeProblems(problems)}`,
    details: { ...noDetails, violations },
  });
}
