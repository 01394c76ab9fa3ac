import { setTimeout as pause } from 'node:timers/promises';

import { type FaultKind, isNetworkFault, kindsOf, makeFault } from './faults.ts';
import type { Trial } from './trial.ts';

/** Maximum pause between two faults, in milliseconds. */
const idleMsMax = 800;

/** Injects faults, one or two at a time. The seed of the trial determines all random choices. */
export class Nemesis {
  /** The number of injected faults of each kind. */
  readonly made = new Map<FaultKind, number>();
  readonly #trial: Trial;
  readonly #report: (line: string) => void;

  constructor(trial: Trial, report: (line: string) => void) {
    this.#trial = trial;
    this.#report = report;
  }

  /** Injects each kind of fault once, in random order. */
  async each(): Promise<void> {
    for (const kind of shuffled(kindsOf(this.#trial), this.#trial)) await this.#make([kind]);
  }

  /**
   * Injects random faults until `isOver` returns true: single ones, and sometimes a network fault together with another fault.
   */
  async until(isOver: () => boolean): Promise<void> {
    const kinds = kindsOf(this.#trial);
    while (!isOver()) {
      const { random } = this.#trial;
      const one = random.pick(kinds);
      const other = random.pick(kinds);
      // A fault that needs to know the leader cannot run while all members are stopped.
      const canPair = one !== 'kill all' && other !== 'kill all' && isNetworkFault(one) !== isNetworkFault(other);
      const both = random.fraction() < 0.4 && canPair;
      await this.#make(both ? [one, other] : [one]);
    }
  }

  async #make(kinds: readonly FaultKind[]): Promise<void> {
    const results = await Promise.allSettled(kinds.map((kind) => makeFault(this.#trial, kind)));
    kinds.forEach((kind, i) => {
      const outcome = results[i]!;
      if (outcome.status === 'rejected') throw outcome.reason;
      this.#report(`${kind}: ${outcome.value}`);
      this.made.set(kind, (this.made.get(kind) ?? 0) + 1);
    });
    await this.#trial.repair();
    await pause(this.#trial.random.span(0, idleMsMax));
  }
}

function shuffled<T>(list: readonly T[], { random }: Trial): T[] {
  return list
    .map((one) => ({ one, key: random.fraction() }))
    .toSorted((a, b) => a.key - b.key)
    .map(({ one }) => one);
}
