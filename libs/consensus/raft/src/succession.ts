import type { Index, MemberId, Term } from './entry.ts';

/** A member that requests pre-votes, with the end of its log. */
export interface Contender {
  readonly id: MemberId;
  readonly lastIndex: Index;
  readonly lastTerm: Term;
}

/**
 * The choice of a successor for a leader whose process has stopped (docs/internals/raft.md, "A stopped leader").
 *
 * All followers campaign at nearly the same time, and would split the vote. Each one therefore grants pre-votes only to the best
 * contender that it knows.
 */
export interface Succession {
  /** Initially the member itself. */
  best: Contender;
  /** The preference must end, because the best contender may be unable to reach a quorum. */
  ticksLeft: number;
}

/** Returns the contender with the more up-to-date log. For equal logs, returns the one with the lower id. */
export function betterOf(a: Contender, b: Contender): Contender {
  return (a.lastTerm - b.lastTerm || a.lastIndex - b.lastIndex || b.id - a.id) > 0 ? a : b;
}
