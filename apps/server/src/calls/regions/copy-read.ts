import { RegionError } from '@env-cli/federation';
import {
  allPlaced,
  containedIn,
  type Copy,
  type Federation,
  follows,
  isHead,
  isHome,
  isInEffect,
  isSlot,
  type KnownPlacement,
  mayForward,
  ownRegion,
  partnersOf,
  type Placed,
  type Region,
  regionNumbered,
} from '@env-cli/regions';

import type { MonotonicMs, ReadNeed } from '../../member/member.ts';
import { Refused } from '../errors/refusal.ts';
import type { ReadSelection, Selection } from '../requests/selection.ts';
import type { CallerRights } from '../rights/caller-rights.ts';
import type { Confirmation, HomeConfirmations } from './home-confirmations.ts';
import {
  barrierOf,
  copyIncomplete,
  type CopyLack,
  homeOf,
  homeUnreached,
  isUnfilled,
  isWider,
  lackOf,
  notHome,
  placementsOf,
  placementsOfOneHome,
  requireRejoined,
  spanOffer,
} from './placed-names.ts';
import type { SeenMark } from './seen-marks.ts';

/** Time for the feed to reach a token of the home. Then the read asks the home, because the token can be from after a move. */
const tokenWaitMs = 500;

/** Why a state cannot serve a read yet. */
export interface Obstacle {
  /** The error for the client if the obstacle stays. */
  readonly refusal: () => Refused;
  /** Asks the home, and returns whether it has confirmed. Absent if only a later state can help. Rejects with `Refused`. */
  readonly ask?: () => Promise<boolean>;
}

/** The placements of a selection that concern a caller. The others must neither stop its read nor appear in a message. */
export function visiblePlacements(federation: Federation, selection: Selection, rights: CallerRights): Placed[] {
  return placementsOf(federation, selection).filter(
    ({ placement }) =>
      !isWider(selection, placement) ||
      rights.rangesOf('list', { namespace: placement.namespace, name: placement.prefix }).length > 0,
  );
}

/** Decides for one read whether the copies in a state are current enough. */
export class CopyRead {
  readonly #confirmations: HomeConfirmations;
  readonly #selection: ReadSelection;
  readonly #marks: readonly SeenMark[];
  readonly #startMs = performance.now();
  readonly #lagMsMax: number;
  #confirmed: Map<number, Confirmation> | undefined;

  constructor(
    confirmations: HomeConfirmations,
    selection: ReadSelection,
    freshness: ReadNeed['freshness'],
    marks: readonly SeenMark[],
  ) {
    this.#confirmations = confirmations;
    this.#selection = selection;
    this.#marks = selection.isPast ? [] : marks;
    if (selection.isPast || freshness.kind === 'any') this.#lagMsMax = Infinity;
    else this.#lagMsMax = freshness.kind === 'strong' ? 0 : freshness.maxLagMs;
  }

  /** Empty if the state can serve the read. Throws `Refused` if waiting cannot help. */
  obstaclesIn(federation: Federation | null, rights: CallerRights): Obstacle[] {
    if (federation === null) return [];
    return visiblePlacements(federation, this.#selection, rights).flatMap((placed) => this.#obstacleOf(federation, placed) ?? []);
  }

  /** Whether no copy of this region is older than a mark. Asks the homes of the other copies for later reads. */
  allCopiesCover(federation: Federation, mark: SeenMark): boolean {
    const behind = allPlaced(federation).filter((placed) => {
      const { placement, holding } = placed;
      if (unmergedRegion(federation, placed, [mark]) !== undefined) return true;
      if (isHead(placement)) return false;
      if (holding.kind !== 'copy') return isInEffect(holding) && holding.kind !== 'remote' && !isHome(federation, placed);
      if (holding.fill !== null || holding.changed > holding.position) return true;
      return lacks(holding, this.#confirmations.currentAtMs(placement.id, holding, null), mark);
    });
    for (const { placement } of behind)
      if (placement.tenure.home !== mark.region && placement.settings.merge === null)
        this.#askAhead(federation, placement, this.#startMs - tokenWaitMs);
    return behind.length === 0;
  }

  #obstacleOf(federation: Federation, placed: Placed): Obstacle | null {
    if (this.#selection.skips?.(federation, placed) === true) return null;
    const unmerged = unmergedRegion(federation, placed, this.#marks);
    const problem = 'the writes that this client has seen there have not arrived';
    if (unmerged !== undefined)
      return { refusal: () => new Refused({ code: 'home-unreached', home: unmerged.name, problem, isWrite: false }) };
    if (isHome(federation, placed)) return null;
    const { placement, holding } = placed;
    const isEventual = this.#lagMsMax === Infinity && this.#marks.length === 0;
    if (!isEventual) requireRejoined(federation);
    const lack = lackOf(federation, placed);
    if (lack === 'none' && !isWider(this.#selection, placement)) throw this.#notHome(federation, placement, lack);
    // A wider list names the placements that it omits.
    if (holding.kind === 'home' || holding.kind === 'remote' || (lack === 'none' && isSlot(placement))) return null;
    if (holding.kind === 'shared' && (holding.phase === 'open' || holding.phase === 'ending')) return null;
    const incomplete = { refusal: () => copyIncomplete(placement) };
    if (holding.kind !== 'copy') return incomplete;
    if (this.#selection.needsHome === true && this.#lagMsMax === 0 && placementsOfOneHome(federation, this.#selection) !== null)
      throw new Refused({ code: 'not-home', environment: placement.prefix, home: placement.tenure.homeName, forwards: true });
    if (lack !== null && this.#lagMsMax < Infinity) throw this.#notHome(federation, placement, lack);
    if (isUnfilled(placement, holding, this.#selection) && (!isEventual || containedIn(holding) === null)) {
      if (holding.problem !== null) throw this.#notHome(federation, placement, 'stopped');
      return incomplete;
    }
    return isEventual ? null : this.#lagOf(federation, placement, holding, lack);
  }

  #lagOf(federation: Federation, placement: KnownPlacement, copy: Copy, lack: CopyLack | null): Obstacle | null {
    const { id, tenure } = placement;
    const own = this.#confirmed?.get(id) ?? null;
    const currentAtMs = this.#confirmations.currentAtMs(id, copy, own);
    const missing = this.#marks.filter((mark) => lacks(copy, currentAtMs, mark));
    const isFresh = currentAtMs >= this.#startMs - this.#lagMsMax;
    const late = { refusal: () => homeUnreached(placement, 'its newest changes have not arrived', false) };
    if (isFresh && missing.length === 0) {
      if (own === null) this.#askAhead(federation, placement, this.#startMs - this.#lagMsMax / 2);
      // A large revision arrives in parts.
      return copy.changed <= copy.position ? null : late;
    }
    if (lack !== null) {
      this.#askAhead(federation, placement, this.#startMs - tokenWaitMs);
      throw this.#notHome(federation, placement, lack);
    }
    const isOnFeed = isFresh && follows(copy, tenure) && missing.every(({ region }) => region === copy.source);
    if (isOnFeed && performance.now() < this.#startMs + tokenWaitMs) return late;
    if (tenure.home === federation.number || (own !== null && own.epoch >= tenure.epoch)) return late;
    return {
      refusal: () => homeUnreached(placement, 'it has not confirmed its newest revision in time', false),
      ask: () => this.#ask(federation, placement),
    };
  }

  async #ask(federation: Federation, placement: KnownPlacement): Promise<boolean> {
    try {
      const confirmation = await this.#confirmations.ask(federation, homeOf(federation, placement, false), placement.id);
      if (confirmation !== null) (this.#confirmed ??= new Map()).set(placement.id, confirmation);
      return confirmation !== null;
    } catch (error) {
      throw error instanceof RegionError ? homeUnreached(placement, error.message, false) : error;
    }
  }

  #askAhead(federation: Federation, { id, tenure }: KnownPlacement, sinceMs: MonotonicMs): void {
    const home = regionNumbered(federation, tenure.home);
    if (home !== null && home.number !== federation.number) this.#confirmations.askAhead(federation, home, id, sinceMs);
  }

  #notHome(federation: Federation, placement: KnownPlacement, lack: CopyLack): Refused {
    const barrier = barrierOf(federation, placement);
    if (barrier !== undefined) return notHome(ownRegion(federation), barrier, lack, false);
    if (this.#selection.canSpan === true && isSlot(placement)) return spanOffer(placement.prefix);
    const all = placementsOfOneHome(federation, this.#selection);
    return notHome(
      ownRegion(federation),
      placement,
      lack,
      all?.every((each) => mayForward(each.placement.settings, ownRegion(federation))) ?? false,
    );
  }
}

/** A mark of a third region says nothing about this copy. But that region had nothing that the home did not have before. */
function lacks(copy: Copy, currentAtMs: MonotonicMs, { region, revision, seenMs }: SeenMark): boolean {
  return seenMs > currentAtMs && (region !== copy.source || revision > copy.position);
}

/** A region that shares a placement, and whose state at one of the marks this region has not merged. */
function unmergedRegion(federation: Federation, { placement, holding }: Placed, marks: readonly SeenMark[]): Region | undefined {
  if (holding.kind !== 'shared' || holding.phase !== 'open' || marks.length === 0) return undefined;
  return partnersOf(federation, placement).find(({ number }) => {
    const merged = holding.sources.find(({ region }) => region === number)?.revision ?? 0;
    return marks.some(({ region, revision }) => region === number && revision > merged);
  });
}
