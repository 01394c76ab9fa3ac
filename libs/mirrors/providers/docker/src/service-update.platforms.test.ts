import { describe, expect, test } from '@jest/globals';

import { formatMark, parseMark, phaseOf, type ObservedService, type UpdateMark, type UpdatePhase } from './service-update.ts';
import type { Service } from './services.ts';

const atMs = 1_000_000;
const timeoutMs = 10_000;
const started: UpdateMark = { state: 'started', target: 'aa', atMs };
const failed: UpdateMark = { ...started, state: 'failed' };
const other: UpdateMark = { ...started, target: 'bb' };

type State = NonNullable<NonNullable<Service['UpdateStatus']>['State']>;

/** What the engine reports about a service. One of one tasks runs, unless a case says something else. */
interface Reported {
  readonly state?: State;
  readonly tasks?: readonly [running: number, desired: number];
  /** Time since the mark. Defaults to 1. */
  readonly seconds?: number;
}

describe('the phase of a service follows from its objects, the mark of the mirror and the state that the engine reports', () => {
  const cases: readonly (readonly [string, UpdatePhase, Partial<ObservedService>, Reported])[] = [
    ['it never got objects from a mirror', 'current', { mark: null }, {}],
    ['another program updates it', 'current', { mark: null }, { state: 'updating' }],
    ['the engine has not replaced a task yet', 'updating', {}, {}],
    ['it has no tasks', 'updated', {}, { tasks: [0, 0] }],
    ['the engine replaces tasks', 'updating', {}, { state: 'updating' }],
    ['all tasks run', 'updated', {}, { state: 'completed' }],
    ['a task ended after the update', 'updating', {}, { state: 'completed', tasks: [0, 1] }],
    ['tasks do not run in time', 'broken', {}, { state: 'updating', seconds: 11 }],
    ['the engine paused the update', 'broken', {}, { state: 'paused' }],
    ['another program changed it after the update', 'updated', { isReplaced: false }, { state: 'paused' }],
    ['a new value exists', 'outdated', { isOutdated: true, mark: null }, {}],
    ['the leader failed before it replaced the objects', 'outdated', { isOutdated: true, isReplaced: false }, {}],
    ['the engine restores objects', 'restoring', { isOutdated: true }, { state: 'rollback_started' }],
    ['the engine does not restore them in time', 'restored', { isOutdated: true }, { state: 'rollback_started', seconds: 21 }],
    ['the engine restored objects', 'restored', { isOutdated: true }, { state: 'rollback_completed' }],
    ['it failed with the newest objects', 'refused', { isOutdated: true, mark: failed }, {}],
    ['it failed with older objects', 'outdated', { isOutdated: true, isReplaced: false, mark: { ...failed, target: 'bb' } }, {}],
    ['it still gets older objects', 'updating', { isOutdated: true, mark: other }, { state: 'updating' }],
    ['it does not become healthy with older objects', 'superseded', { isOutdated: true, mark: other }, { state: 'paused' }],
  ];
  test.each(cases)('if %s, the phase is %s', (_why, phase, over, { state, tasks: [running, desired] = [1, 1], seconds = 1 }) => {
    const service = {
      ...(state === undefined ? {} : { UpdateStatus: { State: state } }),
      ServiceStatus: { RunningTasks: running, DesiredTasks: desired },
    };
    const observed = { service, isOutdated: false, isReplaced: true, target: 'aa', mark: started, ...over };
    expect(phaseOf(observed, atMs + seconds * 1_000, timeoutMs)).toBe(phase);
  });
});

test('a mark can be read again, and an edited one counts as missing', () => {
  expect(parseMark(formatMark(failed))).toEqual(failed);
  expect(parseMark('started')).toBeNull();
});
