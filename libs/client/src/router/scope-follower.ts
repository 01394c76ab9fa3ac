import { boundsFrom, type Bounds } from '../calls/bounds.ts';
import type { Consistency, View } from '../calls/options.ts';
import type { Environment } from '../environments/environment.ts';
import { EnvCliError } from '../errors/error.ts';
import { asError, deniedPauses, FailureRule, isRevoked, pause } from '../live/failure-rule.ts';
import type { Watch } from '../watch/watch.ts';
import type { RegionLink, Scope } from './region-link.ts';
import { optionsOf, type Attempt, type Routing } from './routing.ts';
import { isSameState, listNames, readNames, type ScopeUpdate } from './scope-update.ts';

/** After repeated failures, a round gets up to this many timeouts for each region. */
const patienceMax = 6;

export interface FollowerSetup {
  readonly view: View;
  /** For the first read. Later ones only must not go back in time, so they need no home. */
  readonly consistency: Consistency;
  readonly token?: string | undefined;
  /** Whether an earlier process has made the first read. */
  readonly isContinued: boolean;
  readonly signal: AbortSignal;
  /** Called after each read, also without a change. */
  readonly onUpdate: (update: ScopeUpdate) => void;
  /** The caller has lost its right for these names of a prefix. */
  readonly onWithdrawn?: (names: readonly string[]) => void;
  readonly onConfirmed: () => void;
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
      if (error === null || signal.aborted) return;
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
    const watch = await routing.route([this.#scope], this.#bounds(calls), (attempt) => this.#start(attempt));
    const link = this.link!;
    let checkedMs = performance.now();
    for await (const event of watch) {
      if (event.kind === 'changes')
        await this.#read(
          { link, bounds: this.#bounds() },
          event.changes.map(({ environment }) => environment),
          event.changes.some(({ region }) => region !== undefined),
        );
      this.#failures = 0;
      this.#setup.onConfirmed();
      if (routing.links.length === 1 || performance.now() - checkedMs < routing.checkIntervalMs) continue;
      checkedMs = performance.now();
      void routing.survey(this.#scope);
      await routing.enter({ link, bounds: this.#bounds() }, this.#scope);
    }
  }

  async #start(attempt: Attempt): Promise<Watch> {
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
      await this.#read(attempt, isPrefix ? null : [name], watch.spansRegions);
      this.#rule.onConfirmed();
      this.#setup.onConfirmed();
      return watch;
    } catch (error) {
      await watch.return();
      throw error;
    }
  }

  /** Reads some names again, or with null all that differ. `isElsewhere`: no token of this region covers the watched changes. */
  async #read(attempt: Attempt, names: readonly string[] | null, isElsewhere: boolean): Promise<void> {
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
    const level = isElsewhere ? 'strong' : this.link === null && !isContinued ? consistency : 'eventual';
    const options = { namespace: scope.namespace, view, consistency: level, ...needed, ...optionsOf(bounds) };
    const isNew = (state: Environment): boolean =>
      location.history !== this.history || !isSameState(environments.get(state.name), state);
    const isRevealed = (name: string): boolean =>
      location.revealed.some((each) => (each.endsWith('*') ? name.startsWith(each.slice(0, -1)) : name === each));

    if (scope.isPrefix)
      this.#withdraw(
        link,
        [...environments.keys()].filter((name) => !isRevealed(name)),
      );
    const listed = names === null ? await listNames(link.client.environments, scope.name, options) : null;
    const gone = listed === null ? [] : [...environments.keys()].filter((name) => !listed.has(name));
    const wanted = [...new Set(names ?? [...listed!.values()].filter(isNew).map(({ name }) => name))];
    const allowed = scope.isPrefix ? wanted.filter(isRevealed) : wanted;
    const held = listed === null ? environments : new Map([...environments].filter(([name]) => listed.has(name)));
    const { found, home } = await readNames(link.client.environments, allowed, held, options).catch((error: EnvCliError) => {
      throw scope.isPrefix && error.reason === 'ACCESS_DENIED' ? rightsChanged() : error;
    });
    const isNewest = listed === null && found.size === wanted.length;
    const revision = isNewest ? Math.max(...[...found.values()].map(({ modifyRevision }) => modifyRevision)) : 0;
    await this.#routing.leave(
      { link, bounds: this.#bounds() },
      scope,
      { known, metUpTo: listed === null ? (known?.metUpTo ?? 0) : metUpTo },
      { revision, home },
    );

    const changed = [...found.values()].filter(isNew);
    const removed = [...gone, ...wanted.filter((name) => !found.has(name))].filter((name) => environments.delete(name));
    for (const environment of changed) environments.set(environment.name, environment);
    this.history = location.history;
    this.link = link;
    this.#setup.onUpdate({ changed, removed });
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

/** Ends a round without a withdrawal. The caller may have lost only a part of a prefix, or a token that has a successor. */
function rightsChanged(): EnvCliError {
  return new EnvCliError({ reason: 'RIGHTS_CHANGED', message: 'the rights have changed during the read' });
}
