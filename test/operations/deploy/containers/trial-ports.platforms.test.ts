import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { type ClientHttp2Session, connect as connectHttp2, type IncomingHttpHeaders, type OutgoingHttpHeaders } from 'node:http2';

import { create, type DescMethod, toBinary } from '@bufbuild/protobuf';
import { WatchRequestSchema } from '@env-cli/wire';
import { expect, test } from '@jest/globals';
import { parse } from 'yaml';

import { apiServices } from '../../../../apps/server/src/calls/rights/rules.ts';
import { framed } from '../../../api/http/requests.ts';
import { useCluster } from '../../../kit/cluster.ts';
import { atEnd } from '../../../kit/lifetime.ts';

const trial = parse(readFileSync('deploy/compose.yaml', 'utf8')) as { 'x-member': { environment: Record<string, string> } };
const methods = apiServices.flatMap((service) => service.methods);
const certificates = trial['x-member'].environment['ENV_CLI_SECURITY_CLIENT_CERTIFICATES'];
// Like the members of deploy/compose.yaml, this one has TLS. Its ports stay closed even with access control off.
const {
  client: admin,
  addresses,
  origins,
  pem,
} = await useCluster({ tls: true, http: true, memberFlags: () => [`--client-certificates=${certificates}`] });
await admin.environments.set('shop', { LOG_LEVEL: 'info' }, { createIfAbsent: true });
const grpc = connectHttp2(`https://${addresses}`, { ca: readFileSync(pem('ca')) });
const http = connectHttp2(origins[0]!, { ca: readFileSync(pem('ca')) });
for (const session of [grpc, http]) atEnd(() => session.destroy());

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

test('without an identity, the gRPC port of the trial cluster tells only how to log in', async () => {
  const headers = { 'content-type': 'application/grpc', te: 'trailers' };
  const served = await exceptions('16', (path) => statusOf(grpc, { ...headers, ':path': path }, framed(new Uint8Array())));
  // Watch refuses the empty request as invalid, and checks the identity for each watch.
  expect(served).toEqual({
    'Access/LoginOptions': '0',
    'Environments/Watch': '3',
    'People/LogIn': '3',
    'People/PasskeyChallenge': '9',
  });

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
  expect(served).toEqual({
    'Access/LoginOptions': '200',
    'Environments/Pipeline': '501',
    'Environments/Watch': '501',
    'People/LogIn': '400',
    'People/PasskeyChallenge': '400',
  });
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
