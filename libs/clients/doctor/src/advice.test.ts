import { expect, test } from '@jest/globals';

import { quota } from './cluster.ts';
import type { Facts, MemberReport } from './facts.ts';
import { disks } from './machines.ts';
import { members, quorum } from './members.ts';

const base = { leaderId: 0, term: 1, appliedIndex: 1, storeBytes: 0, stateBytes: 9, quotaBytes: 10, survival: [] };
const health = { disk: { freeBytes: 1, totalBytes: 2 }, details: { unitState: '' } };
const states = {
  up: { status: { ...base, role: 'follower', health }, error: null, connected: true },
  busy: { status: null, error: 'Deadline exceeded after 2s', connected: true },
  closed: { status: null, error: 'cannot connect to a:1', connected: true },
  down: { status: null, error: 'cannot connect to a:1', connected: false },
};

/** Each word is a state, or `STATE:ROLE`. */
function factsOf(words: string, hasQuorum = false): Facts {
  const reports = words.split(' ').map((word, memberId) => {
    const [state, role = 'follower'] = word.split(':') as [keyof typeof states, string?];
    const { status, error, connected } = states[state];
    return { member: { memberId, role, connected }, status: status && { ...status, memberId, role }, error };
  }) as unknown as MemberReport[];
  const readsAll = hasQuorum ? { value: true } : { gap: { cause: 'unavailable', reason: '', message: '' } };
  return { members: { value: { reports } }, identity: { value: {} }, readsAll } as unknown as Facts;
}

test.each([
  ['up down down', 'no-leader', true],
  ['up up down down', 'no-leader', true],
  ['up down down up:learner up:learner', 'no-leader', true],
  ['up up down', 'no-leader', false],
  ['up closed down', 'no-leader', false],
  ['up busy down', 'no-leader', false],
  ['up busy:leader down', 'no-response', false],
])('without a strong read, the members "%s" give %s, with a recovery: %s, and no replacement', (words, id, isLost) => {
  const facts = factsOf(words);
  expect([...quorum(facts)].map((finding) => [finding.id, finding.next.includes('cluster restore')])).toEqual([[id, isLost]]);
  expect(JSON.stringify([...members(facts), ...disks(facts)])).not.toContain('replace');
});

test.each([
  ['down', true],
  ['down:learner', false],
  ['closed', false],
  ['busy', false],
])('with a leader, doctor proposes to replace a member that is %s: %s', (word, isProposed) => {
  expect(JSON.stringify([...members(factsOf(`up:leader up ${word}`, true))]).includes('replace')).toBe(isProposed);
});

test('doctor proposes no command with a folder to a standalone member', () => {
  const facts = factsOf('up:leader', true);
  const commands = (): string[] => Array.from(disks(facts), ({ next }) => next);
  expect(commands()).toEqual([expect.stringContaining('cluster replace FOLDER')]);
  Object.assign(facts.members.value!.reports[0]!.status!, { health: { ...health, details: { standalone: true } } });
  expect(commands()).toEqual(['env-cli cluster status']);
});

test('doctor proposes no higher quota while a disk is full', () => {
  expect([...quota(factsOf('up:leader', true))]).toMatchObject([{ id: 'quota-low', next: 'env-cli cluster status' }]);
});

test.each([
  [{ silence: 'late', error: 'other words' }, 'sent no status in time'],
  [{ silence: 'no-api', error: 'other words' }, 'has no API'],
  [{ silence: 'other', error: 'cannot connect to a:1' }, 'sent no status: cannot'],
])('the finding about a connected member follows from its report %j', (fields, words) => {
  const facts = factsOf('up:leader up busy', true);
  Object.assign(facts.members.value!.reports[2]!, fields);
  expect(JSON.stringify([...members(facts)])).toContain(words);
});
