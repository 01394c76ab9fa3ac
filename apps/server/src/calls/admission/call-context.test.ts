import { Cluster } from '@env-cli/wire';
import { expect, jest, test } from '@jest/globals';

import { FakeMember } from '../../testing/fake-member.ts';
import { InProcessApi } from '../../testing/in-process-calls.ts';

test('the read after a command has its own deadline and waits for no turn, so that it cannot hide the result', async () => {
  const member = FakeMember.alone();
  const api = await InProcessApi.of(member, {
    deadlineMs: -60_000,
    faults: { unexpected: () => undefined, broken: () => undefined },
  });
  const read = jest.spyOn(member, 'read');
  const startMs = performance.now();
  await api.call(Cluster.method.setQuota, { quotaBytes: 2n ** 28n }).finally(() => api.close());
  const [need] = read.mock.calls.findLast(([{ appliedIndex }]) => appliedIndex > 0)!;
  expect([need.deadline > startMs, need.turns]).toEqual([true, undefined]);
});
