import { expect, test } from '@jest/globals';

import { podFacts } from './pod-facts.ts';

const at = (hour: number): string => `2026-01-01T0${hour}:00:00Z`;
const terminated = { exitCode: 4, message: '{"level":"info"}\nenv-cli-server: [other-disk] member 1 has another disk\n' };

test.each([
  ['counts while the container waits', { waiting: {} }, 'other-disk'],
  ['counts until the next process is ready', { running: { startedAt: at(3) } }, 'other-disk'],
  ['does not count if the next process has been ready', { running: { startedAt: at(1) } }, null],
])('the last failure of an unready pod %s', (_rule, state, failure) => {
  const metadata = { namespace: 'env-cli', name: 'main-1-0', uid: 'u', resourceVersion: '1', creationTimestamp: at(0) };
  const status = {
    conditions: [{ type: 'Ready', status: 'False', lastTransitionTime: at(2) }],
    containerStatuses: [{ name: 'env-cli', state, lastState: { terminated } }],
  };
  expect(podFacts(1, { metadata, spec: {}, status }, null).failure).toBe(failure);
});

test.each([
  ['can respond during its grace period', 4, 'True', true],
  ['cannot respond after its grace period', 6, 'True', false],
  ['cannot respond on a lost node', 4, 'Unknown', false],
])('a terminating pod %s', (_rule, hour, nodeStatus, running) => {
  const metadata = { namespace: 'env-cli', name: 'main-1-0', uid: 'u', resourceVersion: '1', creationTimestamp: at(0) };
  const status = { containerStatuses: [{ name: 'env-cli', state: { running: { startedAt: at(1) } } }] };
  const node = { metadata, status: { conditions: [{ type: 'Ready', status: nodeStatus }] } };
  const pod = { metadata: { ...metadata, deletionTimestamp: at(5) }, spec: {}, status };
  expect(podFacts(1, pod, node, Date.parse(at(hour)))).toMatchObject({ running, ready: false, terminating: true });
});

test.each(['{"level":"fatal","code":"disk-full","msg":"other words"}', '07:31:05.120 fatal other words code=disk-full'])(
  'the field in the last line of the log shows a full disk: %s',
  (message) => {
    const metadata = { namespace: 'env-cli', name: 'main-1-0', uid: 'u', resourceVersion: '1', creationTimestamp: at(0) };
    const status = { containerStatuses: [{ name: 'env-cli', state: { terminated: { exitCode: 1, message } } }] };
    expect(podFacts(1, { metadata, spec: {}, status }, null).failure).toBe('disk-full');
  },
);

test.each([
  ['its deletion, if its node is ready', { deletionTimestamp: at(5) }, 'True', 5],
  ['the loss of its node', {}, 'Unknown', 3],
  ['the loss of its node, also after its deletion', { deletionTimestamp: at(5) }, 'Unknown', 3],
])('a pod that was unready before counts as stranded only since %s', (_rule, deletion, nodeStatus, hour) => {
  const metadata = { namespace: 'env-cli', name: 'main-1-0', uid: 'u', resourceVersion: '1', creationTimestamp: at(0) };
  const status = { conditions: [{ type: 'Ready', status: 'False', lastTransitionTime: at(1) }] };
  const node = { metadata, status: { conditions: [{ type: 'Ready', status: nodeStatus, lastTransitionTime: at(3) }] } };
  expect(podFacts(1, { metadata: { ...metadata, ...deletion }, spec: {}, status }, node)).toMatchObject({
    stranded: true,
    sinceMs: Date.parse(at(hour)),
  });
});
