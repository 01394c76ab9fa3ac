import { describe, expect, test } from '@jest/globals';
import type { Index, MemberId, Status } from '@env-cli/raft';

import { type ChangeResult, PendingChanges } from './pending-changes.ts';

const self = 1 as MemberId;
const index = 7 as Index;

/** The results of a change at `index` for a member with this status. */
function resultsOf(status: Pick<Status, 'role' | 'configurationConfirmed'>, voters: readonly number[]): ChangeResult[] {
  const results: ChangeResult[] = [];
  const pendingChanges = new PendingChanges();
  pendingChanges.addChange(1, (result) => results.push(result));
  pendingChanges.proposed(1, index);
  const configuration = {
    voters: voters as MemberId[],
    votersOutgoing: [],
    learners: [],
    learnersNext: [],
    learnersJoining: [],
  };
  pendingChanges.settle({ ...status, id: self, configuration, configurationIndex: index });
  return results;
}

describe('the result of a membership change in the log', () => {
  test.each([
    ['is done on any member when it is confirmed', 'follower', true, [1, 2], [{ kind: 'done' }]],
    ['is done on a leader that it removed', 'leader', true, [2, 3], [{ kind: 'done' }]],
    ['waits for its confirmation on the leader', 'leader', false, [1, 2], []],
    ['waits for its confirmation on a leader that it removed', 'leader', false, [2, 3], []],
    ['waits on a former leader, which learns the result from the next one', 'follower', false, [1, 2], []],
    [
      'is unknown on a removed former leader, which receives no further entries',
      'follower',
      false,
      [2, 3],
      [{ kind: 'unknown' }],
    ],
  ] as const)('a membership change %s', (_rule, role, configurationConfirmed, voters, results) => {
    expect(resultsOf({ role, configurationConfirmed }, voters)).toEqual(results);
  });
});
