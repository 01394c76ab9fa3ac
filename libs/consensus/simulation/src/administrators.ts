import type { ReadTables } from '@env-cli/keyspace';

import type { SimulatedMember } from './simulated-member.ts';
import type { Random } from './random.ts';
import type { Timeline } from './timeline.ts';

/** The share of runs with administrators. The other runs do not change because of them. */
const runShare = 0.25;

/** When administrators act, and at which members. Each one decides by the state of one member, which may be outdated. */
export class Administrators {
  readonly isActive: boolean;
  readonly #timeline: Timeline;
  readonly #random: Random;
  readonly #members: readonly SimulatedMember[];
  readonly #everyMs: number;

  constructor(timeline: Timeline, random: Random, members: readonly SimulatedMember[], everyMs: number) {
    this.#timeline = timeline;
    this.#random = random;
    this.#members = members;
    this.#everyMs = everyMs;
    this.isActive = random.chance(runShare);
  }

  /** Calls `decide` again and again with the state of a member, until `isOver` returns true. */
  run(isOver: () => boolean, decide: (tables: ReadTables) => void): void {
    if (!this.isActive) return;
    this.#timeline.after(this.#random.span(0, this.#everyMs), 'client', () => {
      if (isOver()) return;
      const { tables } = this.#random.pick(this.#members);
      if (tables !== null) decide(tables);
      this.run(isOver, decide);
    });
  }

  /** Calls `propose` with a member at a later time, when the state can have changed. */
  later(propose: (member: SimulatedMember) => void): void {
    this.#timeline.after(this.#random.span(0, this.#everyMs), 'client', () => {
      const member = this.#random.pick(this.#members);
      if (member.alive) propose(member);
    });
  }
}
