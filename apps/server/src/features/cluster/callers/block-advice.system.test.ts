import { expect, test } from '@jest/globals';

import { unlimitedRights } from '../../../calls/rights/caller-rights.ts';
import { isBlockable } from './block-advice.ts';

test('a block is never proposed for an address, a member, a worker or the requester', () => {
  const names = ['address 10.0.0.1', 'address 1:2:3:4::/64', 'member:2', 'due worker', 'unauthenticated', 'corp:me', 'corp:bob'];
  expect(names.filter((name) => isBlockable(name, unlimitedRights.of('corp:me')))).toEqual(['corp:bob']);
});
