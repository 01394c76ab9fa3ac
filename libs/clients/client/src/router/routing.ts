import { boundsFrom, type Bounds } from '../calls/bounds.ts';
import type { Consistency } from '../calls/options.ts';
import { EnvCliError } from '../errors/error.ts';
import { isOfOtherHistory } from '../errors/other-history.ts';
import { asError } from '../live/failure-rule.ts';
import { historyProblemOf, isReplaced, lostAccess, replacedCluster } from '../live/history.ts';
import { errorOfAll, failureOf, historyMetadataOf, inRegion, notPlaced } from './failures.ts';
import { historyOf, type Location, type RegionLink, type Scope, type Shown } from './region-link.ts';
import { RegionOrder } from './region-order.ts';
import { highest, nothingSeen, SeenStates, type SeenState } from './seen-states.ts';

/** The time for one region while others are left, if the call has no deadline. */
const attemptMsUnlimited = 10_000;
/** Maximum wait for the other regions in a survey. */
const surveyMsMax = 2000;

/** One attempt of a call in one region. */
export interface Attempt {
  readonly link: RegionLink;
  readonly bounds: Bounds;
}

/** A region has accepted a scope. */
export interface Visit {
  readonly location: Location;
  /** A read with these options does not go back in time. */
  readonly options: { readonly token: string; readonly consistency?: Consistency };
  /** The state whose demands the options contain. */
  readonly known: SeenState | undefined;
  /** See {@link SeenState.metUpTo}. */
  readonly metUpTo: number;
}

export interface RouteOptions {
  /** The region to try before the nearest one. */
  readonly first?: RegionLink | null;
  /** Receives an outage that needs an operator, before the next region is tried. */
  readonly onSkipped?: (error: EnvCliError) => void;
}

/** The options of a call that ends with the bounds. */
export function optionsOf({ deadlineMs, signal }: Bounds): { readonly timeoutMs: number; readonly signal?: AbortSignal } {
  return { timeoutMs: Math.max(1, Math.ceil(deadlineMs - performance.now())), ...(signal && { signal }) };
}

/** Decides which region may serve some names. Each read lies between an `enter` and a `leave`. */
export class Routing {
  /** Local names belong to the first one. */
  readonly links: readonly RegionLink[];
  readonly order: RegionOrder;
  readonly seen = new SeenStates();
  readonly checkIntervalMs: number;

  constructor(links: readonly RegionLink[], checkIntervalMs: number) {
    this.links = links;
    this.order = new RegionOrder(links);
    this.checkIntervalMs = checkIntervalMs;
  }

  /** Tries each region once, until one serves the call. Each gets half of the remaining time. */
  async route<T>(
    scopes: readonly Scope[],
    bounds: Bounds,
    work: (attempt: Attempt) => Promise<T>,
    { first = null, onSkipped }: RouteOptions = {},
  ): Promise<T> {
    const isLocal = scopes.some((scope) => this.seen.of(scope)?.local === true);
    const ordered = isLocal ? this.links.slice(0, 1) : await this.order.all(bounds);
    const links = ordered.toSorted((a, b) => Number(b === first) - Number(a === first));
    const errors = new Map<string, EnvCliError>();
    let isDetour = links.length < this.links.length || links[0] !== ordered[0];
    for (const link of links) {
      const leftMs = optionsOf(bounds).timeoutMs;
      const shareMs = leftMs === Infinity ? attemptMsUnlimited : Math.ceil(leftMs / 2);
      try {
        const result = await work({ link, bounds: boundsFrom(link === links.at(-1) ? leftMs : shareMs, bounds.signal) });
        if (!isDetour) this.order.served(link);
        return result;
      } catch (caught) {
        const error = this.explain(link, scopes, asError(caught));
        const failure = failureOf(
          error,
          scopes.some((scope) => this.seen.of(scope)?.servedBy.includes(link.name) === true),
        );
        if (failure === 'final') throw error;
        if (failure === 'region') this.order.failed(link);
        else isDetour = true;
        errors.set(link.name, error);
        if (link !== links.at(-1) && historyMetadataOf(error) !== undefined) onSkipped?.(inRegion(link.name, error));
        if (historyProblemOf(error) === undefined) continue;
        // Another address of the region can belong to the right cluster.
        const { members } = link.client.parts;
        if (members.current !== null) members.failed(members.current);
      }
    }
    throw errorOfAll(errors);
  }

  /** Turns the refusal of a credential into an outage, if the region was restored or replaced since it has served the scopes. */
  explain(link: RegionLink, scopes: readonly Scope[], error: EnvCliError): EnvCliError {
    const served = scopes.flatMap((scope) => historyOf(this.seen.of(scope)?.histories?.[link.name]) ?? []);
    return served.length > 0 && served.every((history) => isOfOtherHistory(error, history)) ? lostAccess(error) : error;
  }

  /** Rejects unless the region may serve the scope. `token` is a read token of the caller. */
  async enter({ link, bounds }: Attempt, scope: Scope, token?: string): Promise<Visit> {
    const known = this.seen.of(scope);
    const metUpTo = this.seen.stamp;
    const locate = (states: readonly SeenState[]): Promise<Location> =>
      link.locate(scope, bounds, { seen: states.map(({ marks }) => marks).reduce(highest, {}), token });
    const all = this.#demands(scope);
    let demands = all.filter(({ visit }) => visit?.region !== link.name);
    let location = await locate(demands);
    // A region has all that it has shown, unless it was restored since.
    if (all.some(({ visit }) => visit?.region === link.name && visit.history !== location.history))
      location = await locate((demands = all));
    this.#admit(link, scope, location);
    const isStrong = demands.some(({ needsHome }) => needsHome);
    return { location, known, metUpTo, options: { token: location.token, ...(isStrong && { consistency: 'strong' }) } };
  }

  /** Records a read. Rejects if the region has lost the scope meanwhile: the result must then not be used. */
  async leave(
    { link, bounds }: Attempt,
    scope: Scope,
    {
      known,
      metUpTo,
      location: { history },
    }: Pick<Visit, 'known' | 'metUpTo'> & { readonly location: Pick<Location, 'history'> },
    shown: Shown,
  ): Promise<void> {
    if (this.links.length === 1) return;
    const location = await link.locate(scope, bounds, { shown });
    this.#admit(link, scope, location);
    if (location.history !== history)
      throw new EnvCliError({ reason: 'UNREACHABLE', message: 'the region was replaced during the read' });
    const { marks, markReplaces, epochs, local } = location;
    const servedBy = [...new Set([link.name, ...(known?.servedBy ?? [])])];
    // A mark of this region says nothing about a state that came from the home.
    const needsHome = shown.home === undefined ? shown.isMissing === true && location.forwards : location.region in marks;
    const present = this.seen.of(scope);
    const histories = { ...present?.histories, [link.name]: history };
    const state = { ...scope, marks, epochs, local, servedBy, histories, needsHome, metUpTo };
    if (present === known && known?.needsHome === true) this.seen.put({ ...known, needsHome: false });
    // A write, or a read in another region, has ended meanwhile. This region may not have its state.
    if (needsHome || shown.home !== undefined || (present !== known && present?.visit?.region !== link.name))
      return this.seen.add(state);
    const kept = Object.entries(present?.marks ?? {}).filter(([region]) => !markReplaces || region in marks);
    const visit = { region: link.name, history, revision: shown.revision, atMs: performance.now() };
    this.seen.put({ ...state, marks: highest(Object.fromEntries(kept), marks), visit });
  }

  /** The newest state for a read without `enter`, if the region has served the scope recently and nothing else was seen. */
  shortcut(link: RegionLink, scope: Scope): RegionLink['newest'] {
    const known = this.seen.of(scope);
    if (known?.visit === undefined || performance.now() - known.visit.atMs >= this.checkIntervalMs) return null;
    const isMet = ({ visit }: SeenState): boolean => visit?.region === link.name && visit.history === link.newest?.history;
    return !this.seen.isOutdated(known.epochs) && this.#demands(scope).every(isMet) ? link.newest : null;
  }

  /** Asks all regions for the homes of a scope, once in an interval. A home that is cut off does not know of a forced move. */
  async survey(scope: Scope): Promise<void> {
    const { surveys } = this.seen;
    const isDue = (id: string): boolean => Math.abs(Date.now() - (surveys[id] ?? 0)) >= this.checkIntervalMs;
    const due = Object.keys(this.seen.of(scope)?.epochs ?? {}).filter(isDue);
    if (due.length === 0) return;
    for (const id of due) surveys[id] = Date.now();
    const bounds = boundsFrom(surveyMsMax, undefined);
    await Promise.allSettled(this.links.map(async (link) => this.seen.learn((await link.locate(scope, bounds)).epochs)));
  }

  /** What a cache stores with the values of a scope. Undefined with one region. */
  save(scope: Scope): string | undefined {
    return this.links.length === 1 ? undefined : this.seen.save(scope);
  }

  /** Continues after the values of a cache. A client of one region has written it through `addresses`, and without marks. */
  restore(
    scope: Scope,
    {
      seen,
      addresses,
      history,
    }: { readonly seen?: string | undefined; readonly addresses: readonly string[]; readonly history?: string },
  ): void {
    if (this.links.length > 1 && (seen === undefined || !this.seen.restore(seen))) {
      const writers = this.links.filter(({ client }) => client.parts.addresses.some((address) => addresses.includes(address)));
      this.seen.add({ ...scope, ...nothingSeen, needsHome: true, servedBy: writers.map(({ name }) => name) });
    }
    const region = this.links.length === 1 ? this.links[0]!.name : this.seen.of(scope)?.servedBy[0];
    // With one region, or in an old cache, `seen` has no histories.
    if (
      history !== undefined &&
      region !== undefined &&
      (this.links.length === 1 || this.seen.of(scope)?.histories?.[region] === undefined)
    )
      this.noteHistory(scope, region, history);
  }

  /** Records the history of the values of a follower. With several regions, `leave` does so too. */
  noteHistory(scope: Scope, region: string, history: string): void {
    const known: SeenState = this.seen.of(scope) ?? { ...scope, ...nothingSeen };
    if (known.histories?.[region] !== history)
      this.seen.put({ ...known, histories: { ...known.histories, [region]: history } }, known.stamp);
  }

  /** Whether a region could serve a scope. Unlike `enter`, this changes nothing. */
  isFit(link: RegionLink, scope: Scope, location: Location): boolean {
    const { federation, local, epochs } = location;
    if (this.#replacement(link, scope, location) !== null) return false;
    if (this.links.length === 1) return true;
    return federation === this.seen.federation && local === this.seen.of(scope)?.local && !this.seen.isOutdated(epochs);
  }

  #replacement(link: RegionLink, scope: Scope, { history }: Location): EnvCliError | null {
    const [found, known] = [historyOf(history), historyOf(this.seen.of(scope)?.histories?.[link.name])];
    return found !== null && known !== null && isReplaced(found, known) ? replacedCluster(found, known) : null;
  }

  #demands(scope: Scope): SeenState[] {
    const own = this.seen.of(scope);
    const isOpen = (state: SeenState): boolean => state === own || state.stamp! > (own?.metUpTo ?? 0);
    return this.seen.overlapping(scope).filter(isOpen);
  }

  #admit(link: RegionLink, scope: Scope, location: Location): void {
    const { federation, local, formerHome, epochs } = location;
    const { seen, links } = this;
    const replacement = this.#replacement(link, scope, location);
    if (replacement !== null) throw replacement;
    if (links.length === 1) return;
    const first = links[0]!;
    if (federation !== '' && federation !== (seen.federation ||= federation)) {
      if (link !== first) throw new EnvCliError({ reason: 'UNREACHABLE', message: 'the region belongs to another federation' });
      seen.clear();
      seen.federation = federation;
    }
    const known = seen.of(scope);
    const wasPlaced =
      known?.local === false && known.servedBy.some((name) => name !== first.name || Object.keys(known.marks).length > 0);
    // After the removal of a placement, only its home has the environments. A region can also be excluded from knowing it.
    if (local && (link !== first || (wasPlaced && !formerHome))) throw notPlaced(scope);
    if (link === first && known !== undefined && known.local !== local) seen.put({ ...known, local });
    if (seen.isOutdated(epochs))
      throw new EnvCliError({ reason: 'HOME_UNREACHED', message: 'the region has missed a move of the home' });
  }
}
