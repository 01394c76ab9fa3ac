import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { type Client, connect } from '@env-cli/client';
import { until } from '@env-cli/support/testing';
import { afterAll, expect, test } from '@jest/globals';

import { ownBuild } from '../../bench/build.ts';
import { adminName, createCertificates, tlsOf } from '../../bench/production.ts';
import { startWithTls } from '../../bench/production-ours.ts';
import type { LocalCluster } from '../../support/cluster.ts';

const directory = mkdtempSync(join(tmpdir(), 'env-cli-spread-'));
const clients: Client[] = [];
let cluster: LocalCluster | undefined;

afterAll(async () => {
  await Promise.all(clients.map((client) => client.close()));
  await cluster?.close();
  rmSync(directory, { recursive: true, force: true });
});

test('services with default options and rights to one folder spread their reads over all members', async () => {
  const { certs } = await createCertificates(directory);
  cluster = await startWithTls(ownBuild, { directory, certs }, () => []);
  const admin = await connect(cluster.addresses, { tls: tlsOf(certs, adminName), timeoutMs: 60_000 });
  clients.push(admin);
  await admin.access.change([
    { give: { subject: adminName, role: 'admin', namespace: '*', environments: '' } },
    { give: { subject: 'service:default/shop', role: 'developer', namespace: 'default', environments: 'shop/' } },
    { setMode: 'on' },
  ]);
  await admin.environments.set('shop/prod', { X: '1' }, { createIfAbsent: true });
  const { token } = await admin.identities.createToken('shop');

  // A slow machine must not make a client try its second address.
  const limits = { timeoutMs: 60_000, attemptMs: 30_000 };
  const options = { tls: { caFile: join(certs, 'ca.pem') }, credentials: () => Promise.resolve(token), ...limits };
  // With this many clients, the chance that a member gets none is below 1 in 10^8.
  const services = await Promise.all(Array.from({ length: 50 }, () => connect(cluster!.addresses, options)));
  clients.push(...services);
  let used = new Set<number>();
  await until(async () => {
    const reads = await Promise.all(services.map((service) => service.environments.get('shop/prod')));
    used = new Set(reads.map(({ header }) => header.memberId));
    return used.size === 3;
  });
  expect(used).toEqual(new Set([1, 2, 3]));
}, 180_000);
