import { expect, test } from '@jest/globals';

import { decide } from './decide.ts';
import type { Intent, JobState } from './observation.ts';
import { type ModelWorld, worldOf } from './testing/model-world.ts';

function updatedWorld(intent: Partial<Intent> = {}): ModelWorld {
  const world = worldOf({ revision: 'level-7' });
  Object.assign(world.intent, { revision: 'b', ...intent });
  return world;
}

const templatesOf = ({ sets }: ModelWorld): string[] => [...sets.values()].map(({ revision }) => revision);

test('an update from below the floor changes no template and no pod without consent', () => {
  const world = updatedWorld();
  expect(world.settle()).toMatchObject({ state: 'stalled', message: expect.stringContaining('set upgrade.allowOutage') });
  expect([templatesOf(world), world.restarted, world.outageBackup]).toEqual([['level-7', 'level-7', 'level-7'], [], 'missing']);
});

test.each<[JobState, boolean, string, object | null]>([
  ['missing', false, 'BackingUp', { kind: 'start-backup' }],
  ['running', false, 'BackingUp', null],
  ['failed', false, 'OutageBackupFailed', null],
  ['complete', false, 'Rolling', { kind: 'store-plan', plan: { restartsAll: true } }],
  ['missing', true, 'RollPaused', null],
  ['complete', true, 'RollPaused', null],
])('an allowed outage with a %s backup and paused=%s reports %s', (outageBackup, paused, reason, step) => {
  const seen = updatedWorld({ allowsOutage: true, paused }).observe();
  expect(decide({ ...seen, outageBackup })).toMatchObject({ reason, step });
});

test('an allowed outage deletes all pods without a wait, and the next update rolls again', () => {
  const world = updatedWorld({ allowsOutage: true });
  while (world.restarted.length === 0) {
    world.tick();
    world.prepare()();
  }
  for (let turn = 0; turn < 2; turn++) world.prepare()();
  expect([world.pods.size, world.settle().state]).toEqual([0, 'ready']);
  world.intent.revision = 'c';
  world.outageBackup = 'missing';
  expect([world.settle().state, world.restarted.length, world.outageBackup]).toEqual(['ready', 6, 'missing']);
});

test('pods that are ending after an outage begin no second one', () => {
  const world = updatedWorld({ allowsOutage: true });
  for (const set of world.sets.values()) set.revision = 'b';
  const seen = world.observe();
  const pods = seen.pods.map((pod) => ({ ...pod, ready: false, terminating: true }));
  expect(decide({ ...seen, pods, outageBackup: 'complete' }).step).toBeNull();
});

test('an update that an operator began from below the floor stops, and can be reverted without an outage', () => {
  const world = updatedWorld({ revision: 'broken' });
  for (const set of world.sets.values()) set.revision = 'broken';
  world.pods.delete(2);
  expect(world.settle().reason).toBe('OutageNeeded');
  world.intent.revision = 'level-7';
  expect([world.settle().state, world.restarted]).toEqual(['ready', [2]]);
});

test.each([
  ['lags behind', 3],
  ['has no state', 0],
])('a member that %s does not put its cluster below the floor', (_why, level) => {
  const world = worldOf();
  world.intent.revision = 'b';
  const seen = world.observe();
  const responses = seen.responses.map((response) => (response.id === 2 ? { ...response, level } : response));
  expect(decide({ ...seen, responses }).step?.kind).toBe('apply-set');
});
