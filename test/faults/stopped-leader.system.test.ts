import { execFileSync } from 'node:child_process';
import { join } from 'node:path';

import { type Client, connect } from '@env-cli/client';
import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { LocalCluster } from '../support/cluster.ts';

let cluster: LocalCluster;
let client: Client;

const pem = (name: string): string => join(cluster.directory, 'certs', `${name}.pem`);

beforeAll(async () => {
  // Member 1 becomes the leader. The election timeout of the others is more than 8 minutes.
  cluster = await LocalCluster.create({
    flags: ['--heartbeat-interval=500ms', '--election-timeout-max=500s'],
    memberFlags: (id) => [
      `--election-ticks=${id === 1 ? 6 : 1000}`,
      `--tls-ca=${pem('ca')}`,
      `--tls-cert=${pem(`member-${id}`)}`,
      `--tls-key=${pem(`member-${id}-key`)}`,
    ],
  });
  execFileSync(
    process.execPath,
    ['apps/cli/bin/env-cli.js', 'certs', 'create', join(cluster.directory, 'certs'), '--user=alice'],
    { stdio: 'pipe' },
  );
  for (const { id } of cluster.members) cluster.startMember(id);
  await cluster.ready();
  const tls = { caFile: pem('ca'), certFile: pem('user-alice'), keyFile: pem('user-alice-key') };
  client = await connect(cluster.addresses, { tls, timeoutMs: 60_000 });
});
afterAll(async () => {
  await client?.close();
  await cluster?.close();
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
