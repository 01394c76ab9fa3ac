import { expect, test } from '@jest/globals';

import { useCluster } from '../../kit/cluster.ts';
import { examine } from './examine.ts';

test('the list of callers names members that are down', async () => {
  const { admin, processes: cluster } = await useCluster({ members: 3 });
  await cluster.end(3);
  const env = { ENV_CLI_ENDPOINT: cluster.member(1).apiAddress };

  const listed = await admin.attempt('cluster status --callers', { env });
  expect(listed).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('address 127.0.0.1') });
  expect(listed.stderr).toContain('member 3 are missing: cannot connect');
  expect((await examine(env, '--timeout', '40s')).found['callers']).toBe('member-unseen');
}, 240_000);
