import { expect, test } from '@jest/globals';

import { locatedVoters } from '../../testing/located-voters.ts';
import { restartMsMax, SiteWatch } from './site-watch.ts';

test.each(['a b c', 'a/1 a/2 a/3', '/1 /2 /3', 'a a b b c', 'a b c d -e'])(
  'the voters %s survive the loss of any site',
  (words) => {
    expect(new SiteWatch().risk(locatedVoters(words), 0)).toBeNull();
  },
);

test.each([
  ['a', 'fewer than three voters'],
  ['/ / /', 'do not give each of its voters a site'],
  ['a a a', 'do not give each of its voters a site'],
  ['a b /', 'do not give each of its voters a site'],
  ['a/1 a/2 b/3', 'loses the site a'],
  ['a/1 a/1 a/2', 'loses the site a/1'],
])('the voters %s have a risk that no restart explains', (words, problem) => {
  expect(new SiteWatch().risk(locatedVoters(words), 0)).toEqual({ problem: expect.stringContaining(problem), isLasting: true });
});

test('the absence of a voter is lasting after the time of a restart, which begins again for the next one', () => {
  const watch = new SiteWatch();
  const isLasting = (words: string, atMs: number) => watch.risk(locatedVoters(words), atMs)?.isLasting;
  expect([0, restartMsMax - 1, restartMsMax].map((atMs) => isLasting('a b -c', atMs))).toEqual([false, false, true]);
  expect(isLasting('a b c', restartMsMax + 1)).toBeUndefined();
  expect(isLasting('a -b c', restartMsMax + 2)).toBe(false);
});
