import { describe, expect, test } from '@jest/globals';

import { decide } from './decide.ts';
import { type ModelWorld, worldOf } from './testing/model-world.ts';

const hourMs = 3_600_000;
const setsOf = (world: ModelWorld): number[] => [...world.sets.keys()];

describe('an update', () => {
  test('restarts readers first and the leader last, and none while it is paused', () => {
    const world = worldOf({ readers: 1, paused: true });
    world.intent.revision = 'b';
    expect([world.settle().reason, world.restarted]).toEqual(['RollPaused', []]);
    world.intent.paused = false;
    expect([world.settle().reason, world.restarted]).toEqual(['Running', [4, 2, 3, 1]]);
  });

  test('that is paused does not hide a lost member', () => {
    const world = worldOf({ paused: true, replaceLostAfterMs: null });
    world.intent.revision = 'b';
    world.wiped.add(2);
    expect(world.settle()).toMatchObject({ state: 'stalled', reason: 'MemberLost' });
  });

  test('stops at the first member that fails, and gives the template to no other member that is down', () => {
    const world = worldOf();
    world.intent.revision = 'broken';
    expect(world.settle().state).toBe('working');
    world.nowMs += hourMs;
    expect(world.settle()).toMatchObject({ state: 'stalled', reason: 'RollStalled' });
    world.pods.get(3)!.started = false;
    world.settle();
    world.intent.revision = 'a';
    expect([world.settle().state, world.restarted]).toEqual(['ready', [2, 2]]);
  });

  test.each([
    [{ appliedIndex: 4_000 }, { kind: 'evict-pod', id: 2 }],
    [{ alarms: ['space-low'] }, { kind: 'evict-pod', id: 2 }],
    [{ appliedIndex: 3_999 }, null],
    [{ appliedIndex: null }, null],
    [{ alarms: ['state-rotten'] }, null],
  ])('with another member that has %j takes the step %j', (fields, step) => {
    const world = worldOf();
    for (const pod of world.pods.values()) pod.revision = 'old';
    world.prepare()();
    const seen = world.observe();
    Object.assign(seen.cluster!.members[2]!, fields);
    expect(decide(seen).step).toEqual(step);
  });
});

describe('a lost member', () => {
  test('is replaced once an hour', () => {
    const world = worldOf({ voters: 5 });
    world.wiped.add(2).add(3);
    expect([world.settle().reason, setsOf(world)]).toEqual(['MemberLost', [1, 3, 4, 5, 6]]);
    world.nowMs += hourMs;
    expect([world.settle().reason, setsOf(world)]).toEqual(['Running', [1, 4, 5, 6, 7]]);
  });

  test('stays with replaceLostAfter: never', () => {
    const world = worldOf({ replaceLostAfterMs: null });
    world.wiped.add(2);
    expect([world.settle().reason, setsOf(world)]).toEqual(['MemberLost', [1, 2, 3]]);
  });

  test('on a lost node is replaced late, and not if it returns before the new member starts', () => {
    const world = worldOf();
    world.stranded.add(2).add(4);
    expect(world.settle().reason).toBe('MemberNotReady');
    world.nowMs += hourMs;
    expect(world.settle().reason).toBe('Replacing');
    world.stranded.delete(2);
    expect([world.settle().reason, setsOf(world)]).toEqual(['Running', [1, 2, 3]]);
  });

  test('is not replaced without a majority', () => {
    const world = worldOf();
    world.wiped.add(1).add(2);
    world.nowMs += hourMs;
    expect(decide(world.observe())).toMatchObject({ state: 'stalled', reason: 'QuorumLost', step: null });
  });
});

test('shrinking removes a member that is down first, and keeps its claim for seven days', () => {
  const world = worldOf({ voters: 5 });
  world.stranded.add(2);
  world.intent.voters = 3;
  world.settle();
  world.nowMs += 167 * hourMs;
  world.settle();
  expect([setsOf(world), world.claims.size]).toEqual([[1, 3, 5], 5]);
  world.nowMs += hourMs;
  world.settle();
  expect([...world.claims.keys()]).toEqual([1, 3, 5]);
});

test('a member of another cluster stops all changes', () => {
  const world = worldOf();
  world.intent.voters = 1;
  expect(decide({ ...world.observe(), responses: [{ id: 2, clusterId: 'c2', level: 9, levelMax: 9 }] })).toMatchObject({
    reason: 'ClusterChanged',
    step: null,
  });
});

test('the bootstrap ends only when all members have responded', () => {
  const seen = worldOf().observe();
  const starting = { ...seen, plan: { ...seen.plan!, bootstrap: true, clusterId: '' } };
  expect(decide({ ...starting, responses: seen.responses.slice(1) }).step).toBeNull();
  expect(decide(starting).step).toMatchObject({ plan: { bootstrap: false, clusterId: 'c1' } });
});

test('a cancelled restore starts the old members again', () => {
  const world = worldOf();
  world.intent.restoreSource = 'monday';
  expect(world.settle().reason).toBe('RestoreWaits');
  world.sets.clear();
  world.tick();
  world.prepare()();
  world.intent.restoreSource = null;
  expect([world.settle().reason, setsOf(world)]).toEqual(['Running', [1, 2, 3]]);
});

test('a restore happens once, and the old claims stay forever', () => {
  const world = worldOf();
  world.intent.restoreSource = 'monday';
  for (let round = 0; round < 2; round++) {
    world.sets.clear();
    world.tick();
    world.nowMs += 1_000 * hourMs;
    expect([world.settle().reason, setsOf(world), world.claims.size]).toEqual(['Running', [4, 5, 6], 6]);
  }
});
