import { assert } from '@env-cli/support';

import type { TermRun } from './interface.ts';
import type { Index, Term } from './entry.ts';

/**
 * The terms of all entries of the log, and of the entry before the first one. The terms are stored as runs, a few numbers per
 * election, so a lookup never waits for the disk.
 */
export class TermRuns {
  /** Ascending. The first run begins at `previousIndex` + 1. */
  #runs: TermRun[];
  #previousIndex: Index;
  #previousTerm: Term;
  #lastIndex: Index;

  constructor(previous: { readonly index: Index; readonly term: Term }, lastIndex: Index, runs: readonly TermRun[]) {
    this.#previousIndex = previous.index;
    this.#previousTerm = previous.term;
    this.#lastIndex = lastIndex;
    this.#runs = [...runs];
    assert(lastIndex >= previous.index, 'the log does not end before it begins');
    assert(
      (runs[0]?.firstIndex ?? previous.index + 1) === previous.index + 1,
      'the first run of terms starts at the first entry',
    );
    assert(runs.length > 0 === lastIndex > previous.index, 'runs of terms exist if and only if entries exist');
    let term: number = previous.term;
    let before: number = previous.index;
    for (const run of runs) {
      assert(
        run.term >= term && run.firstIndex > before && run.firstIndex <= lastIndex,
        'runs of terms are ascending and within the log',
      );
      term = run.term;
      before = run.firstIndex;
    }
  }

  /** The entry before the first one of the log. */
  get previousIndex(): Index {
    return this.#previousIndex;
  }

  get lastIndex(): Index {
    return this.#lastIndex;
  }

  get lastTerm(): Term {
    return this.#runs.at(-1)?.term ?? this.#previousTerm;
  }

  /** The term of an entry. Null if the index is before `previousIndex` or after the last entry. */
  termAt(index: Index): Term | null {
    if (index > this.#lastIndex || index < this.#previousIndex) return null;
    const at = this.#runAt(index);
    return at < 0 ? this.#previousTerm : this.#runs[at]!.term;
  }

  /**
   * The highest index up to `index` whose entry has at most the term `term`. Later entries cannot match a log with `term` at
   * `index`. If no entry qualifies, returns the index before the first known one, with term 0.
   */
  lastAtMost(index: Index, term: Term): { readonly index: Index; readonly term: Term } {
    let candidate = Math.min(index, this.#lastIndex) as Index;
    if (candidate < this.#previousIndex) return { index: candidate, term: 0 as Term };
    for (let at = this.#runAt(candidate); at >= 0; at--) {
      const run = this.#runs[at]!;
      if (run.term <= term) return { index: candidate, term: run.term };
      candidate = (run.firstIndex - 1) as Index;
    }
    if (this.#previousTerm <= term) return { index: candidate, term: this.#previousTerm };
    return { index: Math.max(0, candidate - 1) as Index, term: 0 as Term };
  }

  /** Appends one entry. */
  push(index: Index, term: Term): void {
    assert(index === this.#lastIndex + 1, 'entries are appended after the last one');
    assert(term >= this.lastTerm, 'terms never decrease in the log');
    if (this.#runs.length === 0 || this.lastTerm !== term) this.#runs.push({ firstIndex: index, term });
    this.#lastIndex = index;
  }

  /** Removes the entries from `index` on. */
  truncateFrom(index: Index): void {
    assert(index > this.#previousIndex, 'compacted entries are not truncated');
    while (this.#runs.length > 0 && this.#runs.at(-1)!.firstIndex >= index) this.#runs.pop();
    this.#lastIndex = Math.min(this.#lastIndex, index - 1) as Index;
  }

  /** Removes the entries up to `index`. */
  compactTo(index: Index): void {
    const term = this.termAt(index);
    assert(term !== null, 'only entries of the log are compacted');
    const at = this.#runAt(index);
    const remaining = this.#runs.slice(Math.max(at, 0));
    const head = remaining[0];
    if (head !== undefined && head.firstIndex <= index) {
      const next = remaining[1];
      const runEnds = next === undefined ? this.#lastIndex : next.firstIndex - 1;
      if (runEnds > index) remaining[0] = { firstIndex: (index + 1) as Index, term: head.term };
      else remaining.shift();
    }
    this.#runs = remaining;
    this.#previousIndex = index;
    this.#previousTerm = term;
  }

  /** The position of the run that contains an entry, or −1 for the entry before the first one. */
  #runAt(index: Index): number {
    // Most lookups are for the latest term.
    let high = this.#runs.length - 1;
    if (high < 0 || this.#runs[high]!.firstIndex <= index) return high;
    let low = -1;
    while (high - low > 1) {
      const middle = (low + high) >> 1;
      if (this.#runs[middle]!.firstIndex <= index) low = middle;
      else high = middle;
    }
    return low;
  }
}
