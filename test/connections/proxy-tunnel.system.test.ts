import { once } from 'node:events';
import { mkdtempDisposableSync, readFileSync } from 'node:fs';
import { createServer, get } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TLSSocket } from 'node:tls';

import { expect, test } from '@jest/globals';

import { TestAuthority } from '../../apps/server/src/testing/certificates.ts';
import { TestProxy } from '../../libs/http/src/testing/index.ts';
import { TunnelAgent } from '../../libs/http/src/tunnel-agent.ts';

test('a request gets its tunnel only after the TLS handshake, whose bytes Node.js would take for a stray response', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'env-cli-tunnel-'));
  const { caFile, certFile, keyFile } = new TestAuthority(folder.path, 'tunnel').issue('server', 'IP:127.0.0.1');
  await using server = createServer({ cert: readFileSync(certFile), key: readFileSync(keyFile) }, (_request, response) =>
    response.end(),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const proxy = await TestProxy.start();
  const agent = new TunnelAgent(proxy.env, { ca: readFileSync(caFile) });
  try {
    const request = get({ host: '127.0.0.1', port: (server.address() as AddressInfo).port, agent });
    const [{ authorized }] = (await once(request, 'socket')) as [TLSSocket];
    await once(request, 'response');
    expect([authorized, proxy.reached.length]).toEqual([true, 1]);
  } finally {
    agent.destroy();
    proxy.close();
  }
});
