import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

import * as presentSdk from '@env-cli/client';
import { until } from '@env-cli/support/testing';
import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { bundledMember, LocalCluster } from '../support/cluster.ts';
import { readBuild, releasedBuilds, unpackBuild } from './packed-build.ts';

const folder = mkdtempSync(join(tmpdir(), 'env-cli-compat-'));
const builds = releasedBuilds().filter((build) => 'dist/sdk.js' in readBuild(build).files);
const servers = new Map(builds.map((build) => [build, unpackBuild(build, join(folder, build))]));
const allSent = { count: 1, behind: [], incomplete: [] };
let cluster: LocalCluster;
let client: presentSdk.Client;

beforeAll(async () => {
  cluster = await LocalCluster.start({ memberCount: 1 });
  client = await presentSdk.connect(cluster.addresses);
});
afterAll(async () => {
  await client.close();
  await cluster.close();
  rmSync(folder, { recursive: true, force: true });
});

async function sentAfterSubscription(name: string): Promise<presentSdk.Sent | undefined> {
  await until(async () => (await client.instances.list(name)).instances.some(({ subscribed }) => subscribed));
  return (await client.environments.set(name, { A: '2' }, { awaitSent: {} })).sent;
}

test.each(builds)('live() of %s is a subscribed instance', async (build) => {
  const sdk = (await import(join(dirname(servers.get(build)!), 'sdk.js'))) as typeof presentSdk;
  await client.environments.create(`${build}/live`, { variables: { A: '1' } });
  const released = await sdk.connect(cluster.addresses);
  try {
    await released.live(`${build}/live`).ready;
    expect(await sentAfterSubscription(`${build}/live`)).toEqual(allSent);
  } finally {
    await released.close();
  }
});

test.each(builds)('run --watch of %s is a subscribed instance', async (build) => {
  const name = `${build}/run`;
  await client.environments.create(name, { variables: { A: '1' } });
  const env = { PATH: process.env['PATH'], HOME: folder, ENV_CLI_ENDPOINT: cluster.addresses };
  const args = [join(dirname(servers.get(build)!), 'cli.js'), 'run', name, '--watch', '--', 'sleep', '600'];
  const child = spawn(process.execPath, args, { env, stdio: 'ignore' });
  const exited = once(child, 'exit');
  try {
    expect(await sentAfterSubscription(name)).toEqual(allSent);
  } finally {
    child.kill();
    await exited;
  }
});

test('a member of 0.4.0 makes the list incomplete', async () => {
  const mixed = await LocalCluster.start({ program: (id) => (id === 1 ? bundledMember : servers.get('level-4-f1b3e8d')!) });
  const present = await presentSdk.connect(mixed.member(1).apiAddress, { followLeader: false });
  try {
    expect((await present.instances.list('a')).incomplete).toEqual([2, 3].map((id) => `member ${id} runs an earlier version`));
  } finally {
    await present.close();
    await mixed.close();
  }
});
