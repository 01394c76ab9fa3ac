import { expect, test } from '@jest/globals';

import { serverOf } from '../../compat/packed-build.ts';
import { useCluster } from '../../kit/cluster.ts';
import { bundledMember } from '../../support/cluster.ts';
import { examine } from './examine.ts';

test('the list of callers names members that are down or run 0.6.0', async () => {
  const released = serverOf('level-6-b6c5635');
  const { admin, processes: cluster } = await useCluster({ members: 3, program: (id) => (id === 2 ? released : bundledMember) });
  await cluster.end(3);
  const at = (id: number) => ({ ENV_CLI_ENDPOINT: cluster.member(id).apiAddress });

  const mixed = await admin.attempt('cluster status --callers', { env: at(1) });
  expect(mixed).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('address 127.0.0.1') });
  expect(mixed.stderr).toMatch(/member 2 are missing: it runs an earlier version.*\n.*member 3 are missing: cannot connect/);
  expect((await examine(at(1), '--timeout', '40s')).found['callers']).toBe('member-unseen');

  const earlier = await admin.attempt('cluster status --callers', { env: at(2) });
  expect(earlier).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('does not count callers. Upgrade it') });
  expect((await examine(at(2), '--timeout', '40s')).found['callers']).toBeUndefined();
}, 240_000);
