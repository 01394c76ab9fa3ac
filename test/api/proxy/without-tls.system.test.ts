import { expect, test } from '@jest/globals';

import { useCluster } from '../../kit/cluster.ts';
import { allowFailedAttempts, forbidFailedAttempts } from '../../kit/failed-attempts.ts';
import { userAt } from '../../kit/user.ts';
import { FakeProxy } from './fake-proxy.ts';
import { useProxiedCluster } from './proxied-cluster.ts';
import { callRaw, forwardedFor, openRawSession, sendPlain } from './raw-callers.ts';

forbidFailedAttempts();

const proxied = forwardedFor('203.0.113.7');

const { cluster, addService } = await useProxiedCluster({ access: false });
const trial = await useCluster({ http: true, flags: ['--http-local-only'] });
const origin = cluster.origins[0]!;
await cluster.client.environments.create('shop/dev', { variables: { LEVEL: 'info' } });

test('at a member without TLS, a request from the proxy needs an identity, also with the header and the token of a trial', async () => {
  const headers = { ...proxied, 'x-env-cli': 'true' };
  const responses = [
    await sendPlain(`${origin}/v1/environments/shop/dev`, headers),
    await sendPlain(`${origin}/v1/secret/data/shop/dev`, { ...headers, 'x-vault-token': 'trial' }),
    await sendPlain(`${origin}/envcli.v1.Environments/List`, headers, { body: '{}' }),
  ];
  expect(responses.map(({ body }) => /UNIDENTIFIED|TOKEN_REJECTED/.test(body))).toEqual([true, true, true]);
});

test('at a member without TLS, the console behind the proxy needs a login', async () => {
  const { body } = await sendPlain(`${origin}/login/state`, proxied, { body: '{}' });
  expect(JSON.parse(body)).toMatchObject({ mode: 'login', loggedIn: false });
});

test.each(['Environments/Get', 'Environments/List', 'Cluster/Status'])(
  'at a member without TLS, %s in a WebSocket needs an identity',
  async (method) => {
    expect(await callRaw(await openRawSession(origin, proxied), method)).toContain('does not prove who sends it');
  },
);

test('a caller in a WebSocket cannot claim that a member has forwarded its call', async () => {
  const claim = { 'env-cli-forwarded-by': '1', 'env-cli-principal': 'admin' };
  expect(await callRaw(await openRawSession(origin, proxied), 'Cluster/Status', claim)).toMatch(/forwarded/);
});

test('a member without TLS and without the option refuses a WebSocket, and names the option', async () => {
  allowFailedAttempts();
  const proxy = await FakeProxy.start();
  proxy.upstreamPort = Number(new URL(trial.origins[0]!).port);
  const { stderr } = await userAt(proxy.url, { ENV_CLI_CA: proxy.caFile }).attempt('list');
  expect(stderr).toContain('Set http.plain_from_proxy');
});

test('doctor reports a member without TLS also through its proxy', async () => {
  const ops = await addService('ops', 'admin');
  expect((await ops.attempt('doctor -o json')).stdout).toContain('tls-off');
});

const list = (sent: object): Promise<unknown> =>
  sendPlain(`${trial.origins[0]}/envcli.v1.Environments/List`, { ...sent }, { body: '{}' });

test.each([{ 'x-forwarded-proto': 'https' }, { 'x-forwarded-for': '203.0.113.7' }, { 'x-real-ip': '203.0.113.7' }])(
  'a member that only loopback protects refuses a request with %j',
  async (headers) => {
    expect(await list(headers)).toEqual({ status: 400, body: expect.stringContaining('Set http.plain_from_proxy') });
    expect(await list({})).toMatchObject({ status: 200 });
  },
);
