import { describe, expect, test } from '@jest/globals';

import { Progress } from './progress.ts';
import { B, index } from './testing/test-member.ts';

function progressOf(state: Progress['state'], match: number, next: number): Progress {
  const progress = new Progress(B, index(next), { inflightMessagesMax: 8, inflightBytesMax: 1000 });
  progress.matchIndex = index(match);
  progress.state = state;
  return progress;
}

describe('the match index never decreases, and the next index is higher (bug 18)', () => {
  const cases = [
    // case, match index, next index, accepted index, new, match index afterwards, next index afterwards
    ['an old acknowledgement has no effect', 5, 9, 4, false, 5, 9],
    ['a repeated acknowledgement has no effect', 5, 9, 5, false, 5, 9],
    ['an acknowledgement of a pipelined entry increases the match index', 5, 9, 7, true, 7, 9],
    ['an acknowledgement after the next index increases both indexes', 5, 9, 12, true, 12, 13],
  ] as const;
  test.each(cases)('%s', (_why, match, next, accepted, news, matchAfter, nextAfter) => {
    const progress = progressOf('replicate', match, next);
    expect(progress.accepted(index(accepted))).toBe(news);
    expect([progress.matchIndex, progress.nextIndex]).toEqual([matchAfter, nextAfter]);
  });
});

describe('a rejected append decreases the next index, unless the rejection is late (bug 18)', () => {
  const cases = [
    // case, state, match index, next index, refused index, hint, new, state afterwards, next index afterwards
    ['replicate: a late refusal of an accepted entry', 'replicate', 5, 10, 5, 5, false, 'replicate', 10],
    ['replicate: the refusal of a pipelined entry', 'replicate', 5, 10, 9, 9, true, 'probe', 6],
    ['probe: a late refusal', 'probe', 0, 10, 5, 5, false, 'probe', 10],
    ['probe: one index back', 'probe', 0, 10, 9, 9, true, 'probe', 9],
    ['probe: back to the hint', 'probe', 0, 10, 9, 2, true, 'probe', 3],
    ['probe: not below the match index', 'probe', 5, 10, 9, 2, true, 'probe', 6],
    ['snapshot: any refusal', 'snapshot', 0, 10, 9, 2, false, 'snapshot', 10],
  ] as const;
  test.each(cases)(
    'a rejected append changes the next index: %s',
    (_why, state, match, next, refused, hint, news, stateAfter, nextAfter) => {
      const progress = progressOf(state, match, next);
      expect(progress.rejected(index(refused), index(hint))).toBe(news);
      expect([progress.state, progress.nextIndex]).toEqual([stateAfter, nextAfter]);
    },
  );
});

test('a change of the replication state clears the window', () => {
  const progress = progressOf('replicate', 5, 6);
  progress.inflights.add(index(6), 10);
  progress.becomeProbe();
  expect([progress.state, progress.nextIndex, progress.inflights.messages]).toEqual(['probe', 6, 0]);
  progress.becomeReplicate();
  progress.inflights.add(index(6), 10);
  progress.becomeSnapshot();
  expect([progress.state, progress.inflights.messages]).toEqual(['snapshot', 0]);
});
