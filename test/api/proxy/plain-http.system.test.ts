import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { request } from 'node:http';
import { type ClientHttp2Session, connect, type IncomingHttpHeaders } from 'node:http2';
import { setImmediate as nextTurn } from 'node:timers/promises';

import { expect, test } from '@jest/globals';

import { limits } from '../../../libs/api/http-api/src/limits.ts';
import { useCluster } from '../../kit/cluster.ts';
import { forbidFailedAttempts } from '../../kit/failed-attempts.ts';
import { atEnd } from '../../kit/lifetime.ts';
import { useProxiedCluster } from './proxied-cluster.ts';
import { callRaw, forwardedFor, openRawSession, sendPlain } from './raw-callers.ts';

forbidFailedAttempts();

const proxied = forwardedFor('203.0.113.7');

const { cluster, addService } = await useProxiedCluster();
const origin = cluster.origins[0]!.replace('https:', 'http:');
const values = `${origin}/v1/environments/shop/dev`;
const service = await addService('web', 'consumer shop/');
const token = { authorization: `Bearer ${service.env['ENV_CLI_TOKEN']}` };
await cluster.client.environments.create('shop/dev', { variables: { LEVEL: 'info' } });

test.each(['https', 'wss', 'https, https'])('a token counts if a trusted proxy says X-Forwarded-Proto: %s', async (scheme) => {
  const { status, body } = await sendPlain(values, { ...token, 'x-forwarded-proto': scheme, host: 'any-upstream-name' });
  expect([status, JSON.parse(body)]).toEqual([200, { LEVEL: 'info' }]);
});

test.each([
  ['without X-Forwarded-Proto', {}, '127.0.0.1', 'has no header X-Forwarded-Proto'],
  ['that was not encrypted', { 'x-forwarded-proto': 'http' }, '127.0.0.1', 'was not encrypted'],
  ['with forged headers from another address', forwardedFor('127.0.0.1'), '127.0.0.2', 'does not trust 127.0.0.2'],
])('each route refuses a request with a valid token %s', async (_, headers, localAddress, cause) => {
  const vault = { 'x-vault-token': service.env['ENV_CLI_TOKEN'] };
  const all = { ...token, ...vault, ...headers };
  const responses = [
    await sendPlain(values, all, { localAddress }),
    await sendPlain(`${origin}/v1/secret/data/shop/dev`, all, { localAddress }),
    await sendPlain(`${origin}/console/`, all, { localAddress }),
    await sendPlain(`${origin}/envcli.v1.Access/WhoAmI`, all, { localAddress, body: '{}' }),
    await sendPlain(`${origin}/login/state`, all, { localAddress, body: '{}' }),
  ];
  for (const response of responses) expect(response).toEqual({ status: 400, body: expect.stringContaining(cause) });
});

test('a probe of a load balancer needs no header', async () => {
  expect((await sendPlain(`${origin}/readyz`, {}, { localAddress: '127.0.0.2' })).status).toBe(200);
});

test('a request that offers another upgrade is served as an ordinary one', async () => {
  const offer = { connection: 'Upgrade, HTTP2-Settings', upgrade: 'h2c', 'http2-settings': '' };
  expect((await sendPlain(values, { ...token, ...proxied, ...offer })).status).toBe(200);
});

test('a WebSocket ends after a few calls without an identity, and one with a token does not', async () => {
  const [anonymous, proven] = [await openRawSession(origin, proxied), await openRawSession(origin, { ...proxied, ...token })];
  for (let count = 0; count <= limits.unprovenWebSocketCallsMax; count++) {
    await callRaw(anonymous, 'Access/WhoAmI');
    expect(await callRaw(proven, 'Access/WhoAmI', token)).toBe('OK');
  }
  expect(await callRaw(anonymous, 'Access/LoginOptions')).toBe('ended');
});

test('the address with the most anonymous WebSockets loses its oldest one, and another address keeps its own', async () => {
  const other = await openRawSession(origin, forwardedFor('198.51.100.1'));
  const oldest = await openRawSession(origin, proxied);
  const ended = new Promise((resolve) => oldest.once('close', resolve));
  for (let count = 0; count < limits.unprovenWebSocketsMax; count++) await openRawSession(origin, proxied);
  await ended;
  expect(await callRaw(other, 'Access/LoginOptions')).toBe('OK');
});

test('anonymous requests that never send their bodies replace each other, and a service at their address is served', async () => {
  const headers = { ...proxied, 'content-type': 'application/json', 'content-length': limits.smallBodyBytesMax };
  const stalled = Array.from({ length: limits.unprovenRequestsMax + 1 }, () => {
    const sent = request(`${origin}/envcli.v1.Access/WhoAmI`, { method: 'POST', headers, agent: false });
    atEnd(() => sent.destroy());
    sent.write('{');
    return new Promise((resolve) => sent.on('error', () => resolve('evicted')).on('response', () => resolve('timed out')));
  });
  expect(await Promise.race(stalled)).toBe('evicted');
  expect((await sendPlain(values, { ...token, ...proxied })).status).toBe(200);
});

test('a member with TLS at its HTTP port serves a WebSocket itself, where a certificate is no identity', async () => {
  const direct = await useCluster({ access: true, http: true });
  const env = { ENV_CLI_ENDPOINT: direct.origins[0]! };
  const client = await (await direct.addService('web')).with({ env }).client();
  expect((await client.access.whoAmI()).principal).toBe('service:default/web');
  const withCertificate = await direct.admin.with({ env }).client();
  await expect(withCertificate.access.whoAmI()).rejects.toMatchObject({ reason: 'UNIDENTIFIED' });
});

test('many valid requests that wait together for the check of their token are all served', async () => {
  const direct = await useCluster({ access: true, http: true });
  const { env } = await direct.addService('web', 'consumer shop/');
  await direct.client.environments.create('shop/dev');
  const sessions = Array.from({ length: 15 }, () => connect(direct.origins[0]!, { ca: readFileSync(direct.pem('ca')) }));
  for (const session of sessions) atEnd(() => session.destroy());
  await Promise.all(sessions.map((session) => once(session, 'remoteSettings')));
  const headers = { ':path': '/v1/environments/shop/dev', authorization: `Bearer ${env['ENV_CLI_TOKEN']}` };
  const statusAt = async (session: ClientHttp2Session): Promise<unknown> =>
    ((await once(session.request(headers).resume(), 'response')) as [IncomingHttpHeaders])[0][':status'];
  // The stopped member finds all of them at once.
  direct.processes.signal(1, 'SIGSTOP');
  const statuses = sessions.flatMap((session) => Array.from({ length: limits.streamsMax }, () => statusAt(session)));
  await nextTurn();
  direct.processes.signal(1, 'SIGCONT');
  expect(new Set(await Promise.all(statuses))).toEqual(new Set([200]));
});
