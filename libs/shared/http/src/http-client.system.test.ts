import { once } from 'node:events';
import { createServer, type RequestListener, type Server } from 'node:http';
import { createServer as createSecureServer, get, type ServerOptions } from 'node:https';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';

import { afterEach, beforeEach, expect, test } from '@jest/globals';

import { fetchOf } from './fetch.ts';
import { HttpClient } from './http-client.ts';
import type { HttpError } from './http-error.ts';
import type { HttpRequest } from './messages.ts';
import type { ProxyEnvironment } from './proxy.ts';
import { selfSigned, TestProxy } from './testing/index.ts';

const identity = selfSigned('DNS:server.test,IP:127.0.0.1,IP:192.0.2.1');
const caller = selfSigned('DNS:caller.test');
const tls = { ca: identity.cert };
const names = { ca: 'THE_CA', clientCertificate: 'THE_CERT', serverName: 'THE_NAME' };

const closing: (() => void)[] = [];
let proxy: TestProxy;
beforeEach(async () => void (proxy = await TestProxy.start()));
afterEach(() => [() => proxy.close(), ...closing.splice(0)].forEach((close) => close()));

const echo: RequestListener = (request, response) =>
  void text(request).then((body) => response.end(`${request.method} ${request.url} ${body}`.trim()));

async function portOf(server: Server): Promise<number> {
  closing.push(() => server.close().closeAllConnections());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return (server.address() as AddressInfo).port;
}
const secure = (options: ServerOptions = {}): Promise<number> => portOf(createSecureServer({ ...identity, ...options }, echo));
const plain = async (listener: RequestListener = echo): Promise<string> =>
  `http://127.0.0.1:${await portOf(createServer(listener))}`;

function clientOf(env: ProxyEnvironment = {}): HttpClient {
  const client = new HttpClient({ env, names });
  closing.push(() => client.close());
  return client;
}
const bodyOf = async (request: HttpRequest, client = clientOf()): Promise<string> => String((await client.send(request)).body);
const errorOf = (request: HttpRequest, env: ProxyEnvironment = {}): Promise<string> =>
  bodyOf(request, clientOf(env)).catch(({ failure, message }: HttpError) => `${failure}: ${message}`);

test('a path is sent unchanged, and the body of a DELETE arrives', async () => {
  expect(await bodyOf({ url: await plain(), path: '/a/../b?c', method: 'DELETE', body: 'ä' })).toBe('DELETE /a/../b?c ä');
});

test('calls with TLS share one tunnel, and the proxy gets its password', async () => {
  const port = await secure();
  const client = clientOf({ HTTPS_PROXY: proxy.url.replace('http://', 'ann:p%40ss@') });
  for (const path of ['/1', '/2'])
    expect(await bodyOf({ url: `https://server.test:${port}${path}`, tls }, client)).toBe(`GET ${path}`);
  expect(proxy.reached).toEqual([`server.test:${port}`]);
  expect(proxy.authorizations).toEqual([`Basic ${btoa('ann:p@ss')}`]);
});

test('a call without TLS goes to HTTP_PROXY with its whole URL', async () => {
  const url = `${(await plain()).replace('127.0.0.1', 'server.test')}/a?b`;
  expect(await bodyOf({ url }, clientOf({ HTTP_PROXY: proxy.url }))).toBe('GET /a?b');
  expect(proxy.reached).toEqual([url]);
});

test('a range in NO_PROXY is reached directly', async () => {
  const client = clientOf({ ...proxy.env, NO_PROXY: '<-loopback>,127.0.0.0/8' });
  expect(await bodyOf({ url: `https://127.0.0.1:${await secure()}`, tls }, client)).toBe('GET /');
  expect(proxy.reached).toEqual([]);
});

test('the agent for an SDK uses the proxy', async () => {
  const url = `https://server.test:${await secure()}/sdk`;
  const [response] = await once(get(url, { agent: clientOf(proxy.env).agentFor(url), ...tls }), 'response');
  expect(await text(response)).toBe('GET /sdk');
  expect(proxy.reached).toHaveLength(1);
});

test.each([
  ['https', 403, 'does not connect to server.test (HTTP 403): check the proxy'],
  ['https', 407, 'does not connect to server.test (HTTP 407): check the user and the password in the variable'],
  ['http', 407, 'does not connect to server.test (HTTP 407): check the user and the password in the variable'],
])('a proxy that refuses a call with %s by the status %d is named without its password', async (scheme, status, problem) => {
  proxy.refusal = status;
  const variable = `${scheme.toUpperCase()}_PROXY`;
  expect(await errorOf({ url: `${scheme}://server.test` }, { [variable]: proxy.url.replace('//', '//ann:hunter2@') })).toBe(
    `proxy: the proxy ${proxy.url} in ${variable} ${problem}, or add server.test to NO_PROXY to connect directly`,
  );
});

test.each(['https', 'http'])('a stopped proxy is not reported as a stopped server for %s', async (scheme) => {
  const { env } = proxy;
  proxy.close();
  expect(await errorOf({ url: `${scheme}://server.test` }, env)).toMatch(/^proxy: .* cannot be reached \(ECONNREFUSED\)/);
});

test('a proxy with TLS is not trusted by the CA of the server', async () => {
  const secureProxy = await TestProxy.start(identity);
  closing.push(() => secureProxy.close());
  expect(await errorOf({ url: 'https://server.test', tls }, secureProxy.env)).toMatch(/^proxy: .*SELF_SIGNED/);
});

test('a call ends in time while the proxy is silent, and names the proxy', async () => {
  const silent = createServer().on('connect', (_, socket) => closing.push(() => socket.destroy()));
  const env = { HTTPS_PROXY: `127.0.0.1:${await portOf(silent)}` };
  expect(await errorOf({ url: 'https://server.test', timeoutMs: 20 }, env)).toMatch(
    /^timeout: .* 0.02 s.*add server.test to NO_PROXY/,
  );
});

test.each([false, true])('the certificate of a server is verified (through a proxy: %s)', async (isProxied) => {
  const url = `https://127.0.0.1:${await secure()}`;
  const env = isProxied ? proxy.env : {};
  expect(await errorOf({ url }, env)).toMatch(/^untrusted-server: .* not trusted .* THE_CA/);
  for (const serverName of ['other.test', '192.0.2.2']) {
    expect(await errorOf({ url, tls: { ...tls, serverName } }, env)).toMatch(
      /^untrusted-server: .* another host name .* THE_NAME/,
    );
  }
  for (const serverName of ['', 'server.test', '192.0.2.1'])
    expect(await errorOf({ url, tls: { ...tls, serverName } }, env)).toBe('GET /');
  expect(await errorOf({ url, tls: { ...tls, cert: caller.cert, key: identity.key } }, env)).toMatch(
    /^tls: .* cannot be used .* THE_CERT/,
  );
  expect(proxy.reached).toHaveLength(isProxied ? 7 : 0);
});

test('a tunnel does not accept the certificate of another host', async () => {
  expect(await errorOf({ url: `https://192.0.2.2:${await secure()}`, tls }, proxy.env)).toMatch(
    /^untrusted-server: .* another host/,
  );
});

test.each(['TLSv1.2', 'TLSv1.3'] as const)('a missing client certificate has its own error with %s', async (maxVersion) => {
  const url = `https://127.0.0.1:${await secure({ requestCert: true, ca: caller.cert, maxVersion })}`;
  expect(await errorOf({ url, tls })).toMatch(/^client-certificate: .*requires a client certificate .*: set THE_CERT$/);
  expect(await bodyOf({ url, tls: { ...tls, ...caller } })).toBe('GET /');
});

test('a server without TLS and a failed name lookup have their own errors', async () => {
  expect(await errorOf({ url: (await plain()).replace('http', 'https') })).toMatch(/^tls: TLS failed/);
  expect(clientOf().explain({ code: 'EAI_AGAIN' }, 'https://server.test/path')).toMatchObject({
    failure: 'name-lookup',
    message: 'the name server.test cannot be resolved (EAI_AGAIN): check the address and DNS',
  });
});

test('an endless response ends at the limit of its size, and a stalled response at the limit of its time', async () => {
  const url = await plain((_, response) => void response.write('x'.repeat(11)));
  expect(await errorOf({ url, responseBytesMax: 10 })).toBe('too-large: the response has more than 10 bytes');
  expect(await errorOf({ url, timeoutMs: 50 })).toBe('timeout: there was no response within 0.05 s');
});

test.each([
  ['ends early', 'content-length: 9\r\n\r\npart', /^connection/],
  ['has a broken chunk', 'transfer-encoding: chunked\r\n\r\n1\r\na\r\nx', /^connection/],
  ['is complete but too large', 'content-length: 6\r\n\r\nlonger', /^too-large/],
])('a response that %s is an error', async (_fault, rest, error) => {
  const url = await plain(({ socket }) => void socket.end(`HTTP/1.1 200 OK\r\n${rest}`));
  expect(await errorOf({ url, responseBytesMax: 5 })).toMatch(error);
});

test('the error for too many open files names the limit', () => {
  expect(clientOf().explain({ code: 'EMFILE' }, 'http://server.test').message).toContain('ulimit -n');
});

test('a signal ends a stream whose response has no length', async () => {
  const stop = new AbortController();
  const url = await plain(({ socket }) => void socket.write('HTTP/1.1 200 OK\r\n\r\nfirst'));
  const { body } = await clientOf().open({ url, signal: stop.signal });
  const reading = async (): Promise<void> => {
    for await (const chunk of body) stop.abort(chunk);
  };
  await expect(reading()).rejects.toMatchObject({ failure: 'aborted' });
  expect(await errorOf({ url, signal: stop.signal })).toMatch(/^aborted/);
});

test('a header with a line break is not quoted', async () => {
  expect(await errorOf({ url: await plain(), headers: { token: 'hunter2\n' } })).toBe(
    'connection: a header contains a forbidden character (ERR_INVALID_CHAR): check the token',
  );
});

test('fetch sends a form, and does not follow a redirect', async () => {
  const fetch = fetchOf(clientOf());
  const url = await plain((request, response) =>
    echo(request, response.writeHead(302, { location: request.headers['content-type'] })),
  );
  const response = await fetch(url, { method: 'POST', body: new URLSearchParams({ a: 'b c' }) });
  expect([response.status, await response.text()]).toEqual([302, 'POST / a=b+c']);
  expect(response.headers.get('location')).toContain('x-www-form-urlencoded');
});
