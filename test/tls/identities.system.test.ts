import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { type Client, type ClientOptions, connect } from '@env-cli/client';
import { until } from '@env-cli/support/testing';
import { Access, AccessChangeRequestSchema, grpcService } from '@env-cli/wire';
import { create } from '@bufbuild/protobuf';
import { credentials, makeClientConstructor } from '@grpc/grpc-js';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';

import { TestIssuer } from '../../libs/identity/src/testing/test-issuer.ts';
import { LocalCluster } from '../support/cluster.ts';

const folder = mkdtempSync(join(tmpdir(), 'env-cli-identities-'));
const certs = join(folder, 'certs');
const caFile = join(certs, 'ca.pem');
let cluster: LocalCluster;
let admin: Client;
let issuer: TestIssuer;
let issuerServer: Server;
const clients: Client[] = [];

/** An issuer with a real HTTPS server, whose certificate the CA of the cluster signed. */
async function startIssuer(): Promise<void> {
  const key = readFileSync(join(certs, 'member-1-key.pem'));
  const cert = readFileSync(join(certs, 'member-1.pem'));
  issuerServer = createServer({ key, cert }, (request, response) => {
    issuer.load(`${issuer.url}${request.url}`).then(
      (document) => response.end(JSON.stringify(document)),
      () => response.writeHead(404).end(),
    );
  });
  await new Promise<void>((ready) => issuerServer.listen(0, '127.0.0.1', ready));
  issuer = await TestIssuer.start(`https://127.0.0.1:${(issuerServer.address() as AddressInfo).port}`);
}

async function clientOf(options: ClientOptions): Promise<Client> {
  const client = await connect(cluster.addresses, { tls: { caFile }, timeoutMs: 30_000, ...options });
  clients.push(client);
  return client;
}

/** Creates a certificate with the flags of `certs user`. */
async function certificateOf(user: string, ...flags: string[]): Promise<ClientOptions> {
  const args = ['dist/lib/env-cli.js', 'certs', 'user', user, '--directory', certs, ...flags];
  await promisify(execFile)(process.execPath, args);
  return { tls: { caFile, certFile: join(certs, `user-${user}.pem`), keyFile: join(certs, `user-${user}-key.pem`) } };
}

/** Gives a role for the environments below a prefix. */
async function grant(subject: string, role: string, environments: string): Promise<void> {
  const Service = makeClientConstructor(grpcService(Access), 'Access');
  const [ca, key, cert] = ['ca.pem', 'user-alice-key.pem', 'user-alice.pem'].map((name) => readFileSync(join(certs, name)));
  const client = new Service(cluster.member(1).apiAddress, credentials.createSsl(ca!, key!, cert!));
  const edits = [{ edit: { case: 'give', value: { subject, role, environments } } }] as const;
  const request = create(AccessChangeRequestSchema, { edits: [...edits] });
  await new Promise<void>((resolve, reject) => {
    client['Change']!(request, (error: Error | null) => (error === null ? resolve() : reject(error)));
  });
  client.close();
}

beforeAll(async () => {
  await promisify(execFile)(process.execPath, ['dist/lib/env-cli.js', 'certs', 'create', certs, '--user', 'alice']);
  await startIssuer();
  cluster = await LocalCluster.create({
    flags: ['--client-certificates=optional', '--level-raise-after=0s'],
    memberFlags: (id) => [
      `--tls-ca=${caFile}`,
      `--tls-cert=${join(certs, `member-${id}.pem`)}`,
      `--tls-key=${join(certs, `member-${id}-key.pem`)}`,
    ],
  });
  for (const { id } of cluster.members) cluster.startMember(id);
  // Three members start at the same time as the suites of other workers.
  await cluster.ready(120_000);
  const tls = { caFile, certFile: join(certs, 'user-alice.pem'), keyFile: join(certs, 'user-alice-key.pem') };
  admin = await clientOf({ tls });
  await until(async () => (await admin.cluster.status()).featureLevel >= 3, 60_000);
  await admin.environments.set('shop/prod', { PORT: '80' }, { createIfAbsent: true });
  await admin.environments.set('bank/prod', { PORT: '81' }, { createIfAbsent: true });
});
afterAll(async () => {
  for (const client of clients) await client.close();
  await cluster?.close();
  issuerServer?.close();
  rmSync(folder, { recursive: true, force: true });
});

test('a client without a certificate and without a token can connect, but every call is refused', async () => {
  const stranger = await clientOf({});
  await expect(stranger.environments.get('shop/prod')).rejects.toMatchObject({ reason: 'UNIDENTIFIED' });
  expect(await stranger.identities.loginOptions()).toEqual([]);
});

describe('a token of a service', () => {
  test('it has only the rights of the service, on every member', async () => {
    await grant('service:default/shop/api', 'editor', 'shop/');
    const { token, id } = await admin.identities.createToken('shop/api', { reason: 'for the tests' });
    for (const { apiAddress } of cluster.members) {
      const api = await connect(apiAddress, { tls: { caFile }, credentials: async () => token, followLeader: false });
      clients.push(api);
      await api.environments.set('shop/prod', { BY: apiAddress });
      await expect(api.environments.get('bank/prod')).rejects.toMatchObject({ reason: 'ACCESS_DENIED' });
      expect(await api.access.whoAmI()).toMatchObject({ principal: 'service:default/shop/api' });
    }
    for await (const { principal } of admin.environments.history('shop/prod', { pageSize: 1 })) {
      expect(principal).toBe('service:default/shop/api');
      break;
    }
    const listed = [];
    for await (const each of admin.identities.tokens('shop/api')) listed.push(each);
    expect(listed).toEqual([expect.objectContaining({ id, service: 'shop/api', createdBy: 'alice', reason: 'for the tests' })]);
  });

  test('its calls and watches end as soon as the token is deleted', async () => {
    const { token, id } = await admin.identities.createToken('shop/api');
    const api = await clientOf({ credentials: async () => token });
    const watch = api.environments.watch({ prefix: 'shop/' });
    await watch.started;
    await api.environments.get('shop/prod');
    expect(await admin.identities.deleteToken(id)).toBe(true);
    await expect(api.environments.get('shop/prod')).rejects.toMatchObject({ reason: 'TOKEN_REJECTED' });
    await expect(watch.next()).rejects.toMatchObject({ reason: 'TOKEN_REJECTED' });
    expect(await admin.identities.deleteToken(id)).toBe(false);
  });
});

describe('a token of an issuer', () => {
  beforeAll(async () => {
    await admin.identities.setIssuer({
      ...issuer.settings({ name: 'corp', ca: readFileSync(caFile, 'utf8'), groupsClaim: 'groups', clientId: 'env-cli-login' }),
      tokenAgeMaxSeconds: 3_600,
    });
    await grant('group:corp/shop', 'viewer', 'shop/');
  });

  test('it has the rights of its groups, also if another member serves the call', async () => {
    for (const { apiAddress } of cluster.members) {
      const source = () => issuer.sign({ groups: ['shop', 'others'] });
      const bob = await connect(apiAddress, { tls: { caFile }, credentials: source, followLeader: false });
      clients.push(bob);
      expect((await bob.environments.get('shop/prod')).environment.name).toBe('shop/prod');
      await expect(bob.environments.get('bank/prod')).rejects.toMatchObject({ reason: 'ACCESS_DENIED' });
      await expect(bob.environments.set('shop/prod', { X: '1' })).rejects.toMatchObject({ reason: 'ACCESS_DENIED' });
      expect(await bob.access.whoAmI()).toMatchObject({ principal: 'corp:alice' });
    }
  });

  test('a test of the token names the principal, or the rule that the token breaks', async () => {
    const good = await admin.identities.testToken(await issuer.sign({ sub: 'carol' }));
    expect(good).toMatchObject({ accepted: { principal: 'corp:carol' }, problem: '', claims: { sub: 'carol' } });
    const bad = await admin.identities.testToken(await issuer.sign({ aud: 'other' }));
    expect(bad).toMatchObject({ accepted: null, problem: 'unexpected "aud" claim value' });
  });

  test('people can ask how to log in before they have a token', async () => {
    const stranger = await clientOf({});
    expect(await stranger.identities.loginOptions()).toEqual([
      { issuer: 'corp', url: issuer.url, publicClientSecret: '', groupsClaim: 'groups', clientId: 'env-cli-login', scopes: [] },
    ]);
  });

  test('a blocked person is refused at once, and accepted again after the block', async () => {
    const dave = await clientOf({ credentials: () => issuer.sign({ sub: 'dave', groups: ['shop'] }) });
    await dave.environments.get('shop/prod');
    await admin.identities.limitIdentity({ subject: 'corp:dave', blocked: true, issuedAfter: null });
    await expect(dave.environments.get('shop/prod')).rejects.toMatchObject({ reason: 'TOKEN_REJECTED' });
    await admin.identities.limitIdentity({ subject: 'corp:dave', blocked: false, issuedAfter: null });
    await dave.environments.get('shop/prod');
  });
});

test('after a block of older certificates, a new one is accepted if it starts at its creation', async () => {
  await grant('eve', 'viewer', 'shop/');
  const old = await clientOf(await certificateOf('eve'));
  const watch = old.environments.watch({ prefix: 'shop/' });
  await watch.started;
  const issuedAfter = new Date();
  await admin.identities.limitIdentity({ subject: 'eve', blocked: false, issuedAfter });
  await expect(watch.next()).rejects.toMatchObject({ reason: 'IDENTITY_BLOCKED' });
  const backdated = await clientOf(await certificateOf('eve', '--renew'));
  await expect(backdated.environments.get('shop/prod')).rejects.toMatchObject({
    reason: 'IDENTITY_BLOCKED',
    message: expect.stringContaining(issuedAfter.toISOString()),
  });
  const eve = await clientOf(await certificateOf('eve', '--renew', '--start-now'));
  expect((await eve.environments.get('shop/prod')).environment.name).toBe('shop/prod');
});

test('no token reaches the log of a member', async () => {
  const token = await issuer.sign({ sub: 'mallory', aud: 'other' });
  const mallory = await clientOf({ credentials: async () => token });
  await expect(mallory.environments.get('shop/prod')).rejects.toMatchObject({ reason: 'TOKEN_REJECTED' });
  for (const { log } of cluster.members) expect(log).not.toMatch(/envcli_|eyJ[\w-]+\.eyJ/);
});
