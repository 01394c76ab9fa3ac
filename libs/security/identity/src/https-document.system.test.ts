import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { TestProxy } from '@env-cli/http/testing';
import { afterAll, beforeAll, expect, test } from '@jest/globals';

import { loadJson } from './https-document.ts';

let server: Server;
let address = '';
let ca = '';

beforeAll(async () => {
  const folder = mkdtempSync(join(tmpdir(), 'env-cli-https-'));
  const key = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-noenc', '-keyout', 'key.pem'];
  const names = ['-subj', '/CN=issuer', '-addext', 'subjectAltName=IP:127.0.0.1', '-out', 'ca.pem'];
  execFileSync('openssl', ['req', '-x509', ...key, ...names], { cwd: folder, stdio: ['ignore', 'ignore', 'pipe'] });
  ca = readFileSync(join(folder, 'ca.pem'), 'utf8');
  server = createServer({ cert: ca, key: readFileSync(join(folder, 'key.pem')) }, ({ url }, response) => {
    if (url === '/moved') response.writeHead(302, { location: '/keys' });
    response.end({ '/large': `"${'x'.repeat(1_048_576)}"`, '/page': '<html>' }[url ?? ''] ?? '{"keys":[]}');
  });
  rmSync(folder, { recursive: true });
  await new Promise<void>((ready) => server.listen(0, '127.0.0.1', ready));
  address = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
});
afterAll(() => new Promise((closed) => server.close(closed)));

test('a document is loaded from a server with a certificate of the given CA', async () => {
  expect(await loadJson(`${address}/keys`, ca)).toEqual({ keys: [] });
});

test.each([
  ['/moved', 'the server returned the status 302'],
  ['/large', 'the response has more than 1 MiB'],
  ['/page', 'the document is not JSON'],
])('the document at %s is refused: %s', async (path, problem) => {
  await expect(loadJson(`${address}${path}`, ca)).rejects.toThrow(problem);
});

test('a server with a certificate of an unknown CA is refused', async () => {
  await expect(loadJson(`${address}/keys`, '')).rejects.toThrow('the certificate of the server is not trusted');
});

test('a document is not loaded without TLS', async () => {
  await expect(loadJson(address.replace('https', 'http'), '')).rejects.toThrow('must start with https://');
});

test('a document is loaded through HTTPS_PROXY, and a refusal of the proxy names NO_PROXY', async () => {
  const proxy = await TestProxy.start();
  const { env } = process;
  process.env = { ...proxy.env };
  try {
    expect(await loadJson(`${address}/keys`, ca)).toEqual({ keys: [] });
    expect(proxy.reached).toEqual([new URL(address).host]);
    proxy.refusal = 403;
    await expect(loadJson(`${address}/keys`, ca)).rejects.toThrow('add 127.0.0.1 to NO_PROXY');
  } finally {
    process.env = env;
    proxy.close();
  }
});
