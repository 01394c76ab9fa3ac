import { expect, test } from '@jest/globals';

import { TestMember } from '../testing/test-member.ts';

test.each([
  [4, [1_000, 0], 'policiesMax'],
  [5, [800, 20], 'policiesOfAuthorMax'],
])('at feature level %i, two authors can store %j schemas, and still replace them', (featureLevel, counts, limit) => {
  const member = TestMember.bootstrapped();
  member.apply({ kind: 'raise-level', featureLevel });
  const put = (principal: string, at: number, closed = false): ReturnType<TestMember['apply']> => {
    const policy = { kind: 'schema', name: `${principal}-${at}`, scope: 'a/', partial: [], closed, variables: [] } as const;
    return member.apply({ kind: 'set-policy', name: policy.name, policy, scopeBefore: null }, { principal });
  };
  const stored = ['blog', 'shop'].map((author) => {
    let count = 0;
    while (put(author, count).kind === 'applied') count++;
    return count;
  });
  expect(stored).toEqual(counts);
  expect([put('shop', 99), put('blog', 0, true)]).toMatchObject([{ refusal: { limit } }, { kind: 'applied' }]);
});
