import { once } from 'node:events';
import { chmodSync, copyFileSync, readFileSync } from 'node:fs';
import { get as getPlain, type IncomingMessage } from 'node:http';
import { get as getSecure } from 'node:https';
import { text } from 'node:stream/consumers';
import type { TLSSocket } from 'node:tls';

import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';

import { useFolder } from '../../../../../test/kit/folder.ts';
import { TestAuthority } from '../../testing/certificates.ts';
import type { TlsPaths } from '../tls/tls-files.ts';
import { TlsIdentity } from '../tls/tls-identity.ts';
import { HttpListener } from './http.ts';

const folder = useFolder();
let authority: TestAuthority;
let paths: TlsPaths;
let identity: TlsIdentity;
let listener: HttpListener;
let port: number;

beforeAll(async () => {
  authority = new TestAuthority(folder, 'ca');
  paths = authority.issue('member-1', 'URI:env-cli://member/1,IP:127.0.0.1');
  chmodSync(paths.keyFile, 0o600);
  identity = new TlsIdentity(paths, { memberId: 1, log: () => undefined });
  listener = new HttpListener({
    host: '127.0.0.1',
    port: 0,
    tls: identity,
    metrics: () => Promise.resolve({ contentType: 'text/plain; version=0.0.4', text: 'env_cli_revision 7\n' }),
    live: () => ({ ok: true, why: 'alive' }),
    ready: () => ({ ok: false, why: 'starting' }),
  });
  port = await listener.listen();
});
afterAll(async () => {
  await listener.close();
  identity.stop();
});

/** Sends a request over HTTPS on a new connection without a client certificate. */
async function getOverHttps(path: string, ca: Buffer | undefined) {
  const request = getSecure({ host: '127.0.0.1', port, path, agent: false, ...(ca !== undefined && { ca }) });
  const [response] = (await once(request, 'response')) as [IncomingMessage];
  const { fingerprint256 } = (response.socket as TLSSocket).getPeerCertificate();
  return { status: response.statusCode, body: await text(response), fingerprint256 };
}

describe('/metrics and health checks of a member with a certificate', () => {
  test('/metrics and health checks use HTTPS with the certificate of the member and require no client certificate', async () => {
    const ca = readFileSync(authority.caFile);
    expect(await getOverHttps('/metrics', ca)).toMatchObject({ status: 200, body: 'env_cli_revision 7\n' });
    expect(await getOverHttps('/livez', ca)).toMatchObject({ status: 200, body: 'alive\n' });
    expect(await getOverHttps('/readyz', ca)).toMatchObject({ status: 503, body: 'starting\n' });
  });

  test('/metrics rejects plain HTTP, and clients that do not trust the CA reject its certificate', async () => {
    await expect(getOverHttps('/metrics', undefined)).rejects.toMatchObject({ code: 'UNABLE_TO_VERIFY_LEAF_SIGNATURE' });
    const plain = getPlain({ host: '127.0.0.1', port, path: '/metrics', agent: false });
    await expect(once(plain, 'response')).rejects.toMatchObject({ code: 'ECONNRESET' });
  });

  test('/metrics presents a renewed certificate after it was loaded', async () => {
    const ca = readFileSync(authority.caFile);
    const { fingerprint256: before } = await getOverHttps('/livez', ca);
    const next = authority.issue('next', 'URI:env-cli://member/1,IP:127.0.0.1');
    copyFileSync(next.keyFile, paths.keyFile);
    copyFileSync(next.certFile, paths.certFile);
    identity.reload();
    expect((await getOverHttps('/livez', ca)).fingerprint256).not.toBe(before);
  });
});
