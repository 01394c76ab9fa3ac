import { appendFileSync, chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { type Client, connect, type EnvCliError, type TlsOptions } from '@env-cli/client';
import { until } from '@env-cli/support/testing';
import { beforeAll, describe, expect, test } from '@jest/globals';

import { TestAuthority } from '../../../apps/server/src/testing/certificates.ts';
import { useCluster } from '../../kit/cluster.ts';
import { useFolder } from '../../kit/folder.ts';
import { closedAtEnd, stoppedAtEnd } from '../../kit/lifetime.ts';
import type { LocalCluster } from '../../support/cluster.ts';
import { hashicorpOrSkip, HashicorpServer, managementToken } from '../../support/hashicorp-servers.ts';

const folder = useFolder();
const consulBin = hashicorpOrSkip('consul');
const shopBundle = join(folder, 'shop-bundle.pem');
let members: TestAuthority;
let people: TestAuthority;
let shop: TestAuthority;
let consul: HashicorpServer | null = null;
let consulDomain = '';
let cluster: LocalCluster;
let admin: Client;

async function clientWith({ certFile, keyFile }: TlsOptions, address = cluster.addresses): Promise<Client> {
  const tls = { caFile: members.caFile, certFile: certFile!, keyFile: keyFile! };
  return closedAtEnd(await connect(address, { tls, timeoutMs: 30_000, followLeader: false }));
}

/** Connects to a member with a new certificate. */
const clientOf = (by: TestAuthority, name: string, names: string, address?: string): Promise<Client> =>
  clientWith(by.issue(name, names), address);

/** Asks the CA of Consul. */
async function consulConnect<Answer>(path: string): Promise<Answer> {
  const response = await fetch(`${consul!.address}/v1/${path}`, { headers: { 'X-Consul-Token': managementToken } });
  if (!response.ok) throw new Error(`Consul answers ${response.status} to ${path}`);
  return (await response.json()) as Answer;
}

beforeAll(async () => {
  [members, people, shop] = ['members', 'people', 'shop'].map((name) => new TestAuthority(folder, name)) as [
    TestAuthority,
    TestAuthority,
    TestAuthority,
  ];
  writeFileSync(shopBundle, readFileSync(shop.caFile));
  const bundles = [`shop.example=${shopBundle}`];
  if (consulBin !== null) {
    consul = stoppedAtEnd(await HashicorpServer.start('consul', consulBin));
    const { TrustDomain, Roots } = await consulConnect<{
      readonly TrustDomain: string;
      readonly Roots: readonly { readonly RootCert: string }[];
    }>('connect/ca/roots');
    consulDomain = TrustDomain;
    const file = join(folder, 'consul-bundle.pem');
    writeFileSync(file, Roots.map(({ RootCert }) => RootCert).join('\n'));
    bundles.push(`${TrustDomain}=${file}`);
  }
  ({ processes: cluster } = await useCluster({
    members: 3,
    flags: ['--level-raise-after=0s', `--client-ca=${people.caFile}`, `--spiffe-bundles=${bundles.join(',')}`],
    memberFlags: (id) => {
      const { caFile, certFile, keyFile } = members.issue(`member-${id}`, `URI:env-cli://member/${id},IP:127.0.0.1`);
      chmodSync(keyFile, 0o600);
      return [`--tls-ca=${caFile}`, `--tls-cert=${certFile}`, `--tls-key=${keyFile}`];
    },
  }));
  admin = await clientOf(people, 'alice', 'URI:env-cli://principal/alice');
  await until(async () => (await admin.cluster.status()).featureLevel >= 3, 60_000);
  for (const name of ['shop/prod', 'bank/prod']) await admin.environments.set(name, { PORT: '80' }, { createIfAbsent: true });
});

test('a CA vouches only for the names that it may sign', async () => {
  expect(await admin.access.whoAmI()).toMatchObject({ principal: 'alice' });
  const refused = [
    await clientOf(members, 'bob', 'URI:env-cli://principal/bob'),
    await clientOf(shop, 'carol', 'URI:env-cli://principal/carol'),
    await clientOf(people, 'mallory', 'URI:env-cli://member/1'),
    await clientOf(shop, 'eve', 'URI:spiffe://bank.example/web'),
  ];
  const messages = await Promise.all(
    refused.map((client) => client.environments.get('shop/prod').catch((error: unknown) => error)),
  );
  expect(messages).toMatchObject(
    ['bob', 'carol', 'member 1', 'spiffe://bank.example/web'].map((name) => ({
      reason: 'CERTIFICATE_NAMELESS',
      message: expect.stringContaining(`does not accept the name ${name} from the CA`),
    })),
  );
});

describe('a workload with a SPIFFE certificate', () => {
  test('it has only granted rights, on every member, and the history names it', async () => {
    await admin.access.change([
      { give: { subject: 'spiffe://shop.example/*', role: 'editor', environments: 'shop/', namespace: 'default' } },
    ]);
    for (const { apiAddress } of cluster.members) {
      const web = await clientOf(shop, 'web', 'URI:spiffe://shop.example/ns/shop/sa/web', apiAddress);
      await web.environments.set('shop/prod', { BY: apiAddress });
      await expect(web.environments.get('bank/prod')).rejects.toMatchObject({ reason: 'ACCESS_DENIED' });
    }
    for await (const { principal } of admin.environments.history('shop/prod', { pageSize: 1 })) {
      expect(principal).toBe('spiffe://shop.example/ns/shop/sa/web');
      break;
    }
  });

  test('its connection ends after its CA left the bundle, and a new CA is accepted without a restart', async () => {
    const old = await clientOf(shop, 'old', 'URI:spiffe://shop.example/old');
    await old.environments.get('shop/prod');
    const next = new TestAuthority(folder, 'shop-next');
    appendFileSync(shopBundle, readFileSync(next.caFile));
    await until(() => cluster.members.every(({ log }) => log.includes('new CAs of clients are in use')), 30_000);
    const renewed = await clientOf(next, 'new', 'URI:spiffe://shop.example/new');
    await renewed.environments.get('shop/prod');
    writeFileSync(shopBundle, readFileSync(next.caFile));
    const closed = 'a connection of spiffe://shop.example/old was closed: its certificate was not signed by a trusted CA';
    await until(() => cluster.members.some(({ log }) => log.includes(closed)), 30_000);
    const outcome = (): Promise<string> =>
      old.environments.get('shop/prod').then(
        () => 'done',
        ({ reason }: EnvCliError) => reason,
      );
    let last = await outcome();
    // Other members can load the file slightly later.
    while (last === 'done') last = await outcome();
    expect(last).toMatch(/^CERTIFICATE_(REFUSED|NAMELESS)$/);
    await renewed.environments.get('shop/prod');
  });
});

(consulBin === null ? describe.skip : describe)('a workload with a certificate of Consul Connect', () => {
  test('it can connect, and its whole name is its principal', async () => {
    const { CertPEM, PrivateKeyPEM } = await consulConnect<{ readonly CertPEM: string; readonly PrivateKeyPEM: string }>(
      'agent/connect/ca/leaf/web',
    );
    const [certFile, keyFile] = [join(folder, 'consul-web.pem'), join(folder, 'consul-web-key.pem')];
    writeFileSync(certFile, CertPEM);
    writeFileSync(keyFile, PrivateKeyPEM, { mode: 0o600 });
    await admin.access.change([
      { give: { subject: `spiffe://${consulDomain}/*`, role: 'viewer', environments: 'shop/prod', namespace: 'default' } },
    ]);
    const web = await clientWith({ certFile, keyFile });
    expect((await web.environments.get('shop/prod')).environment.name).toBe('shop/prod');
    expect((await web.access.whoAmI()).principal).toMatch(/^spiffe:\/\/.*\.consul\/ns\/default\/dc\/dc1\/svc\/web$/);
  });
});
