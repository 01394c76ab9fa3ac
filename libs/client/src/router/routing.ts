import { boundsFrom, type Bounds } from '../calls/bounds.ts';
import type { Consistency } from '../calls/options.ts';
import { EnvCliError } from '../errors/error.ts';
import { asError } from '../live/failure-rule.ts';
import { errorOfAll, failureOf, notPlaced } from './failures.ts';
import type { Location, RegionLink, Scope, Shown } from './region-link.ts';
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
  async route<T>(scopes: readonly Scope[], bounds: Bounds, work: (attempt: Attempt) => Promise<T>): Promise<T> {
    const isLocal = scopes.some((scope) => this.seen.of(scope)?.local === true);
    const links = isLocal ? this.links.slice(0, 1) : await this.order.all(bounds);
    const errors = new Map<string, EnvCliError>();
    let isDetour = links.length < this.links.length;
    for (const link of links) {
      const leftMs = optionsOf(bounds).timeoutMs;
      const shareMs = leftMs === Infinity ? attemptMsUnlimited : Math.ceil(leftMs / 2);
      try {
        const result = await work({ link, bounds: boundsFrom(link === links.at(-1) ? leftMs : shareMs, bounds.signal) });
        if (!isDetour) this.order.served(link);
        return result;
      } catch (caught) {
        const error = asError(caught);
        const failure = failureOf(
          error,
          scopes.some((scope) => this.seen.of(scope)?.servedBy.includes(link.name) === true),
        );
        if (failure === 'final') throw error;
        if (failure === 'region') this.order.failed(link);
        else isDetour = true;
        errors.set(link.name, error);
      }
    }
    throw errorOfAll(errors);
  }

  /** Rejects unless the region may serve the scope. `token` is a read token of the caller. */
  async enter({ link, bounds }: Attempt, scope: Scope, token?: string): Promise<Visit> {
    const known = this.seen.of(scope);
    const demands = this.#demands(link, scope);
    const metUpTo = this.seen.stamp;
    const location = await link.locate(scope, bounds, { seen: demands.map(({ marks }) => marks).reduce(highest, {}), token });
    this.#admit(link, scope, location);
    const isStrong = demands.some(({ needsHome }) => needsHome);
    return { location, known, metUpTo, options: { token: location.token, ...(isStrong && { consistency: 'strong' }) } };
  }

  /** Records a read. Rejects if the region has lost the scope meanwhile: the result must then not be used. */
  async leave(
    { link, bounds }: Attempt,
    scope: Scope,
    { known, metUpTo }: Pick<Visit, 'known' | 'metUpTo'>,
    shown: Shown,
  ): Promise<void> {
    if (this.links.length === 1) return;
    const location = await link.locate(scope, bounds, { shown });
    this.#admit(link, scope, location);
    const { marks, markReplaces, epochs, local } = location;
    const servedBy = [...new Set([link.name, ...(known?.servedBy ?? [])])];
    // A mark of this region says nothing about a state that came from the home.
    const needsHome = shown.home === undefined ? shown.isMissing === true && location.forwards : location.region in marks;
    const state = { ...scope, marks, epochs, local, servedBy, needsHome, metUpTo };
    const present = this.seen.of(scope);
    if (present === known && known?.needsHome === true) this.seen.put({ ...known, needsHome: false });
    // A write, or a read in another region, has ended meanwhile. This region may not have its state.
    if (needsHome || shown.home !== undefined || (present !== known && present?.visit?.region !== link.name))
      return this.seen.add(state);
    const kept = Object.entries(present?.marks ?? {}).filter(([region]) => !markReplaces || region in marks);
    const visit = { region: link.name, revision: shown.revision, atMs: performance.now() };
    this.seen.put({ ...state, marks: highest(Object.fromEntries(kept), marks), visit });
  }

  /** The token for a read without `enter`, if the region has served the scope recently and nothing else was seen. */
  shortcut(link: RegionLink, scope: Scope): string | undefined {
    const known = this.seen.of(scope);
    if (known?.visit === undefined || performance.now() - known.visit.atMs >= this.checkIntervalMs) return undefined;
    return this.seen.isOutdated(known.epochs) || this.#demands(link, scope).length > 0 ? undefined : link.newest?.token;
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
    { seen, addresses }: { readonly seen?: string | undefined; readonly addresses: readonly string[] },
  ): void {
    if (this.links.length === 1 || (seen !== undefined && this.seen.restore(seen))) return;
    const writers = this.links.filter(({ client }) => client.parts.addresses.some((address) => addresses.includes(address)));
    this.seen.add({ ...scope, ...nothingSeen, needsHome: true, servedBy: writers.map(({ name }) => name) });
  }

  #demands(link: RegionLink, scope: Scope): SeenState[] {
    const own = this.seen.of(scope);
    const isOpen = (state: SeenState): boolean => state === own || state.stamp! > (own?.metUpTo ?? 0);
    return this.seen.overlapping(scope).filter((state) => isOpen(state) && state.visit?.region !== link.name);
  }

  #admit(link: RegionLink, scope: Scope, { federation, local, formerHome, epochs }: Location): void {
    const { seen, links } = this;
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
