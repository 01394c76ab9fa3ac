import { once } from 'node:events';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';

import { selfSigned, TestProxy } from '@env-cli/http/testing';
import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { Connection } from './connection.ts';

const identity = selfSigned('IP:127.0.0.1');
const server = createServer(identity, ({ url, headers }, response) => {
  if (headers.authorization === 'Bearer expired') response.writeHead(401);
  if (url === '/busy') response.writeHead(429, { 'retry-after': '3' });
  response.end('"ä"\n');
});
let proxy: TestProxy;

beforeAll(async () => {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  proxy = await TestProxy.start();
});
afterAll(() => {
  proxy.close();
  server.close().closeAllConnections();
});

/** `tokens`: the token for the first call, and the results of its renewals. */
function connectionOf(proxyEnv: Readonly<Record<string, string>>, tokens: string[] = ['valid']): Connection {
  const address = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const access = {
    server: address,
    serverName: '',
    proxyEnv,
    identity: async () => ({ ca: identity.cert, token: tokens[0]! }),
    renew: () => tokens.length > 1 && tokens.shift() !== undefined,
  };
  return new Connection(access, () => {});
}

test('the operator reaches the API server through HTTPS_PROXY, unless a range in NO_PROXY contains it', async () => {
  const request = { method: 'GET', path: '/' } as const;
  expect(await connectionOf({ ...proxy.env, no_proxy: '127.0.0.0/8' }).call(request)).toBe('ä');
  expect(proxy.reached).toEqual([]);
  const events: unknown[] = [];
  for await (const event of connectionOf(proxy.env).lines(request, { timeoutMs: 60_000 }, () => {})) events.push(event);
  expect([events, proxy.reached.length]).toEqual([['ä'], 1]);
});

test('a refusal of the API server has the wait that Retry-After requests', async () => {
  await expect(connectionOf({}).call({ method: 'GET', path: '/busy' })).rejects.toMatchObject({
    status: 429,
    retryAfterMs: 3_000,
  });
});

test('a call with expired credentials is repeated once with new ones', async () => {
  const request = { method: 'GET', path: '/' } as const;
  expect(await connectionOf({}, ['expired', 'valid']).call(request)).toBe('ä');
  await expect(connectionOf({}, ['expired']).call(request)).rejects.toMatchObject({ status: 401 });
  await expect(connectionOf({}, ['expired', 'expired', 'valid']).call(request)).rejects.toMatchObject({ status: 401 });
});
