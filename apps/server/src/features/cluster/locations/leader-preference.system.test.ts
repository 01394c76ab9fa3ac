import { assert } from '@env-cli/support';
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import { peer } from '../../../testing/peer.ts';
import { LeaderPreference, waitFactorMax } from './leader-preference.ts';

const recoveryTicks = 20;
const electionTicks = 3;
const states = ['current', 'down', 'silent', 'behind', 'learner', 'refusing'] as const;

/** Members under load that each run the rule. Ids start at 0. */
class World {
  readonly states: (typeof states)[number][];
  readonly attempts: { readonly tick: number; readonly from: number; readonly to: number }[] = [];
  /** The states of all members at each tick. */
  readonly history: string[][] = [];
  leaderId: number;
  readonly #ranks: readonly number[];
  readonly #rules: readonly LeaderPreference[];

  constructor(ranks: readonly number[]) {
    this.#ranks = ranks;
    this.#rules = ranks.map(() => new LeaderPreference({ recoveryTicks, electionTicks }));
    this.states = ranks.map(() => 'current');
    this.leaderId = ranks.length - 1;
  }

  run(ticks: number): void {
    for (let left = ticks; left > 0; left--) this.#tick();
  }

  /** Runs until the next attempt, and returns the waiting time as a multiple of the configured one. */
  nextWait(): number {
    const [count, start] = [this.attempts.length, this.history.length];
    while (this.attempts.length === count && this.history.length < start + 2 * waitFactorMax * recoveryTicks) this.#tick();
    return (this.history.length - start - 1) / recoveryTicks;
  }

  #tick(): void {
    const tick = this.history.push([...this.states]);
    const members = this.states.map((state, id) =>
      peer(id, {
        location: { region: '', zone: '', leaderRank: this.#ranks[id]! },
        voter: state !== 'learner',
        connected: state !== 'down',
        acknowledgedIndex: state === 'silent' ? null : state === 'behind' ? 0 : tick,
      }),
    );
    const { leaderId } = this;
    for (const [memberId, rule] of this.#rules.entries()) {
      const successor = rule.tick({ memberId, leaderId, commitIndex: tick, members });
      if (successor === null) continue;
      assert(memberId === leaderId, 'only the leader transfers leadership');
      this.attempts.push({ tick, from: memberId, to: successor.memberId });
      if (this.states[successor.memberId] === 'refusing') rule.transferFailed(successor);
      else {
        rule.transferred(successor);
        this.leaderId = successor.memberId;
      }
    }
  }
}

test('the waiting time for leadership doubles after each failed transfer, up to its limit', () => {
  const world = new World([0, 1]);
  world.states[0] = 'refusing';
  expect(Array.from({ length: 8 }, () => world.nextWait())).toEqual([1, 2, 4, 8, 16, 32, 64, 64]);
});

test('the waiting time doubles with each repeated loss under any leader, and starts again after a long leadership', () => {
  const world = new World([0, 1, 1]);
  world.nextWait();
  const waits = [5, 5, 5, 5, waitFactorMax * recoveryTicks + 1].map((ledTicks, loss) => {
    world.run(ledTicks);
    world.leaderId = 1 + (loss % 2);
    return world.nextWait();
  });
  expect(waits).toEqual([1, 2, 4, 8, 1]);
});

test('a successor that loses its elections waits longer each time', () => {
  const world = new World([0, 1]);
  const waits = Array.from({ length: 4 }, () => {
    world.leaderId = 1;
    return world.nextWait();
  });
  expect(waits).toEqual([1, 1, 2, 4]);
});

test.each([
  [5, [0]],
  [50, [1, 0]],
])('if the best location returns after %d ticks, leadership moves to the ranks %j', (downTicks, ranks) => {
  const world = new World([0, 1, 2]);
  world.states[0] = 'down';
  world.run(downTicks);
  world.states[0] = 'current';
  world.run(100);
  expect(world.attempts.map(({ to }) => to)).toEqual(ranks);
});

test('in any history, leadership moves only to better voters that were current for the waiting time, and ends in the best location', () => {
  const event = fc.record({
    id: fc.nat(3),
    change: fc.constantFrom(...states, 'current', 'elected'),
    ticks: fc.integer({ min: electionTicks + 1, max: 3 * recoveryTicks }),
  });
  const allRanks = fc.array(fc.nat(2), { minLength: 4, maxLength: 4 });
  fc.assert(
    fc.property(allRanks, fc.array(event, { minLength: 20, maxLength: 60 }), (ranks, events) => {
      const world = new World(ranks);
      for (const { id, change, ticks } of events) {
        if (change === 'elected') world.leaderId = id;
        else world.states[id] = change;
        world.run(ticks);
      }
      world.states.fill('current');
      world.run(2 * (waitFactorMax + 1) * recoveryTicks);
      expect(ranks[world.leaderId]).toBe(Math.min(...ranks));
      for (const [at, { tick, from, to }] of world.attempts.entries()) {
        expect(ranks[to]).toBeLessThan(ranks[from]!);
        expect(tick - (world.attempts[at - 1]?.tick ?? 0)).toBeGreaterThanOrEqual(recoveryTicks);
        const before = world.history.slice(tick - recoveryTicks + electionTicks, tick).map((all) => all[to]);
        expect(before.filter((state) => state !== 'current' && state !== 'refusing')).toEqual([]);
      }
    }),
    { numRuns: 50 },
  );
});
