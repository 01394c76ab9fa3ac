import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { expect, test } from '@jest/globals';

import { expectOnlyStreams, MixedCluster, waitMs } from './mixed-cluster.ts';

test('without TLS, members of both builds stay on their streams, and replace a killed leader before the election timeout', async () => {
  const electionMs = 60_000;
  const flags: string[] = [];
  const mixed = await MixedCluster.start({ members: 3, flags });
  const { cluster } = mixed;
  const client = await mixed.kit.admin.client({ timeoutMs: waitMs });
  const write = () => client.environments.set('a', { V: String(performance.now()) }, { createIfAbsent: true });
  // The first election needs a timeout, so members get the long one with their restart.
  flags.push('--heartbeat-interval=100ms', `--election-ticks=${electionMs / 100}`, `--election-timeout-max=${electionMs}ms`);
  for (const memberId of [1, 2, 3]) {
    await mixed.change(memberId, memberId === 3 ? 'earlier' : 'present');
    await cluster.ready();
  }
  for (const leader of [1, 3]) {
    await client.cluster.transferLeader(leader);
    await write();
    for (const { id } of cluster.members) await mixed.waitUntilApplied(id);
    await expectOnlyStreams(mixed);
    const killedMs = performance.now();
    await cluster.end(leader, 'SIGKILL');
    await write();
    expect(performance.now() - killedMs).toBeLessThan(electionMs / 2);
    cluster.startMember(leader);
    await cluster.ready();
  }
}, 600_000);

test('snapshots pass in both directions between this version and the previous release', async () => {
  const mixed = await MixedCluster.start({ members: 3 });
  const client = await mixed.kit.admin.client({ timeoutMs: waitMs });
  await mixed.change(1, 'present');
  for (const [sender, receiver] of [
    [1, 2],
    [2, 1],
  ] as const) {
    await mixed.cluster.ready();
    await client.cluster.transferLeader(sender);
    await mixed.cluster.end(receiver);
    const { commitIndex } = await client.cluster.status();
    const address = mixed.cluster.member(sender).apiAddress;
    for (let write = 0; (await client.cluster.status({ address })).firstLogIndex <= commitIndex + 1; write++) {
      const value = { value: String(write).padEnd(220_000), secret: false };
      await client.environments.set(
        `filler/${sender}-${write}`,
        { A: value, B: value, C: value, D: value },
        { createIfAbsent: true },
      );
    }
    mixed.cluster.startMember(receiver);
    await mixed.cluster.ready();
    await mixed.waitUntilApplied(receiver);
    expect(readFileSync(join(mixed.cluster.member(receiver).dataDir, 'CURRENT'), 'utf8')).not.toContain('state-000001');
  }
}, 600_000);
