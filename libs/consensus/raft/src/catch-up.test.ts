import { expect, test } from '@jest/globals';

import { CatchUp } from './catch-up.ts';
import { index } from './testing/test-member.ts';

const limits = { electionTicks: 5, promotionTicks: 3 };

/** A learner that replies in each tick by default. */
class Learner {
  readonly #catchUp: CatchUp;
  matchIndex = 0;
  #acknowledgedRound = 0;

  constructor(lastIndex: number) {
    this.#catchUp = new CatchUp(index(lastIndex), limits);
  }

  tick(lastIndex: number, replies = true): boolean {
    if (replies) this.#acknowledgedRound++;
    return this.#catchUp.tick(
      { matchIndex: index(this.matchIndex), acknowledgedRound: this.#acknowledgedRound },
      index(lastIndex),
    );
  }
}

test('a learner can become a voter after it has kept up and replied for the required number of ticks', () => {
  const learner = new Learner(100);
  expect([learner.tick(100), learner.tick(100)]).toEqual([false, false]);
  learner.matchIndex = 100;
  expect([learner.tick(100), learner.tick(100), learner.tick(100)]).toEqual([false, false, true]);
});

test('a learner keeps up with a growing log if each round takes less than an election timeout (thesis §4.2.1)', () => {
  const learner = new Learner(100);
  const isReady = [];
  for (let last = 100; last < 108; last++) {
    learner.matchIndex = last - 3;
    isReady.push(learner.tick(last));
  }
  // The learner reaches 100, the end of the first round, in the fourth tick.
  expect(isReady).toEqual([false, false, false, false, false, true, true, true]);
});

test('a round that takes longer than an election timeout restarts the required time', () => {
  const learner = new Learner(0);
  expect([learner.tick(100), learner.tick(100)]).toEqual([false, false]);
  // The learner does not reach 100, the end of the round.
  expect(Array.from({ length: 10 }, () => learner.tick(100)).slice(4)).toEqual([false, false, false, false, false, false]);
  learner.matchIndex = 100;
  // That round was too long. The next one is short enough.
  expect([learner.tick(100), learner.tick(100), learner.tick(100), learner.tick(100)]).toEqual([false, false, false, true]);
});

test('accepted entries count as replies of a learner', () => {
  const catchUp = new CatchUp(index(1), limits);
  const isReady = [];
  for (let at = 1; at < 10; at++) isReady.push(catchUp.tick({ matchIndex: index(at), acknowledgedRound: 0 }, index(at + 1)));
  expect(isReady.slice(4)).toEqual([true, true, true, true, true]);
});

test('an election timeout without a reply restarts the required time, even if the log of the learner is complete', () => {
  const learner = new Learner(0);
  expect([learner.tick(0), learner.tick(0), learner.tick(0)]).toEqual([false, false, true]);
  expect(Array.from({ length: 6 }, () => learner.tick(0, false))).toEqual([true, true, true, true, false, false]);
  expect([learner.tick(0), learner.tick(0), learner.tick(0)]).toEqual([false, false, true]);
});
