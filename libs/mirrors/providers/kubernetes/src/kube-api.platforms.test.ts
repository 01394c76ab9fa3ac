import { once } from 'node:events';
import type { RequestListener } from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';

import { selfSigned } from '@env-cli/http/testing';
import { expect, test } from '@jest/globals';

import { KubeApi } from './kube-api.ts';

const identity = selfSigned('IP:127.0.0.1');

async function callTo(listener: RequestListener): Promise<unknown> {
  const server = createServer(identity, listener).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const api = new KubeApi({
    server: `https://127.0.0.1:${(server.address() as AddressInfo).port}`,
    serverName: '',
    proxyEnv: {},
    identity: async () => ({ ca: identity.cert }),
    renew: () => false,
  });
  try {
    return await api.send({ method: 'GET', path: '/', doing: 'reading' }, new AbortController().signal);
  } finally {
    api.close();
    server.close();
  }
}

test('a response of more than 64 MiB ends the call as connection-lost', async () => {
  await expect(callTo((_request, response) => response.end(`"${'x'.repeat(64 * 1_048_576 - 1)}"`))).rejects.toMatchObject({
    class: 'connection-lost',
    message: 'reading: the response has more than 64 MiB',
  });
});

test.each([
  [401, 'unavailable'],
  [403, 'unavailable'],
  [429, 'throttled'],
])('a delivery is tried again after the status %d, which a starting API server returns', async (status, failure) => {
  const call = callTo((_request, response) => response.writeHead(status, { 'retry-after': '2' }).end('{}'));
  await expect(call).rejects.toMatchObject({ class: failure, retryAfterMs: 2_000 });
});
