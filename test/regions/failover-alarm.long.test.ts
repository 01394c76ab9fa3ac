import { eventually } from '@env-cli/support/testing';
import { beforeAll, expect, test } from '@jest/globals';

import { run } from '../../apps/cli/src/testing/run-program.ts';
import { closedAtEnd } from '../kit/lifetime.ts';
import type { ClusterOptions } from '../support/cluster.ts';
import { LocalFederation } from './federation.ts';

const waitMs = 180_000;
const pollMs = 500;

let federation: LocalFederation;

beforeAll(async () => {
  const clusters: Record<string, ClusterOptions> = {
    eu: { memberCount: 3, memberEnv: (id) => ({ ENV_CLI_LOCATION_REGION: `site-${id}` }) },
    us: {},
  };
  federation = closedAtEnd(await LocalFederation.start({ regions: Object.keys(clusters), cluster: (name) => clusters[name]! }));
}, 600_000);

/** Runs a command in `us`, and returns all its output. */
async function cli(line: string): Promise<string> {
  const { stdout, stderr } = await run([...line.split(' '), '--timeout=60s', '-e', federation.cluster('us').addresses]);
  return stdout + stderr;
}

function listed(state: string): Promise<unknown> {
  return eventually(
    `the failover is ${state}`,
    async () => (await cli('placement list')).includes(`automatic (${state})`),
    waitMs,
    pollMs,
  );
}

test('a home with three sites has automatic failover, and another change of the placement keeps the setting', async () => {
  expect(await cli('placement set p/ --home eu --failover automatic')).toContain('Its failover is set to automatic.');
  const client = federation.client('us');
  await client.regions.setPlacement('p/', { outside: 'forward' });
  await client.environments.create('p/a');
  await listed('ready');
}, 600_000);

test('a silent site raises the alarm only after the time of a restart, and its return ends it', async () => {
  const site = federation.cluster('eu').members[2]!.process!;
  site.kill('SIGSTOP');
  try {
    await listed('interrupted');
    expect(await cli('region status')).not.toContain('failover-ended');
    await listed('ended');
    expect(await cli('region status')).toContain('failover-ended');
  } finally {
    site.kill('SIGCONT');
  }
  await listed('ready');
  expect(await cli('region status')).not.toContain('failover-ended');
}, 600_000);

test('a forced move to a region with one site succeeds with a warning', async () => {
  await federation.kill('eu');
  expect(await cli('placement move p/ --to us --force --reason lost')).toContain('The automatic failover of p/ has ended');
  expect(federation.faults()).toEqual([]);
}, 600_000);
