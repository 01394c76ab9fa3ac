import type { Index } from './entry.ts';
import type { Progress } from './progress.ts';

export interface CatchUpLimits {
  readonly electionTicks: number;
  readonly promotionTicks: number;
}

/**
 * Decides when a joining learner becomes a voter (thesis §4.2.1).
 *
 * The learner catches up in rounds. Each round ends when the learner has all entries that the leader had at its start. A learner
 * that needs less than an election timeout for a round delays the cluster no longer than an election. It must achieve this, and
 * reply, for `promotionTicks` ticks in a row.
 */
export class CatchUp {
  readonly #limits: CatchUpLimits;
  #roundEnd: Index;
  #roundTicks = 0;
  #caughtUp = false;
  #acknowledgedRound = 0;
  #matchIndex = 0 as Index;
  #silentTicks = 0;
  #healthyTicks = 0;

  /** `lastIndex` is the last index of the leader. */
  constructor(lastIndex: Index, limits: CatchUpLimits) {
    this.#roundEnd = lastIndex;
    this.#limits = limits;
  }

  /** Advances by one tick. Returns whether the learner can become a voter. */
  tick({ matchIndex, acknowledgedRound }: Pick<Progress, 'matchIndex' | 'acknowledgedRound'>, lastIndex: Index): boolean {
    const { electionTicks, promotionTicks } = this.#limits;
    const isActive = matchIndex > this.#matchIndex || acknowledgedRound > this.#acknowledgedRound;
    this.#silentTicks = isActive ? 0 : this.#silentTicks + 1;
    this.#matchIndex = matchIndex;
    this.#acknowledgedRound = acknowledgedRound;
    this.#roundTicks++;
    if (this.#roundTicks > electionTicks) this.#caughtUp = false;
    if (matchIndex >= this.#roundEnd) {
      this.#caughtUp = this.#roundTicks <= electionTicks;
      this.#roundEnd = lastIndex;
      this.#roundTicks = 0;
    }
    this.#healthyTicks = this.#caughtUp && this.#silentTicks < electionTicks ? this.#healthyTicks + 1 : 0;
    return this.#healthyTicks >= promotionTicks;
  }
}
