import { join } from 'node:path';

import { connect, type EnvCliError } from '@env-cli/client';
import { selfSigned, TestProxy } from '@env-cli/http/testing';
import { until } from '@env-cli/support/testing';
import { afterEach, describe, expect, test } from '@jest/globals';

import { allowFailedAttempts, forbidFailedAttempts } from '../../kit/failed-attempts.ts';
import { writeIn } from '../../kit/folder.ts';
import { closedAtEnd } from '../../kit/lifetime.ts';
import type { Program } from '../../kit/program.ts';
import type { User } from '../../kit/user.ts';
import { useProxiedCluster } from './proxied-cluster.ts';

forbidFailedAttempts();

const { cluster, proxy, anonymous, addService } = await useProxiedCluster();
const service = await addService('web', 'developer shop/');
const client = await service.client();
await cluster.client.environments.create('shop/dev', { variables: { LEVEL: 'info' } });

afterEach(() => {
  Object.assign(proxy, { headers: {}, localAddress: '127.0.0.1', gateway: () => null });
});

const failureOf = (call: Promise<unknown>): Promise<EnvCliError> =>
  call.then(
    () => Promise.reject(new Error('the call has succeeded')),
    (error: EnvCliError) => error,
  );

const outputOf = async (program: Program): Promise<string> => (await program.result()).expecting(0, 'the program').stdout;

async function valuesOf(name: string): Promise<Record<string, unknown>> {
  const { environment } = await client.environments.get(name);
  return Object.fromEntries(environment.variables.map((each) => [each.name, each.value]));
}

const whoAmI = async (user: User): Promise<string | null> => (await (await user.client()).access.whoAmI()).principal;

test('a service reads and writes through a proxy, and never moves to the address of the leader', async () => {
  for (let count = 0; count < 20; count++) await client.environments.set('shop/dev', { COUNT: String(count) });
  expect((await valuesOf('shop/dev'))['COUNT']).toBe('19');
  expect(client.parts.members.current?.address).toBe(proxy.url);
});

test('a write that needs many messages of the WebSocket arrives whole', async () => {
  const variables = Object.fromEntries(Array.from({ length: 20 }, (_, at) => [`LARGE_${at}`, String(at % 10).repeat(30_000)]));
  const updates = Object.entries(variables).map(([name, value]) => [name, { value, noGuess: true }] as const);
  await client.environments.create('shop/large', { variables: Object.fromEntries(updates) });
  expect(await valuesOf('shop/large')).toEqual(variables);
});

test('a watch loses no event when the proxy ends its connections', async () => {
  const { header } = await cluster.client.environments.create('shop/watched');
  const watch = client.environments.watch({ prefix: 'shop/watched', startRevision: header.revision + 1 });
  const values: unknown[] = [];
  await cluster.client.environments.set('shop/watched', { STEP: '1' });
  for await (const event of watch) {
    if (event.kind !== 'changes') continue;
    values.push(...event.changes.map(({ variables }) => variables[0]?.after?.value));
    if (values.length === 3) break;
    proxy.cut();
    await cluster.client.environments.set('shop/watched', { STEP: String(values.length + 1) });
  }
  expect(values).toEqual(['1', '2', '3']);
});

test('a client that was connected waits for a proxy that shows another certificate while it starts', async () => {
  allowFailedAttempts();
  await client.environments.get('shop/dev');
  const restarted = proxy.restartWithOtherCertificate();
  expect((await valuesOf('shop/dev'))['LEVEL']).toBe('info');
  await restarted;
});

test('the audit log has the address that a trusted proxy names', async () => {
  proxy.headers = { 'x-forwarded-for': '198.51.100.9, 203.0.113.7' };
  await cluster.client.environments.create('shop/audited', { variables: { KEY: { value: 'not-real', secret: true } } });
  await service.run('export shop/audited --reveal');
  const address = await until(async () => {
    for await (const { records } of cluster.client.access.audit({ environment: 'shop/audited', verb: 'reveal' }))
      if (records.length > 0) return records[0]!.address;
    return false;
  });
  expect(address).toMatch(/^203\.0\.113\.7\b/);
});

test('a program ends by itself while its client is idle, and not before its call has ended', async () => {
  const stdout = await outputOf(service.spawn('get shop/dev LEVEL'));
  expect(stdout).toContain('info');
  const code = `import { connect } from '@env-cli/client';
    const client = await connect(process.env.ENV_CLI_ENDPOINT, { credentials: 'auto', tls: { caFile: process.env.ENV_CLI_CA } });
    console.log((await client.access.whoAmI()).principal);`;
  const program = service.start([process.execPath, '--conditions=@env-cli/source', '--input-type=module', '--eval', code]);
  expect(await outputOf(program)).toContain('service:default/web');
});

test.each(['http', 'https'])('a client reaches an https:// address through the %s proxy in HTTPS_PROXY', async (scheme) => {
  const certificate = selfSigned('IP:127.0.0.1');
  const outgoing = closedAtEnd(await TestProxy.start(scheme === 'https' ? certificate : undefined));
  const env = { ...outgoing.env, NODE_EXTRA_CA_CERTS: writeIn(cluster.folder, 'outgoing.pem', certificate.cert) };
  await outputOf(service.spawn('get shop/dev LEVEL', { env }));
  expect(outgoing.reached).toContain(new URL(proxy.url).host);
});

test('without a given CA, a client trusts those of the system', async () => {
  allowFailedAttempts();
  const user = service.with({ env: { ENV_CLI_CA: '' } });
  await outputOf(user.spawn('get shop/dev LEVEL', { env: { SSL_CERT_FILE: proxy.caFile } }));
  const { stderr } = await user.spawn('get shop/dev LEVEL', { env: { SSL_CERT_FILE: join(cluster.folder, 'none') } }).result();
  expect(stderr).toContain('the certificate of the server is not trusted');
});

test('a gateway admits a client that sends its headers, even if one of them is Authorization', async () => {
  proxy.gateway = ({ headers }) =>
    headers.authorization === 'Basic eDp5' ? null : 'HTTP/1.1 401 -\r\ncontent-length: 0\r\n\r\n';
  const admitted = await service.client({ headers: { Authorization: 'Basic eDp5' } });
  for (let count = 0; count < 40; count++) expect((await admitted.access.whoAmI()).principal).toBe('service:default/web');
});

describe('each mistake on the way names its cause, without a wait for the timeout', () => {
  const redirect = 'HTTP/1.1 302 -\r\nlocation: https://login.example.com/start?secret=1\r\ncontent-length: 0\r\n\r\n';
  test.each([
    ['a proxy without WebSockets', { headers: { upgrade: undefined, connection: 'close' } }, 'does not pass WebSockets'],
    ['a missing X-Forwarded-Proto', { headers: { 'x-forwarded-proto': undefined } }, 'has no header X-Forwarded-Proto'],
    ['a hop without TLS', { headers: { 'x-forwarded-proto': 'http, https' } }, 'was not encrypted'],
    ['an untrusted proxy', { localAddress: '127.0.0.2' }, 'does not trust 127.0.0.2 as a proxy'],
    ['a browser', { headers: { origin: 'https://example.com' } }, 'a browser cannot open this WebSocket'],
    ['a redirect to a login page', { gateway: () => redirect }, 'redirects to https://login.example.com (HTTP 302)'],
    ['a login page', { gateway: () => 'HTTP/1.1 200 -\r\ncontent-length: 6\r\n\r\n<html>' }, 'a login page or another program'],
  ])('a client learns of %s', async (_, mistake, cause) => {
    allowFailedAttempts();
    Object.assign(proxy, mistake);
    const options = { tls: { caFile: proxy.caFile }, connectTimeoutMs: 3_600_000 };
    const { reason, message, failedConnections } = await failureOf(connect(proxy.url, options));
    expect([reason, failedConnections[0]?.problem]).toEqual(['UNREACHABLE', 'proxy']);
    expect(message).toContain(cause);
  });
});

test('a caller without a token has no identity', async () => {
  expect((await failureOf(whoAmI(anonymous))).reason).toBe('UNIDENTIFIED');
});

test('a caller with a deleted token learns that, and not that the connection has failed', async () => {
  const { id, token } = await cluster.client.identities.createToken('web');
  await cluster.client.identities.deleteToken(id);
  expect((await failureOf(whoAmI(anonymous.with({ env: { ENV_CLI_TOKEN: token } })))).reason).toBe('TOKEN_REJECTED');
});
