import { expect, test } from '@jest/globals';

import { rolloutStateOf, secretsOf } from './workload.ts';

const two = { replicas: 2 };
const done = { replicas: 2, updatedReplicas: 2, availableReplicas: 2 };
const daemons = { desiredNumberScheduled: 2, updatedNumberScheduled: 2, numberAvailable: 2 };

test.each([
  ['all pods available', 'complete', two, done],
  ['an old status', 'incomplete', two, { ...done, observedGeneration: 1 }],
  ['an old pod left', 'incomplete', two, { ...done, replicas: 3 }],
  ['an unavailable pod', 'incomplete', two, { ...done, availableReplicas: 1 }],
  ['a missed deadline', 'failed', two, { conditions: [{ reason: 'ProgressDeadlineExceeded' }] }],
  [
    'an updated partition',
    'complete',
    { ...two, updateStrategy: { rollingUpdate: { partition: 1 } } },
    { ...done, updatedReplicas: 1 },
  ],
  ['new pods on all nodes', 'complete', {}, daemons],
  ['an old pod on a node', 'incomplete', {}, { ...daemons, updatedNumberScheduled: 1 }],
  ['no replicas', 'idle', { replicas: 0 }, {}],
  ['a pause', 'idle', { ...two, paused: true }, done],
  ['the strategy OnDelete', 'idle', { ...two, updateStrategy: { type: 'OnDelete' } }, done],
])('a rollout with %s is %s', (_why, expected, spec, status) => {
  expect(
    rolloutStateOf({
      metadata: { generation: 2 },
      spec: { ...spec, template: { spec: {} } },
      status: { observedGeneration: 2, ...status },
    }),
  ).toBe(expected);
});

test('Secrets are found in envFrom, env and volumes', () => {
  const pod = {
    initContainers: [{ envFrom: [{ secretRef: { name: 'd' } }, {}] }],
    containers: [{ env: [{ valueFrom: { secretKeyRef: { name: 'c' } } }, {}] }],
    volumes: [
      { secret: { secretName: 'b' } },
      { projected: { sources: [{ secret: { name: 'a' } }, { secret: { name: 'b' } }] } },
    ],
  };
  expect(secretsOf(pod)).toEqual(['a', 'b', 'c', 'd']);
});
