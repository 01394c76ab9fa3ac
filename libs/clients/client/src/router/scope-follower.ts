import { boundsFrom, type Bounds } from '../calls/bounds.ts';
import type { Consistency, ReadOptions, View } from '../calls/options.ts';
import type { Environment } from '../environments/environment.ts';
import { type Lag, lagSince } from '../environments/lag.ts';
import { EnvCliError } from '../errors/error.ts';
import { asError, deniedPauses, FailureRule, isRevoked, pause } from '../live/failure-rule.ts';
import { notRejoined } from '../live/history-guard.ts';
import { emptyCluster } from '../live/history.ts';
import type { Watch } from '../watch/watch.ts';
import { newerRegion } from './newer-region.ts';
import { historyOf, type Location, type RegionLink, type Scope } from './region-link.ts';
import { optionsOf, type Attempt, type Routing } from './routing.ts';
import { isSameState, listNames, readNames, type ScopeUpdate } from './scope-update.ts';

/** After repeated failures, a round gets up to this many timeouts for each region. */
const patienceMax = 6;
/** Searches for a newer region within one `checkIntervalMs`, while the own one has a problem. */
const searchesPerInterval = 12;
/** A search waits this long for regions that do not respond, unless calls have a shorter timeout. */
const searchMsMax = 4000;

export interface FollowerSetup {
  readonly view: View;
  /** For the first read. Later ones only must not go back in time, so they need no home. */
  readonly consistency: Consistency;
  readonly token?: string | undefined;
  /** Whether an earlier process has made the first read. */
  readonly isContinued: boolean;
  /** Whether values of an earlier process can still be in use, such as those in a file. */
  readonly hasEarlierValues?: boolean;
  readonly signal: AbortSignal;
  /** Called after each read, also without a change. Without `lag`, the environments are current. */
  readonly onUpdate: (update: ScopeUpdate, lag?: Lag) => void;
  /** The caller has lost its right for these names of a prefix. */
  readonly onWithdrawn?: (names: readonly string[]) => void;
  readonly onConfirmed: (lag?: Lag) => void;
  /** `isWithdrawn`: the caller has lost its right. An error that this function throws ends the follower. */
  readonly onFailure: (error: EnvCliError, isWithdrawn: boolean) => void;
}

/**
 * Keeps the environments of a scope current, in any region.
 *
 * A round starts a watch without values, compares the revisions of all names, and reads those that differ. Each event then makes it
 * read the changed names. It needs no history, so an outage, a restart, a compaction and new rights are all the same case.
 */
export class ScopeFollower {
  readonly environments = new Map<string, Environment>();
  /** The log that the revisions of the environments belong to. */
  history = '';
  /** The region of the last read. */
  link: RegionLink | null = null;
  readonly #routing: Routing;
  readonly #scope: Scope;
  readonly #setup: FollowerSetup;
  readonly #parts: RegionLink['client']['parts'];
  readonly #rule: FailureRule;
  #failures = 0;
  /** The region that was ahead of the nearest one. It stays in use until it fails. */
  #preferred: RegionLink | null = null;
  #searchedMs = -Infinity;

  constructor(routing: Routing, scope: Scope, setup: FollowerSetup) {
    this.#routing = routing;
    this.#scope = scope;
    this.#setup = setup;
    this.#parts = routing.links[0]!.client.parts;
    this.#rule = new FailureRule(this.#parts.backoff, () => routing.links.some(({ client }) => client.parts.hasIssuedToken()));
  }

  /** Runs until the signal aborts. */
  async run(): Promise<void> {
    const { signal, onFailure } = this.#setup;
    while (!signal.aborted) {
      const error = await this.#round().then(() => null, asError);
      if (signal.aborted) return;
      if (error === null) continue;
      if (error.reason === 'CLIENT_CLOSED') throw error;
      const isWithdrawn = this.#rule.withdraws(error);
      if (isWithdrawn) this.environments.clear();
      if (error.reason !== 'RIGHTS_CHANGED') onFailure(error, isWithdrawn);
      await pause(isWithdrawn ? this.#rule.nextDeniedPauseMs() : this.#nextBackoffMs(), signal);
    }
  }

  /** The whole pause is random, because all devices lose a region at the same moment. */
  #nextBackoffMs(): number {
    return Math.random() * Math.min(deniedPauses, 2 ** this.#failures++) * this.#parts.backoff.maxMs;
  }

  async #round(): Promise<void> {
    const routing = this.#routing;
    // A busy region or a slow network would otherwise get the same calls again and again, and finish none.
    const calls = routing.links.length * Math.min(patienceMax, Math.max(1, this.#failures));
    const { watch, lag } = await routing.route([this.#scope], this.#bounds(calls), (attempt) => this.#start(attempt), {
      first: this.#preferred,
      onSkipped: (error) => this.#setup.onFailure(error, false),
    });
    const link = this.link!;
    if (link !== this.#preferred) this.#preferred = null;
    void this.#leaveIfBehind(watch, lag);
    try {
      await this.#follow(link, watch);
    } catch (error) {
      throw routing.explain(link, [this.#scope], asError(error));
    }
  }

  async #follow(link: RegionLink, watch: Watch): Promise<void> {
    const routing = this.#routing;
    let checkedMs = performance.now();
    for await (const event of watch) {
      const lag = aging(event.lag);
      if (event.kind === 'changes') {
        const names = event.changes.map(({ environment }) => environment);
        const isElsewhere = event.changes.some(({ region }) => region !== undefined);
        const { update } = await this.#read({ link, bounds: this.#bounds() }, names, isElsewhere);
        // The read can be newer than the event, but the other names are not.
        this.#setup.onUpdate(update, lag());
      }
      this.#failures = 0;
      this.#setup.onConfirmed(lag());
      void this.#leaveIfBehind(watch, lag());
      if (routing.links.length === 1 || performance.now() - checkedMs < routing.checkIntervalMs) continue;
      checkedMs = performance.now();
      void routing.survey(this.#scope);
      await routing.enter({ link, bounds: this.#bounds() }, this.#scope);
    }
  }

  /** Ends the watch if its state has a problem and a region is ahead. The next round begins there. */
  async #leaveIfBehind(watch: Watch, lag: Lag | undefined): Promise<void> {
    const routing = this.#routing;
    const { signal } = this.#setup;
    if (lag?.problem == null || performance.now() - this.#searchedMs < routing.checkIntervalMs / searchesPerInterval) return;
    this.#searchedMs = performance.now();
    // All devices learn of the problem at the same moment.
    await pause(Math.random() * this.#parts.backoff.maxMs, signal);
    const bounds = boundsFrom(Math.min(searchMsMax, this.#parts.calls.defaults.timeoutMs), signal);
    const newer = await newerRegion(routing, this.#scope, lag, bounds);
    if (newer === null || watch.lag?.problem == null) return;
    this.#preferred = newer;
    await watch.return();
  }

  async #start(attempt: Attempt): Promise<{ readonly watch: Watch; readonly lag: Lag | undefined }> {
    const { namespace, name, isPrefix } = this.#scope;
    const watch: Watch = attempt.link.client.environments.watch({
      ...(isPrefix ? { prefix: name } : { name }),
      ...optionsOf(attempt.bounds),
      namespace,
      view: this.#setup.view,
      namesOnly: true,
      progress: true,
      // By itself, the watch would wait for this region for ever, and miss a change of rights.
      onInterrupted: (error) => queueMicrotask(() => watch.fail(isRevoked(error) ? rightsChanged() : error)),
    });
    try {
      await watch.started;
      const { update, lag } = await this.#read(attempt, isPrefix ? null : [name], watch.spansRegions);
      this.#setup.onUpdate(update, lag);
      this.#rule.onConfirmed();
      this.#setup.onConfirmed(lag);
      return { watch, lag };
    } catch (error) {
      await watch.return();
      throw error;
    }
  }

  /** Reads some names again, or with null all that differ. `isElsewhere`: no token of this region covers the watched changes. */
  async #read(
    attempt: Attempt,
    names: readonly string[] | null,
    isElsewhere: boolean,
  ): Promise<{ readonly update: ScopeUpdate; readonly lag: Lag | undefined }> {
    const { view, consistency, token, isContinued } = this.#setup;
    const { link, bounds } = attempt;
    const { environments } = this;
    const scope = this.#scope;
    const {
      location,
      known,
      metUpTo,
      options: needed,
    } = await this.#routing.enter(attempt, scope, this.link === null ? token : undefined);
    const lag = aging(location.lag);
    const served = known?.histories?.[link.name];
    // A restored region gets the later writes back when it rejoins.
    if (served !== undefined && served !== location.history && location.lag?.problem != null)
      throw notRejoined(location.lag.problem);
    const level = isElsewhere ? 'strong' : this.link === null && !isContinued ? consistency : 'eventual';
    const options = { namespace: scope.namespace, view, consistency: level, ...needed, ...optionsOf(bounds) };
    const isNew = (state: Environment): boolean =>
      location.history !== this.history || !isSameState(environments.get(state.name), state);
    const isRevealed = (name: string): boolean =>
      location.revealed.some((each) => (each.endsWith('*') ? name.startsWith(each.slice(0, -1)) : name === each));

    const replaced = this.#replacedBy(location, served);

    if (scope.isPrefix && replaced === null) {
      const denied = [...environments.keys()].filter((name) => !isRevealed(name));
      if (denied.length > 0 && served !== undefined && served !== location.history)
        await this.#requireRevoked(link, denied[0]!, options);
      this.#withdraw(link, denied);
    }
    const listed = names === null ? await listNames(link.client.environments, scope.name, options) : null;
    const gone = listed === null ? [] : [...environments.keys()].filter((name) => !listed.has(name));
    const wanted = [...new Set(names ?? [...listed!.values()].filter(isNew).map(({ name }) => name))];
    const allowed = scope.isPrefix ? wanted.filter(isRevealed) : wanted;
    const held = listed === null ? environments : new Map([...environments].filter(([name]) => listed.has(name)));
    const { found, home } = await readNames(link.client.environments, allowed, held, options).catch((error: EnvCliError) => {
      throw scope.isPrefix && error.reason === 'ACCESS_DENIED' ? rightsChanged() : error;
    });
    if (replaced !== null && found.size === 0) throw replaced;
    const isNewest = listed === null && found.size === wanted.length;
    const revision = isNewest ? Math.max(...[...found.values()].map(({ modifyRevision }) => modifyRevision)) : 0;
    await this.#routing.leave(
      { link, bounds: this.#bounds() },
      scope,
      { known, location, metUpTo: listed === null ? (known?.metUpTo ?? 0) : metUpTo },
      { revision, home },
    );

    const changed = [...found.values()].filter(isNew);
    const removed = [...gone, ...wanted.filter((name) => !found.has(name))].filter((name) => environments.delete(name));
    for (const environment of changed) environments.set(environment.name, environment);
    this.history = location.history;
    this.link = link;
    this.#routing.noteHistory(scope, link.name, location.history);
    return { update: { changed, removed }, lag: lag() };
  }

  /** The outage if a new cluster at the address of the region has none of the environments. Null for the same cluster. */
  #replacedBy({ history }: Location, served: string | undefined): EnvCliError | null {
    const [found, known] = [historyOf(history), historyOf(served)];
    const hasValues = this.environments.size > 0 || (this.link === null && this.#setup.hasEarlierValues === true);
    return hasValues && found !== null && known !== null && found.clusterId !== known.clusterId
      ? emptyCluster(found, known)
      : null;
  }

  /** Rejects with an outage if a restore has lost the grant for a name. Only a refusal tells that from a revocation. */
  async #requireRevoked(link: RegionLink, name: string, options: ReadOptions): Promise<void> {
    const refusal = await link.client.environments.get(name, options).then(() => null, asError);
    if (refusal === null || refusal.reason === 'ENVIRONMENT_NOT_FOUND') return;
    const explained = this.#routing.explain(link, [this.#scope], refusal);
    if (explained.reason !== 'ACCESS_DENIED') throw explained;
  }

  /** Does not wait for a read, which can fail for a long time. */
  #withdraw(link: RegionLink, names: readonly string[]): void {
    if (names.length === 0) return;
    const { links, seen } = this.#routing;
    if (links.length > 1 && seen.of(this.#scope)?.servedBy.includes(link.name) !== true)
      throw new EnvCliError({ reason: 'NOT_HOME', message: `the region grants no access to ${names[0]}` });
    for (const name of names) this.environments.delete(name);
    this.#setup.onWithdrawn?.(names);
  }

  #bounds(calls = 1): Bounds {
    return boundsFrom(calls * this.#parts.calls.defaults.timeoutMs, this.#setup.signal);
  }
}

/** Returns the present lag of a state that has `lag` now. */
function aging(lag: Lag | undefined): () => Lag | undefined {
  const atMs = performance.now();
  return () => lag && lagSince(lag, atMs);
}

/** Ends a round without a withdrawal. The caller may have lost only a part of a prefix, or a token that has a successor. */
function rightsChanged(): EnvCliError {
  return new EnvCliError({ reason: 'RIGHTS_CHANGED', message: 'the rights have changed during the read' });
}
