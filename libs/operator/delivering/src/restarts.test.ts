import { expect, test } from '@jest/globals';

import { formatRecord, parseRecord } from './restart-record.ts';
import { planRestarts, restartFinding, type RestartScene, type Workload } from './restarts.ts';
import type { RolloutState } from './workload.ts';

const nowMs = 10 ** 9;
type Shape = Omit<Workload, 'id'>;

function having(hash: string, state: RolloutState = 'complete', ageSeconds = 9999, tests: string[] = []): Shape {
  const record = { hashes: new Map([['s', hash]]), restartedMs: nowMs - ageSeconds * 1000, tests };
  return { secrets: ['s'], state, record, delayMs: 10_000, intervalMs: 300_000 };
}

const old = having('old');
const first = (state: RolloutState, ageSeconds = 1): Shape => having('new', state, ageSeconds, ['s']);

function sceneOf(shapes: readonly Shape[], paused = false): RestartScene {
  return {
    workloads: shapes.map((shape, at) => ({ ...shape, id: String(at) })),
    secrets: new Map([['s', { hash: 'new', paused }]]),
    nowMs,
  };
}

function stepsOf(scene: RestartScene): string {
  const steps = planRestarts(scene, new Map(scene.workloads.map(({ id }) => [id, nowMs - 10_000])));
  return steps.map(({ id, stamp }) => (stamp === null ? `record ${id}` : id)).join();
}

test.each<[string, Shape[], string, string]>([
  ['a workload is only recorded at first sight', [{ ...old, record: parseRecord() }], 'record 0', 'UpToDate'],
  ['recorded content restarts nothing', [having('new')], '', 'UpToDate'],
  ['a Secret that is no longer used leaves the record', [{ ...old, secrets: [] }], 'record 0', 'UpToDate'],
  ['one workload gets new content first', [old, old], '0', 'Restarting'],
  ['a restart waits for further changes', [{ ...old, delayMs: 10_001 }], '', 'Restarting'],
  ['a workload restarts once in its interval', [having('old', 'complete', 299)], '', 'Restarting'],
  ['workloads wait while the first one starts', [first('incomplete'), old], '', 'Restarting'],
  ['five workloads follow the first at a time', [first('complete'), old, old, old, old, old, old], '1,2,3,4,5', 'Restarting'],
  ['a failure of the first workload halts the others', [first('failed'), old], '', 'RolloutHalted'],
  ['the first workload has 10 minutes', [first('incomplete', 600), old], '', 'RolloutHalted'],
  ['scaling the first workload to zero proves nothing', [first('idle'), old], '', 'RolloutHalted'],
  ['new content ends a halt', [having('bad', 'failed', 700, ['s']), old], '1', 'Restarting'],
  ['a revert restarts only the failed workload', [having('bad', 'failed', 700, ['s']), having('new')], '0', 'Restarting'],
  [
    'an unhealthy or idle workload is not the first',
    [having('old', 'incomplete'), having('old', 'idle'), old],
    '2',
    'Restarting',
  ],
  ['unhealthy workloads restart if none is healthy', [having('old', 'failed'), having('old', 'failed')], '0,1', 'Restarting'],
])('%s', (_why, shapes, steps, reason) => {
  expect([stepsOf(sceneOf(shapes)), restartFinding('s', sceneOf(shapes)).reason]).toEqual([steps, reason]);
});

test('a halt continues if the failed workload restarts for another Secret', () => {
  const failed = first('failed', 700);
  const record = { ...failed.record, hashes: new Map([...failed.record.hashes, ['other', 'old']]) };
  const scene = sceneOf([{ ...failed, secrets: ['s', 'other'], record }, old]);
  expect(stepsOf({ ...scene, secrets: new Map([...scene.secrets, ['other', { hash: 'new', paused: false }]]) })).toBe('0');
});

test('a paused Store and a missing Secret change no workload', () => {
  expect([stepsOf(sceneOf([old], true)), stepsOf({ ...sceneOf([old]), secrets: new Map() })]).toEqual(['', '']);
});

test('a record survives its annotation', () => {
  expect(parseRecord(formatRecord(first('complete').record))).toEqual(first('complete').record);
});

test.each(['', 'null', '{"hashes":{"s":1},"restartedMs":"x","tests":7}'])('the damaged record "%s" is empty', (text) => {
  expect(parseRecord(text)).toEqual({ hashes: new Map(), restartedMs: 0, tests: [] });
});
