import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { dirname } from 'node:path';

import { type Client, connect, type GrantKey } from '@env-cli/client';
import { until } from '@env-cli/support/testing';
import { beforeAll, describe, expect, test } from '@jest/globals';

import { TestIssuer } from '../../../libs/security/identity/src/testing/test-issuer.ts';
import { useCluster } from '../../kit/cluster.ts';
import { closedAtEnd } from '../../kit/lifetime.ts';

const cluster = await useCluster({ members: 3, tls: true, admin: 'alice', flags: ['--level-raise-after=0s'] });
const { client: admin, processes, pem } = cluster;
const caFile = pem('ca');
const clientOf = cluster.as(null).client;

/** An issuer with a real HTTPS server, whose certificate the CA of the cluster signed. */
const issuerServer = createServer(
  { key: readFileSync(pem('member-1-key')), cert: readFileSync(pem('member-1')) },
  (request, response) => {
    issuer.load(`${issuer.url}${request.url}`).then(
      (document) => response.end(JSON.stringify(document)),
      () => response.writeHead(404).end(),
    );
  },
);
await once(closedAtEnd(issuerServer).listen(0, '127.0.0.1'), 'listening');
const issuer: TestIssuer = await TestIssuer.start(`https://127.0.0.1:${(issuerServer.address() as AddressInfo).port}`);

/** Connects with a new certificate, which has these flags of `certs user`. */
async function certified(user: string, ...flags: string[]): Promise<Client> {
  await cluster.admin.run(['certs', 'user', user, '--directory', dirname(caFile), ...flags]);
  return await cluster.as(user).client({ lazy: false });
}

const grant = (subject: string, role: GrantKey['role'], environments: string): Promise<unknown> =>
  admin.access.change([{ give: { subject, role, namespace: 'default', environments } }]);

await until(async () => (await admin.cluster.status()).featureLevel >= 3);
await cluster.admin.runAll('create shop/prod PORT=80', 'create bank/prod PORT=81');

test('a client without a certificate and without a token can connect, but every call is refused', async () => {
  const stranger = await clientOf({ lazy: false });
  await expect(stranger.environments.get('shop/prod')).rejects.toMatchObject({ reason: 'UNIDENTIFIED' });
  expect(await stranger.identities.loginOptions()).toEqual([]);
});

describe('a token of a service', () => {
  test('it has only the rights of the service, on every member', async () => {
    await grant('service:default/shop/api', 'editor', 'shop/');
    const { token, id } = await admin.identities.createToken('shop/api', { reason: 'for the tests' });
    for (const { apiAddress } of processes.members) {
      const api = closedAtEnd(
        await connect(apiAddress, { tls: { caFile }, credentials: async () => token, followLeader: false }),
      );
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
    for (const { apiAddress } of processes.members) {
      const source = () => issuer.sign({ groups: ['shop', 'others'] });
      const bob = closedAtEnd(await connect(apiAddress, { tls: { caFile }, credentials: source, followLeader: false }));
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
    const stranger = await clientOf({ lazy: false });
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
  const old = await certified('eve');
  const watch = old.environments.watch({ prefix: 'shop/' });
  await watch.started;
  const issuedAfter = new Date();
  await admin.identities.limitIdentity({ subject: 'eve', blocked: false, issuedAfter });
  await expect(watch.next()).rejects.toMatchObject({ reason: 'IDENTITY_BLOCKED' });
  const backdated = await certified('eve', '--renew');
  await expect(backdated.environments.get('shop/prod')).rejects.toMatchObject({
    reason: 'IDENTITY_BLOCKED',
    message: expect.stringContaining(issuedAfter.toISOString()),
  });
  const eve = await certified('eve', '--renew', '--start-now');
  expect((await eve.environments.get('shop/prod')).environment.name).toBe('shop/prod');
});

test('no token reaches the log of a member', async () => {
  const token = await issuer.sign({ sub: 'mallory', aud: 'other' });
  const mallory = await clientOf({ credentials: async () => token });
  await expect(mallory.environments.get('shop/prod')).rejects.toMatchObject({ reason: 'TOKEN_REJECTED' });
  for (const { log } of processes.members) expect(log).not.toMatch(/envcli_|eyJ[\w-]+\.eyJ/);
});
