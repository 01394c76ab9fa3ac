// oxlint-disable no-restricted-globals -- The dates are fixed.
import { expect, test } from '@jest/globals';

import type { Facts } from './facts.ts';
import { tokens } from './access.ts';

function token(endDay: number, useDay: number | null) {
  const lastUseDay = useDay === null ? null : new Date(`2027-03-${useDay}`);
  return { id: 'a', namespace: 'default', service: 'api', expireTime: new Date(`2027-03-${endDay}`), lastUseDay };
}

test.each([
  [15, 15, ['token-ends']],
  [14, 15, ['token-ends']],
  [13, 15, []],
  [13, null, ['token-ends']],
  [null, null, []],
])('on day 15, a token that ends and was used on day %s, with a successor used on day %s, gives %j', (used, laterUsed, ids) => {
  const facts = { now: new Date('2027-03-15T23:00Z'), tokens: { items: [token(17, used), token(30, laterUsed)] } };
  expect([...tokens(facts as unknown as Facts)].map(({ id }) => id)).toEqual(ids);
});
