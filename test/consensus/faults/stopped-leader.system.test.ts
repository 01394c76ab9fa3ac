import { expect, test } from '@jest/globals';

import { useCluster } from '../../kit/cluster.ts';

// Member 1 becomes the leader. The election timeout of the others is more than 8 minutes.
const { client, processes: cluster } = await useCluster({
  members: 3,
  tls: 'required',
  flags: ['--heartbeat-interval=500ms', '--election-timeout-max=500s'],
  memberFlags: (id) => [`--election-ticks=${id === 1 ? 6 : 1000}`],
});

test('after kill -9 of the leader, writes continue in the next term without an election timeout', async () => {
  await client.environments.set('shop', { BEFORE: '1' }, { createIfAbsent: true });
  const before = await client.cluster.status();
  await cluster.end(before.leaderId, 'SIGKILL');
  await client.environments.set('shop', { AFTER: '1' });
  const after = await client.cluster.status();
  expect(after.leaderId).not.toBe(before.leaderId);
  expect(after.term).toBe(before.term + 1);
});
