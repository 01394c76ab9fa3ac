import { describe, expect, test } from '@jest/globals';

import { describeWorkloads, nextRolloutStep, type Workload } from './rollout.ts';

const old = { revision: 1, hash: 'a' };
const wanted = { revision: 2, hash: 'b' };

function workload(
  name: string,
  content: Workload['content'],
  state: Workload['state'] = 'healthy',
  isRestarting = true,
): Workload {
  return { name, content, state, isRestarting: isRestarting && state !== 'healthy', progress: '1 of 3 pods are ready' };
}

describe('a rollout restarts one workload at a time and stops at the first failure', () => {
  const cases = [
    ['no workload reads the environment', [], null, 'complete', undefined],
    ['all run the content', [workload('a', wanted), workload('b', wanted)], null, 'complete', undefined],
    ['all are outdated', [workload('b', old), workload('a', old)], null, 'restart', 'a'],
    ['one is complete', [workload('a', wanted), workload('b', old)], null, 'restart', 'b'],
    ['one restarts', [workload('a', wanted, 'progressing'), workload('b', old)], null, 'wait', 'a'],
    ['one failed', [workload('a', wanted, 'failed'), workload('b', old)], null, 'failed', 'a'],
    [
      'another program broke one that is current',
      [workload('a', wanted, 'failed', false), workload('b', old)],
      null,
      'restart',
      'b',
    ],
    ['another program changes one that is current', [workload('a', wanted, 'progressing', false)], null, 'complete', undefined],
    ['one was unhealthy before', [workload('a', old, 'failed'), workload('b', old)], null, 'restart', 'b'],
    ['only an unhealthy one is outdated', [workload('a', old, 'failed'), workload('b', wanted)], null, 'restart', 'a'],
    ['another environment restarts one', [workload('a', old)], workload('z', old, 'progressing'), 'wait', 'z'],
    ['the same content has a newer revision', [workload('a', { ...wanted, revision: 1 })], null, 'complete', undefined],
  ] as const;
  test.each(cases)('if %s, the next step is correct', (_title, workloads, busy, kind, name) => {
    const step = nextRolloutStep(wanted, workloads, busy);
    expect([step.kind, 'workload' in step ? step.workload.name : undefined]).toEqual([kind, name]);
  });

  test('a workload that is new to the mirror is recorded and not restarted', () => {
    const added = workload('b', null);
    expect(nextRolloutStep(wanted, [workload('a', old), added], null)).toEqual({ kind: 'record', workloads: [added] });
  });
});

test('the status names the revision of each workload', () => {
  const workloads = [workload('deployment/web', wanted, 'progressing'), workload('daemonset/log', old)];
  expect(describeWorkloads(workloads)).toBe(
    'daemonset/log runs revision 1, deployment/web starts with revision 2 (1 of 3 pods are ready)',
  );
});
