import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

import type { Client } from '@env-cli/client';
import { eventually } from '@env-cli/support/testing';
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';

import { levelOf, releasedBuilds, unpackBuild } from '../compat/packed-build.ts';
import { describeWhere } from '../support/capability.ts';
import { bundledMember } from '../support/cluster.ts';
import { isFullRun } from '../support/full-run.ts';
import { Ledger } from '../support/ledger.ts';
import { proxiesMissing } from './proxies.ts';
import { StretchedCluster } from './stretched-cluster.ts';

const waitMs = 90_000;
jest.setTimeout(2 * waitMs);

const env = { ENV_CLI_LOCATION_LEADER_PREFERENCE: 'eu', ENV_CLI_LOCATION_RECOVERY_THRESHOLD: '10' };

async function ledBy(client: Client, id: number): Promise<void> {
  await eventually(`member ${id} as the leader`, async () => (await client.cluster.status()).leaderId === id, waitMs);
}

async function readsAt(client: Client, ...ids: number[]): Promise<void> {
  const read = () => client.environments.batchGet(['load'], { consistency: 'eventual' });
  await eventually(`a read at member ${ids.join(' or ')}`, async () => ids.includes((await read()).header.memberId), waitMs);
}

describeWhere('a cluster in three regions that are 100 ms apart', proxiesMissing(), () => {
  let world: StretchedCluster;
  let inUs: Client;
  beforeAll(async () => {
    world = await StretchedCluster.start(['eu', 'us', 'ap', 'sa', 'eu'], { spareCount: 2, env });
    inUs = await world.clientIn('us');
  });
  afterAll(() => world?.close());

  async function cli(...args: string[]): Promise<string> {
    const endpoint = ['-e', world.cluster.member(1).listens.api, '--timeout=60s'];
    const { stdout, stderr } = await promisify(execFile)(process.execPath, ['apps/cli/bin/env-cli.js', ...args, ...endpoint]);
    return stdout + stderr;
  }

  test('the preferred region leads, and a client in another region reads from its own member', async () => {
    await ledBy(inUs, 1);
    await readsAt(inUs, 2);
    expect(await inUs.cluster.status()).toMatchObject({
      survival: expect.arrayContaining([{ scope: 'region', survives: true, needed: [] }]),
    });
  });

  test('the command line shows locations and survived losses, and refuses to remove the third region', async () => {
    await Promise.all([
      expect(cli('member', 'list')).resolves.toMatch(/REGION +ZONE\n.* eu +zone-1\n.* us +zone-2\n.* ap +zone-3\n/),
      expect(cli('cluster', 'status')).resolves.toContain('The cluster survives the loss of any one member, zone, or region.'),
      expect(cli('member', 'remove', '3')).rejects.toThrow(/the region eu or us.*--force 'lose redundancy'/s),
    ]);
    const metrics = await fetch(`http://127.0.0.1:${world.cluster.member(1).metricsPort}/metrics`);
    expect(await metrics.text()).toContain('env_cli_location_loss_survived{scope="region"} 1');
  });

  test('the loss of the leading region loses no write, and leadership returns with the region', async () => {
    const ledger = new Ledger();
    const load = new AbortController();
    const running = Promise.all([ledger.writeUntil(inUs, 'load', 8, load.signal), ledger.readUntil(inUs, 'load', load.signal)]);
    try {
      await eventually('a write', () => ledger.acknowledged.length > 0, waitMs);
      await world.cutOff('eu');
      await inUs.environments.create('without-eu');
      await world.cutOff(null);
      await ledBy(inUs, 1);
    } finally {
      load.abort();
      await running;
    }
    expect([...(await ledger.violations(inUs)), ...ledger.staleReads, ...ledger.failures]).toEqual([]);
  });

  if (!isFullRun) return;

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

  const write = () => inUs.environments.set('load', { X: randomBytes(8_000).toString('hex') }, { createIfAbsent: true });

  async function joining(id: number): Promise<string> {
    const member = world.cluster.joinMember(id, id);
    await eventually(`the start of member ${id}`, () => member.log.includes('member add'), waitMs);
    return member.peerAddress;
  }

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

if (isFullRun)
  describeWhere('a stretched cluster with mixed versions', proxiesMissing(), () => {
    test.each(releasedBuilds())('members with locations work together with a member of %s', async (build) => {
      const folder = mkdtempSync(join(tmpdir(), 'env-cli-build-'));
      const earlier = unpackBuild(build, join(folder, build));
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
        const knowsLocations = levelOf(build) >= 4;
        const { members } = await client.cluster.members();
        expect(members.map(({ region }) => region)).toEqual([knowsLocations ? 'ap' : '', 'us', 'eu']);
        const scopes = knowsLocations ? ['member', 'zone', 'region'] : ['member'];
        expect((await client.cluster.status()).survival).toEqual(scopes.map((scope) => ({ scope, survives: true, needed: [] })));
      } finally {
        await mixed.close();
        rmSync(folder, { recursive: true });
      }
    });
  });
