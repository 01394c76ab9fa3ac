import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer as createHttpServer, type RequestListener } from 'node:http';
import { createServer as createHttpsServer } from 'node:https';
import { type AddressInfo, connect, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { pipeline } from 'node:stream';
import { promisify } from 'node:util';

import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';

import { TestAuthority } from '../../apps/server/src/testing/certificates.ts';

/** A host name that does not exist. Only a request through the proxy succeeds. */
const host = 'aws.nowhere.test';

describe('connections to AWS through a proxy', () => {
  const reached: string[] = [];
  let proxy: Server;
  let proxyUrl: string;
  let folder: string;
  let ca: TestAuthority;
  let endpoint: Server;
  let endpointPort: number;

  beforeAll(() => {
    folder = mkdtempSync(join(tmpdir(), 'env-cli-aws-'));
    ca = new TestAuthority(folder, 'company-ca');
  });
  afterAll(() => rmSync(folder, { recursive: true }));
  beforeEach(async () => {
    reached.length = 0;
    const { certFile, keyFile } = ca.issue('endpoint', `DNS:${host}`);
    endpoint = createHttpsServer({ cert: readFileSync(certFile!), key: readFileSync(keyFile!) }, denying('the endpoint'));
    endpointPort = await listening(endpoint);
    proxy = createHttpServer((request, response) => {
      reached.push(request.url ?? '');
      denying('the proxy')(request, response);
    });
    proxy.on('connect', ({ url = '' }, client) => {
      reached.push(url);
      const upstream = connect(Number(url.split(':')[1]), '127.0.0.1', () => client.write('HTTP/1.1 200 OK\r\n\r\n'));
      // Either side may end the connection at any time, and then the other one ends as well.
      pipeline(client, upstream, client, () => {});
    });
    proxyUrl = `http://127.0.0.1:${await listening(proxy)}`;
  });
  afterEach(() => {
    proxy.close();
    endpoint.close();
  });

  test('HTTPS_PROXY is used for TLS endpoints, also with a certificate of a CA in NODE_EXTRA_CA_CERTS', async () => {
    const env = { HTTPS_PROXY: proxyUrl, NODE_EXTRA_CA_CERTS: ca.caFile };
    expect(await failureAt(`https://${host}:${endpointPort}`, env)).toContain('AccessDenied');
    // A denied read of parameters is repeated once without decryption.
    expect(reached).toEqual([`${host}:${endpointPort}`, `${host}:${endpointPort}`]);
  });

  test('an untrusted certificate is reported with a solution', async () => {
    const failure = await failureAt(`https://${host}:${endpointPort}`, { HTTPS_PROXY: proxyUrl });
    expect(failure).toContain('the certificate of the server is not trusted');
    expect(failure).toContain('NODE_EXTRA_CA_CERTS');
  });

  test('HTTP_PROXY is used for endpoints without TLS', async () => {
    expect(await failureAt(`http://${host}`, { HTTP_PROXY: proxyUrl })).toContain('AccessDenied');
    expect(reached).toEqual([`http://${host}/`, `http://${host}/`]);
  });

  test('the ranges in NO_PROXY are reached without a proxy', async () => {
    const direct = createHttpServer(denying('the endpoint'));
    const url = `http://127.0.0.1:${await listening(direct)}`;
    expect(await failureAt(url, { HTTP_PROXY: proxyUrl, NO_PROXY: '<-loopback>,127.0.0.0/8' })).toContain('AccessDenied');
    expect(reached).toEqual([]);
    direct.close();
  });

  test('a proxy that rejects connections is reported', async () => {
    proxy.removeAllListeners('connect');
    proxy.on('connect', (_, client) => client.end('HTTP/1.1 407 Proxy Authentication Required\r\ncontent-length: 0\r\n\r\n'));
    expect(await failureAt(`https://${host}`, { HTTPS_PROXY: proxyUrl })).toContain('in HTTPS_PROXY does not connect');
  });
});

/** Responds like AWS when a policy forbids a call. */
function denying(who: string): RequestListener {
  const body = `<ErrorResponse><Error><Code>AccessDenied</Code><Message>${who} says no</Message></Error></ErrorResponse>`;
  return (_, response) => void response.writeHead(403, { 'content-type': 'text/xml', connection: 'close' }).end(body);
}

/** Returns the error of the first call of a mirror to an endpoint. */
async function failureAt(url: string, env: Readonly<Record<string, string>>): Promise<string> {
  const program = resolve('test/mirrors/read-once-child.ts');
  const args = ['--conditions=@env-cli/source', '--disable-warning=ExperimentalWarning', program, url];
  const { stdout } = await promisify(execFile)(process.execPath, args, { env: { PATH: process.env['PATH'], ...env } });
  return stdout;
}

async function listening(server: Server): Promise<number> {
  await new Promise<void>((ready) => server.listen(0, '127.0.0.1', () => ready()));
  return (server.address() as AddressInfo).port;
}
