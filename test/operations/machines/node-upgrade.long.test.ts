import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { type Client, connect } from '@env-cli/client';
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';

import { Lab, labMissing } from '../deploy/machines/lab.ts';
import { SteadyWrites } from '../../operator/kubernetes/support/steady-writes.ts';
import { version } from '../../manual/readme/installation.ts';
import { describeWhere } from '../../support/capability.ts';
import { installWithOlderNode, olderNode, pinnedNode } from '../../support/older-node.ts';

jest.setTimeout(900_000);

const upgrade = 'cluster upgrade prod --settle 1s --wait 90s';
const writesPerSecond = 100;
const memberProcess = '/proc/$(systemctl show --property MainPID --value env-cli-server)';
let olderBuild: string;
let lab: Lab;
let client: Client;

/** Checks both the program of each running process and the report of its member. */
async function expectNode(expected: string): Promise<void> {
  const script = `${memberProcess}/exe --print 'process.versions.node + " " + process.versions.openssl'`;
  const running = await Promise.all(lab.machines.map(async (machine) => (await machine.sh(script)).trim().split(' ')));
  expect(running.map(([node]) => node)).toEqual([expected, expected, expected]);
  const { members } = await client.cluster.statusOfAll();
  expect(members.map(({ status }) => [status?.nodeVersion, status?.opensslVersion])).toEqual(running);
}

async function outputOf(line: string): Promise<string> {
  return await lab.sh(`${line} 2>&1`);
}

// The tests continue with the state of the previous ones.
describeWhere('cluster upgrade with a build that differs only in its Node.js', labMissing(), () => {
  beforeAll(async () => {
    olderBuild = mkdtempSync(join(tmpdir(), 'env-cli-older-'));
    await installWithOlderNode(olderBuild);
    lab = await Lab.start(3, { builds: { 'env-cli-older': olderBuild } });
    await lab.sh('env-cli-older cluster init prod --machines 10.0.0.1,10.0.0.2,10.0.0.3 --admin alice');
    await lab.sh('env-cli-older cluster apply prod');
    const file = (name: string): string => lab.path(`prod/certs/${name}.pem`);
    client = await connect(
      lab.machines.map(({ host }) => `${host}:7371`),
      { tls: { caFile: file('ca'), certFile: file('user-alice'), keyFile: file('user-alice-key') } },
    );
  });
  afterAll(async () => {
    await client?.close();
    await lab?.close();
    rmSync(olderBuild, { recursive: true, force: true });
  });

  test('the unit passes the memory settings, so the member keeps the command line that systemd has started', async () => {
    expect(await lab.machine(1).sh(`cat ${memberProcess}/cmdline`)).not.toContain('--max-semi-space-size');
    expect(await lab.machine(1).sh(`grep -zcE '^MALLOC_|--max-semi-space-size' ${memberProcess}/environ`)).toBe('4\n');
  });

  test('an upgrade and its rollback change the Node.js of all members under load, and no write fails or is lost', async () => {
    const writes = new SteadyWrites(client, writesPerSecond);
    try {
      const forward = await outputOf(`env-cli ${upgrade}`);
      expect(forward).toContain(`package: another build of ${version}\n  Node.js: ${olderNode} -> ${pinnedNode}\n`);
      expect(forward).toContain(`All members run version ${version} with Node.js ${pinnedNode}`);
      expect(forward).toContain(`--rollback' returns to ${version} with Node.js ${olderNode}.`);
      await expectNode(pinnedNode);
      expect(await outputOf(`env-cli ${upgrade} --rollback`)).toContain(`Node.js: ${pinnedNode} -> ${olderNode} (older`);
      await expectNode(olderNode);
    } finally {
      process.stderr.write(`upgrade and rollback of Node.js: ${await writes.stop()}\n`);
    }
    expect(await writes.violations()).toEqual([]);
  });

  test('the plan of an upgrade marks an older Node.js', async () => {
    await lab.sh(`env-cli ${upgrade}`);
    expect(await outputOf(`env-cli-older ${upgrade} --dry-run`)).toContain('(older, so it can lack security fixes)');
    await expectNode(pinnedNode);
    await lab.sh(`env-cli-older ${upgrade}`);
    await expectNode(olderNode);
  });
});
