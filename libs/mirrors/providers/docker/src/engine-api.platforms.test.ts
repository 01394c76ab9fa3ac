import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer as createHttpServer, type RequestListener, type Server } from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TLSSocket } from 'node:tls';

import { TestProxy } from '@env-cli/http/testing';
import { afterEach, describe, expect, test } from '@jest/globals';

import type { MemberEnvironment } from './engine-address.ts';
import { EngineApi } from './engine-api.ts';

let servers: Server[] = [];
afterEach(() => {
  for (const server of servers) server.close();
  servers = [];
});

async function listening(server: Server): Promise<number> {
  servers.push(server);
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  return (server.address() as AddressInfo).port;
}

async function sendTo(port: number, certificates: string | null, env: MemberEnvironment = {}): Promise<unknown> {
  const api = new EngineApi({ kind: 'tcp', host: '127.0.0.1', port, certificates }, env);
  try {
    return await api.send({ method: 'GET', path: '/secrets', doing: 'listing secrets' }, new AbortController().signal);
  } finally {
    api.close();
  }
}

describe('failed calls of the engine', () => {
  test.each([
    ['GET', '/secrets?filters=x', 'GET /secrets'],
    ['POST', '/secrets/create', 'POST /secrets/create'],
    ['DELETE', '/configs/k3j4', 'DELETE /configs/*'],
  ] as const)('a test names the denied call %s %s as %s', async (method, path, permission) => {
    const port = await listening(createHttpServer((_request, response) => response.writeHead(403).end()));
    const api = new EngineApi({ kind: 'tcp', host: '127.0.0.1', port, certificates: null }, {});
    const sent = api.send({ method, path, doing: 'calling' }, new AbortController().signal).finally(() => api.close());
    await expect(sent).rejects.toMatchObject({ permission });
  });

  test.each([
    ['no manager', 503, '{"message":"hunter2"}', 'unavailable', 'the engine is not a manager of a Swarm'],
    ['no permission', 403, 'Forbidden', 'refused', 'the member has no permission for it'],
    ['a fault', 500, '{"message":"hunter2"}', 'unavailable', 'the engine has a temporary fault'],
    ['a page of a proxy', 200, '<html>hunter2</html>', 'connection-lost', 'the response is not from a Docker engine'],
  ])('%s ends the call with its class, and without the text of the response', async (_title, status, text, failure, problem) => {
    const respond: RequestListener = (_request, response) => response.writeHead(status).end(text);
    const port = await listening(createHttpServer(respond));
    const message = expect.stringMatching(new RegExp(`^listing secrets: ${problem}(?!.*hunter2)`));
    await expect(sendTo(port, null)).rejects.toMatchObject({ class: failure, message });
  });

  test.each([429, 503])('the status %d passes the delay of Retry-After to the mirror worker', async (status) => {
    const respond: RequestListener = (_request, response) => response.writeHead(status, { 'retry-after': '2' }).end();
    await expect(sendTo(await listening(createHttpServer(respond)), null)).rejects.toMatchObject({ retryAfterMs: 2_000 });
  });

  test('a service that changed meanwhile is a conflict, although the engine reports an internal error', async () => {
    const text = '{"message":"rpc error: code = Unknown desc = update out of sequence"}';
    const port = await listening(createHttpServer((_request, response) => response.writeHead(500).end(text)));
    expect(await sendTo(port, null)).toEqual({ status: 409, body: null });
  });
});

/** Responds with the name in the certificate of the client. */
const sendClientName: RequestListener = ({ socket }, response) => {
  response.end(JSON.stringify((socket as TLSSocket).getPeerCertificate().subject.CN));
};

test('over TLS, the member shows its certificate, and accepts only an engine that its CA has signed', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'env-cli-engine-api-'));
  const create = (name: string) => {
    const request = ['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-noenc', '-subj', `/CN=${name}`];
    const files = ['-addext', 'subjectAltName=IP:127.0.0.1', '-keyout', 'key.pem', '-out', 'cert.pem'];
    execFileSync('openssl', [...request, ...files], { cwd: folder, stdio: 'ignore' });
    return { key: readFileSync(join(folder, 'key.pem'), 'utf8'), cert: readFileSync(join(folder, 'cert.pem'), 'utf8') };
  };
  const [engine, other, member] = ['engine', 'other', 'member'].map(create);
  const files = { 'ca.pem': engine!.cert, 'cert.pem': member!.cert, 'key.pem': member!.key };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  const options = { requestCert: true, ca: member!.cert };
  const port = await listening(createServer({ ...engine, ...options }, sendClientName));
  const strange = await listening(createServer({ ...other, ...options }, sendClientName));
  const plain = await listening(createHttpServer((_request, response) => response.end('[]')));
  const proxy = await TestProxy.start();
  try {
    expect(await sendTo(port, folder, proxy.env)).toEqual({ status: 200, body: 'member' });
    // Only the call with TLS uses the proxy.
    expect(await sendTo(plain, null, proxy.env)).toEqual({ status: 200, body: [] });
    expect(proxy.reached).toEqual([`127.0.0.1:${port}`]);
    await expect(sendTo(strange, folder)).rejects.toMatchObject({ class: 'unavailable' });
  } finally {
    proxy.close();
    rmSync(folder, { recursive: true });
  }
});
