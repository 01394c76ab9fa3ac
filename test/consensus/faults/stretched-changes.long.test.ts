import { randomBytes } from 'node:crypto';

import { eventually } from '@env-cli/support/testing';
import { beforeAll, expect, jest, test } from '@jest/globals';

import { previousRelease, serverOf } from '../../compat/packed-build.ts';
import { describeWhere } from '../../support/capability.ts';
import { bundledMember } from '../../support/cluster.ts';
import { proxiesMissing } from './proxies.ts';
import { StretchedCluster } from './stretched-cluster.ts';
import { cli, env, inUs, ledBy, readsAt, useStretchedCluster, waitMs, world } from './stretched-suite.ts';

jest.setTimeout(2 * waitMs);

const write = () => inUs.environments.set('load', { X: randomBytes(8_000).toString('hex') }, { createIfAbsent: true });

async function joining(id: number): Promise<string> {
  const member = world.cluster.joinMember(id, id);
  await eventually(`the start of member ${id}`, () => member.log.includes('member add'), waitMs);
  return member.peerAddress;
}

describeWhere('a cluster in three regions that are 100 ms apart', proxiesMissing(), () => {
  useStretchedCluster();
  beforeAll(async () => {
    await ledBy(inUs, 1);
    await readsAt(inUs, 2);
  });

  test('a client leaves its member while that is cut off or stopped, and returns to it', async () => {
    await world.cutOff('us');
    await readsAt(inUs, 1, 3);
    await world.cutOff(null);
    await readsAt(inUs, 2);
    await world.cluster.end(2);
    await readsAt(inUs, 1, 3);
    await eventually(
      'the needed regions',
      async () => (await cli('cluster', 'status')).includes('stops if it loses region ap or eu.'),
      waitMs,
    );
    expect((await inUs.cluster.members()).members[1]).toMatchObject({ region: 'us', connected: false });
    world.cluster.startMember(2);
    await readsAt(inUs, 2);
  });

  test('a far learner serves local reads and receives each entry once, and no write waits for it', async () => {
    await cli('member', 'add', '4', await joining(4), '--learner');
    await world.cluster.ready();
    const inSa = await world.clientIn('sa');
    await readsAt(inSa, 4);
    const before = world.proxies.bytesTo(4);
    for (let round = 0; round < 5; round++) await Promise.all(Array.from({ length: 40 }, write));
    expect((await inSa.environments.get('load', { consistency: 'strong' })).header.memberId).toBe(4);
    const copies = (world.proxies.bytesTo(4) - before) / (200 * 16_000);
    expect(copies).toBeGreaterThanOrEqual(1);
    expect(copies).toBeLessThan(1.1);
    await world.cutOff('sa');
    // This is more than the leader sends to a member without a reply.
    for (let round = 0; round < 15; round++) await Promise.all(Array.from({ length: 40 }, write));
    await world.cutOff(null);
  });

  test('a second voter in one of three regions needs --force, and a refusal changes nothing', async () => {
    const address = await joining(5);
    const refusal = 'would no longer survive the loss of the region eu';
    await expect(cli('member', 'add', '5', address)).rejects.toThrow(refusal);
    await expect(cli('member', 'replace', '3', '5', address)).rejects.toThrow(refusal);
    expect((await inUs.cluster.members()).highestMemberId).toBe(4);
    await cli('member', 'add', '5', address, '--learner');
    await world.cluster.ready();
    await expect(cli('member', 'promote', '5')).rejects.toThrow(refusal);
    await cli('member', 'promote', '5', '--force', 'lose redundancy');
    expect(await cli('cluster', 'status')).toContain('The cluster stops if it loses region eu.');
  });
});

describeWhere('a stretched cluster with mixed versions', proxiesMissing(), () => {
  test('members with locations work together with a member of the previous release', async () => {
    const earlier = serverOf(previousRelease);
    const mixed = await StretchedCluster.start(['ap', 'us', 'eu'], {
      env,
      program: (id) => (id === 1 ? earlier : bundledMember),
    });
    try {
      const client = await mixed.clientIn('eu');
      await client.cluster.transferLeader(2);
      await ledBy(client, 3);
      await client.environments.create('load');
      await readsAt(client, 3);
      const { members } = await client.cluster.members();
      expect(members.map(({ region }) => region)).toEqual(['ap', 'us', 'eu']);
      const scopes = ['member', 'zone', 'region'];
      expect((await client.cluster.status()).survival).toEqual(scopes.map((scope) => ({ scope, survives: true, needed: [] })));
    } finally {
      await mixed.close();
    }
  });
});
