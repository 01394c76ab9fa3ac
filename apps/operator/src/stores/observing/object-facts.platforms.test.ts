import { expect, test } from '@jest/globals';

import { annotations } from '../names.ts';
import type { Claim } from '../resources.ts';
import { claimFacts } from './object-facts.ts';

test.each([
  ['2027-03-01', Date.UTC(2027, 2, 1)],
  ['2027-03-01T09:30:00.000Z', Date.UTC(2027, 2, 1, 9, 30)],
  ['2027-03-01 9:30 PM EST', Date.UTC(2027, 2, 2, 2, 30)],
  ...['forever', '', '30', 'ticket 12', '2027-02-30', '1 March 2020', '2020/03/01'].map((text) => [text, Infinity] as const),
])('a volume with the annotation keep-until %j is kept until %d', (text, keepUntilMs) => {
  const claim = { metadata: { annotations: { [annotations.keepUntil]: text } } } as unknown as Claim;
  expect(claimFacts(1, claim)).toMatchObject({ keepUntilMs });
});
