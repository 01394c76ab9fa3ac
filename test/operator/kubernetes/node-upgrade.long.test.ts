import { mkdirSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { type Client, connect } from '@env-cli/client';
import { eventually } from '@env-cli/support/testing';
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';

import { version } from '../../manual/readme/installation.ts';
import { installWithOlderNode, olderNode, pinnedNode } from '../../support/older-node.ts';
import { adminTls, endpoints, installRelease, updated } from './support/release.ts';
import { describeKubernetes } from './support/requirements.ts';
import { SteadyWrites } from './support/steady-writes.ts';
import { TestCluster } from './support/test-cluster.ts';

const testMsMax = 600_000;
jest.setTimeout(testMsMax);

const writesPerSecond = 20;
/** Three voters and a reader. */
const memberCount = 4;
const olderDigest = 'a'.repeat(64);
const fixedTag = `${version}-node${pinnedNode}`;

let olderImage: string;
let cluster: TestCluster;
let client: Client;

const upgrade = (setting: string): Promise<string> =>
  cluster.run('helm4', `upgrade env-cli deploy/chart -n env-cli --reset-then-reuse-values --set ${setting}`.split(' '));

async function untilAllRun(node: string): Promise<void> {
  const isDone = async (): Promise<boolean> => {
    const { members } = await client.cluster.statusOfAll();
    return members.filter(({ status }) => status?.nodeVersion === node && status.version === version).length === memberCount;
  };
  await eventually(`all members with Node.js ${node}`, isDone, testMsMax / 3);
}

describeKubernetes('helm upgrade with an image that differs only in its Node.js', { nodes: true }, () => {
  beforeAll(async () => {
    olderImage = mkdtempSync(join(tmpdir(), 'env-cli-older-'));
    await installWithOlderNode(olderImage);
    symlinkSync('../../apps/operator/bin/env-cli-operator.js', join(olderImage, 'node_modules/.bin/env-cli-operator'));
    // The simulated nodes mount this folder of each image.
    mkdirSync(join(olderImage, 'libs'));
    cluster = await TestCluster.start({ nodes: 3, images: { [version]: olderImage, [olderDigest]: olderImage } });
    await installRelease(cluster, {
      controller: { replicaCount: 1 },
      store: { readers: { replicas: 1 }, backup: { enabled: false } },
    });
    await updated(cluster, version);
    client = await connect(endpoints, { tls: await adminTls(cluster), timeoutMs: 60_000, connectTimeoutMs: 60_000 });
    await untilAllRun(olderNode);
  }, 2 * testMsMax);
  afterAll(async () => {
    await client?.close();
    await cluster?.stop();
    rmSync(olderImage, { recursive: true, force: true });
  });

  test('a new tag gives voters, readers and the operator the other Node.js, and no write fails or is lost', async () => {
    const writes = new SteadyWrites(client, writesPerSecond);
    try {
      await upgrade(`controller.image.tag=${fixedTag}`);
      expect(await updated(cluster, fixedTag)).toBe(2);
      await untilAllRun(pinnedNode);
    } finally {
      process.stderr.write(`upgrade of Node.js: ${await writes.stop()}\n`);
    }
    expect(await writes.violations()).toEqual([]);
    expect(await cluster.list('Pod', 'env-cli', 'app.kubernetes.io/name=env-cli-operator')).toMatchObject([
      { spec: { containers: [{ image: `env-cli/operator:${fixedTag}` }] } },
    ]);
  });

  test('another digest under the same tag also replaces the Node.js of all members', async () => {
    await upgrade(`controller.image.digest=sha256:${olderDigest}`);
    expect(await updated(cluster, olderDigest)).toBe(2);
    await untilAllRun(olderNode);
  });
});
