import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { type ClientHttp2Session, connect as connectHttp2, type IncomingHttpHeaders, type OutgoingHttpHeaders } from 'node:http2';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { create, type DescMethod, toBinary } from '@bufbuild/protobuf';
import { type Client, connect } from '@env-cli/client';
import { WatchRequestSchema } from '@env-cli/wire';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { parse } from 'yaml';

import { apiServices } from '../../../apps/server/src/calls/rights/rules.ts';
import { freePorts } from '../../../apps/server/src/testing/free-ports.ts';
import { framed } from '../../http/requests.ts';
import { LocalCluster } from '../../support/cluster.ts';

const trial = parse(readFileSync('deploy/compose.yaml', 'utf8')) as { 'x-member': { environment: Record<string, string> } };
const methods = apiServices.flatMap((service) => service.methods);
const folder = mkdtempSync(join(tmpdir(), 'trial-ports-'));
const pem = (name: string): string => join(folder, 'certs', `${name}.pem`);
let cluster: LocalCluster;
let admin: Client;
let grpc: ClientHttp2Session;
let http: ClientHttp2Session;

/** Returns the status of gRPC, or else that of HTTP. A stream over HTTP has its refusal in the body, which counts as 401. */
function statusOf(session: ClientHttp2Session, headers: OutgoingHttpHeaders, body?: string | Buffer): Promise<string> {
  return new Promise((resolve, reject) => {
    const received: IncomingHttpHeaders = {};
    const stream = session.request({ ...headers, ':method': body ? 'POST' : 'GET' }, { endStream: !body });
    for (const event of ['response', 'trailers']) stream.on(event, (more: object) => Object.assign(received, more));
    let text = '';
    stream.on('data', (chunk: Buffer) => (text += chunk.toString('latin1'))).on('error', reject);
    stream.on('close', () => {
      const isRefusedStream = /^.{5}\{"error":\{"code":"unauthenticated"/s.test(text);
      resolve(isRefusedStream ? '401' : String(received['grpc-status'] ?? received[':status']));
    });
    stream.end(body);
  });
}

/** The methods whose status differs from the given one. */
async function exceptions(
  refusal: string,
  call: (path: string, method: DescMethod) => Promise<string>,
): Promise<Record<string, string>> {
  const statuses: Record<string, string> = {};
  for (const method of methods)
    statuses[`${method.parent.name}/${method.name}`] = await call(`/${method.parent.typeName}/${method.name}`, method);
  return Object.fromEntries(Object.entries(statuses).filter(([, status]) => status !== refusal));
}

// Like the members of deploy/compose.yaml, this one has TLS, and access control is off.
beforeAll(async () => {
  execFileSync(process.execPath, ['apps/cli/bin/env-cli.js', 'certs', 'create', join(folder, 'certs')], { stdio: 'pipe' });
  const [port] = await freePorts(1);
  const certificates = trial['x-member'].environment['ENV_CLI_SECURITY_CLIENT_CERTIFICATES'];
  cluster = await LocalCluster.start({
    memberCount: 1,
    flags: [`--tls-ca=${pem('ca')}`, `--client-certificates=${certificates}`, `--http-listen=127.0.0.1:${port}`],
    memberFlags: () => [`--tls-cert=${pem('member-1')}`, `--tls-key=${pem('member-1-key')}`],
  });
  const tls = { caFile: pem('ca'), certFile: pem('user-admin'), keyFile: pem('user-admin-key') };
  admin = await connect(cluster.addresses, { tls, timeoutMs: 60_000, lazy: true });
  await admin.environments.write({
    operations: [{ kind: 'set', environment: 'shop', variables: { LOG_LEVEL: 'info' }, createIfAbsent: true }],
  });
  grpc = connectHttp2(`https://${cluster.addresses}`, { ca: readFileSync(pem('ca')) });
  http = connectHttp2(`https://127.0.0.1:${port}`, { ca: readFileSync(pem('ca')) });
});

afterAll(async () => {
  for (const session of [grpc, http]) session?.destroy();
  await admin?.close();
  await cluster?.close();
  rmSync(folder, { recursive: true });
});

test('without an identity, the gRPC port of the trial cluster tells only how to log in', async () => {
  const headers = { 'content-type': 'application/grpc', te: 'trailers' };
  const served = await exceptions('16', (path) => statusOf(grpc, { ...headers, ':path': path }, framed(new Uint8Array())));
  // Watch refuses the empty request as invalid, and checks the identity for each watch.
  expect(served).toEqual({ 'Access/LoginOptions': '0', 'Environments/Watch': '3' });

  const watch = create(WatchRequestSchema, {
    watchId: 1n,
    action: { case: 'start', value: { scope: { case: 'name', value: 'shop' } } },
  });
  const stream = grpc.request({ ...headers, ':method': 'POST', ':path': '/envcli.v1.Environments/Watch' });
  stream.write(framed(toBinary(WatchRequestSchema, watch)));
  expect(String(await once(stream, 'data'))).toContain('UNIDENTIFIED');
  stream.close();
});

test('without an identity, the HTTP port of the trial cluster tells only how to log in', async () => {
  const served = await exceptions('401', (path, { methodKind }) => {
    const [type, body] = methodKind === 'unary' ? ['json', '{}'] : ['connect+json', framed(Buffer.from('{}'))];
    return statusOf(http, { ':path': path, 'content-type': `application/${type}`, 'x-env-cli': 'true' }, body);
  });
  // HTTP has no streams of requests.
  expect(served).toEqual({ 'Access/LoginOptions': '200', 'Environments/Pipeline': '501', 'Environments/Watch': '501' });
});

test.each([
  ['/v1/environments/shop', '401', '403'],
  ['/v1/secret/data/shop', '403', '403'],
  ['/v1/secret/metadata/shop', '403', '403'],
])('%s needs an identity, and a token needs a grant', async (path, withoutIdentity, withoutGrant) => {
  const get = (headers: OutgoingHttpHeaders): Promise<string> =>
    statusOf(http, { ...headers, ':path': path, 'x-env-cli': 'true' });
  const service = path.slice(1);
  const { token } = await admin.identities.createToken(service);
  const identity = { authorization: `Bearer ${token}` };
  expect([await get({}), await get(identity)]).toEqual([withoutIdentity, withoutGrant]);
  const grant = { subject: `service:default/${service}`, role: 'consumer', namespace: 'default', environments: 'shop' } as const;
  await admin.access.change([{ give: grant }]);
  expect(await get(identity)).toBe('200');
});
