import { readProgress } from '@env-cli/keyspace';
import {
  allPlaced,
  delayMsOf,
  type Federation,
  isHead,
  isInEffect,
  type Placed,
  placedById,
  regionNumbered,
} from '@env-cli/regions';

import type { MonotonicMs } from '../../member/member.ts';
import type { KnownFederation } from '../reads/known-federation.ts';
import type { MeasuredCopies } from '../reads/state-ages.ts';
import type { Selection } from '../requests/selection.ts';
import { type Lag, worstLag } from '../responses/lag.ts';
import type { CallerRights } from '../rights/caller-rights.ts';
import { CopyAge } from './copy-age.ts';
import { visiblePlacements } from './copy-read.ts';
import type { Confirmation, HomeConfirmations } from './home-confirmations.ts';
import { restoredProblem } from './placed-names.ts';

/** Measures the copies of a region on each member. All placements of a home share one question, however many clients follow them. */
export class CopyAges implements MeasuredCopies {
  readonly #known: KnownFederation;
  readonly #confirmations: HomeConfirmations;
  /** By the id of the placement. */
  #ages = new Map<number, CopyAge>();
  #version = -1;

  constructor(known: KnownFederation, confirmations: HomeConfirmations) {
    this.#known = known;
    this.#confirmations = confirmations;
  }

  get needsState(): boolean {
    return (this.#known.recent?.version ?? -1) !== this.#version || [...this.#ages.values()].some(({ isWaiting }) => isWaiting);
  }

  async measure(asksAll: boolean, onConfirmed: () => void): Promise<void> {
    await this.#known.local.ports.member.read('any', (tables) => {
      const federation = this.#known.in(tables);
      const isNew = federation?.version !== this.#version;
      const before = this.#ages;
      this.#ages = new Map();
      this.#version = federation?.version ?? -1;
      if (federation === null || federation.restoredRevision !== null) return;
      const { revision } = readProgress(tables);
      for (const { placement, holding } of allPlaced(federation)) {
        if (holding.kind !== 'copy' || isHead(placement)) continue;
        const age = before.get(placement.id) ?? new CopyAge(performance.now());
        this.#ages.set(placement.id, age);
        age.advance(holding, revision);
        const home = regionNumbered(federation, placement.tenure.home);
        if (!(asksAll || isNew) || age.isAsking || home === null || home.number === federation.number) continue;
        void this.#ask(age, this.#confirmations.ask(federation, home, placement.id), onConfirmed);
      }
    });
  }

  laggingIn(selection: Selection | null, rights?: CallerRights): readonly number[] {
    const federation = this.#known.recent;
    if (!federation) return [];
    const placed = selection === null ? allPlaced(federation) : visiblePlacements(federation, selection, rights!);
    return placed.filter((each) => canLag(federation, each)).map(({ placement }) => placement.id);
  }

  lagOf(ids: readonly number[], revision: number, problemAfterMs: number): Lag | null {
    const federation = this.#known.recent;
    if (!federation || ids.length === 0) return null;
    if (federation.restoredRevision !== null) return { ageMs: Infinity, problem: restoredProblem(federation) };
    const nowMs = performance.now();
    let worst: Lag | null = null;
    for (const id of ids) {
      const age = this.#ages.get(id);
      const problem = problemOf(federation, id, age, nowMs - problemAfterMs);
      worst = worstLag(worst, { ageMs: nowMs - (age?.currentAtMs(revision) ?? -Infinity), problem });
    }
    return worst;
  }

  async #ask(age: CopyAge, question: Promise<Confirmation | null>, onConfirmed: () => void): Promise<void> {
    age.isAsking = true;
    // A home that does not respond shows in `heardMs`.
    const confirmation = await question.catch(() => null);
    age.isAsking = false;
    if (confirmation === null) return;
    age.add(confirmation);
    onConfirmed();
  }
}

/** Each region that shares a placement is a home of it. */
function canLag({ restoredRevision }: Federation, { placement, holding }: Placed): boolean {
  return restoredRevision === null ? holding.kind === 'copy' && !isHead(placement) : isInEffect(holding);
}

/** Empty if the copy has had a sign of health since `sinceMs`. */
function problemOf(federation: Federation, id: number, age: CopyAge | undefined, sinceMs: MonotonicMs): string {
  const currentAtMs = age?.currentAtMs(Infinity) ?? -Infinity;
  // After a rejoin, a copy can be older than what this region has shown before its restore.
  const canBeRestored = age?.isMeasured !== true && federation.formerNumbers.length > 0;
  if (!canBeRestored && Math.max(age?.sinceMs ?? Infinity, currentAtMs) >= sinceMs) return '';
  const placed = placedById(federation, id);
  if (placed?.holding.kind !== 'copy') return '';
  const { prefix, tenure, settings } = placed.placement;
  const next = `Check \`env-cli region status\` in the region ${federation.name}`;
  if (age !== undefined && age.heardMs < sinceMs)
    return `the region ${federation.name} does not reach ${tenure.homeName}, the home of ${prefix}. ${next}`;
  // An operator has chosen the delay, so clients must not look for a newer copy.
  if (!canBeRestored && placed.holding.problem === null && delayMsOf(settings, federation.name) > 0) return '';
  return `the copy of ${prefix} in the region ${federation.name} is behind its home. ${next}`;
}
