import { expect, test } from '@jest/globals';

import { peer } from '../../testing/peer.ts';
import { replacedMembers } from './replaced-members.ts';

const removed = { voter: false, takesPart: false };

test.each([
  ['none without replacements', [peer(1), peer(2)], []],
  ['none while the new member is not in the configuration', [peer(1), peer(2, { ...removed, replaces: 1 })], []],
  ['none while the new member is a learner', [peer(1), peer(2, { voter: false, replaces: 1 })], []],
  ['remove the old voter if the new member is a voter', [peer(1), peer(2, { replaces: 1 })], [{ memberId: 1, step: 'remove' }]],
  [
    'remove the old learner if the new member is a voter',
    [peer(1, { voter: false }), peer(2, { replaces: 1 })],
    [{ memberId: 1, step: 'remove' }],
  ],
  [
    'delete an old member that is not in the configuration',
    [peer(1, removed), peer(2, { replaces: 1 })],
    [{ memberId: 1, step: 'forget' }],
  ],
  [
    'one step for each of several members',
    [peer(1), peer(2, removed), peer(3, { replaces: 1 }), peer(4, { replaces: 2 })],
    [
      { memberId: 1, step: 'remove' },
      { memberId: 2, step: 'forget' },
    ],
  ],
])('the next steps for replaced members are: %s', (_what, members, replaced) => {
  expect(replacedMembers({ members, configurationConfirmed: true })).toEqual(replaced);
});

test('a replaced member is not deleted while its vote may be needed', () => {
  const members = [peer(1, removed), peer(2, { replaces: 1 })];
  expect(replacedMembers({ members, configurationConfirmed: false })).toEqual([]);
});
