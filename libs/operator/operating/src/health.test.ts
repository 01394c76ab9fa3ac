import { expect, test } from '@jest/globals';

import { decide } from './decide.ts';
import type { Observation, PodFacts } from './observation.ts';
import { type ModelWorld, worldOf } from './testing/model-world.ts';

/** The observation in which these members are down and no leader responds. */
function leaderless(world: ModelWorld, ids: readonly number[], fields: Partial<PodFacts>): Observation {
  const seen = world.observe();
  const down = { running: false, ready: false, ...fields };
  return { ...seen, cluster: null, pods: seen.pods.map((pod) => (ids.includes(pod.id) ? { ...pod, ...down } : pod)) };
}

/** A world whose update is recorded and has restarted no member. */
function beforeFirstRestart(voters: number): ModelWorld {
  const world = worldOf({ voters, paused: true });
  world.intent.revision = 'b';
  world.settle();
  world.intent.paused = false;
  return world;
}

test.each([
  [1, [1], 'no-space', 'The volume of member 1 is full. Raise storage.size.'],
  [3, [1, 3], 'disk-full', 'The volumes of members 1, 3 are full. Raise storage.size.'],
  [3, [1, 2, 3], 'no-space', 'The volumes of members 1, 2, 3 are full. Raise storage.size.'],
])('a Store of %d voters whose members %j fail with %s reports full volumes and no restore', (voters, ids, failure, message) => {
  expect(decide(leaderless(worldOf({ voters }), ids, { failure }))).toEqual({
    state: 'stalled',
    reason: 'DiskFull',
    message,
    step: null,
  });
});

test('a full volume is also reported while the Store adopts its members', () => {
  const seen = leaderless(worldOf({ voters: 1 }), [1], { failure: 'no-space' });
  expect(decide({ ...seen, plan: { ...seen.plan!, clusterId: '' } }).reason).toBe('DiskFull');
});

test.each([1, 3, 5])('an update of %d voters reports only Rolling until its last member is ready', (voters) => {
  const world = beforeFirstRestart(voters);
  const reasons = new Set<string>();
  for (let turn = 0; turn < 30; turn++) {
    reasons.add(decide(world.observe()).reason);
    world.prepare()();
    reasons.add(decide(world.observe()).reason);
    world.tick();
  }
  expect([[...reasons], world.restarted.length]).toEqual([['Rolling', 'Running'], voters]);
  world.stranded.add(1);
  expect(decide(world.observe()).reason).toBe(voters === 1 ? 'QuorumLost' : 'MemberNotReady');
});

test.each([1, 3])('the evicted leader of %d voters is not reported as a lost leader', (voters) => {
  expect(decide(leaderless(beforeFirstRestart(voters), [1], { terminating: true, stranded: true })).reason).toBe('Rolling');
});

test.each<[string, number, number[], Partial<PodFacts>]>([
  ['a second voter that is down', 3, [1, 2], { terminating: true }],
  ['a lost volume', 1, [1], { revision: 'b', failure: 'directory-wiped' }],
])('an update does not hide %s', (_what, voters, ids, fields) => {
  expect(decide(leaderless(beforeFirstRestart(voters), ids, fields)).reason).toBe('QuorumLost');
});

test.each([
  ['an updated', 59, 'Rolling', 'b'],
  ['an updated', 60, 'LeaderUnreached', 'b'],
  ['an outdated', 0, 'LeaderUnreached', 'a'],
])('%s voter that has been ready for %d s and does not respond is reported as %s', (_what, seconds, reason, revision) => {
  const world = beforeFirstRestart(1);
  const seen = leaderless(world, [1], { running: true, ready: true, revision, sinceMs: world.nowMs - seconds * 1000 });
  expect(decide({ ...seen, responses: [] })).toMatchObject({ reason, step: null });
});

test('the only voter stalls the update if it does not start again', () => {
  const world = worldOf({ voters: 1 });
  world.intent.revision = 'broken';
  world.settle();
  world.nowMs += 600_000;
  expect(world.settle()).toMatchObject({ state: 'stalled', reason: 'RollStalled' });
});
