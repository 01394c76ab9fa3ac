import { readFileSync } from 'node:fs';

import { parseConnection } from '@env-cli/connections';
import { expect, test } from '@jest/globals';

import { Page } from '../http/page.ts';
import { HttpUser } from '../http/requests.ts';
import { useCluster } from '../../kit/cluster.ts';
import { forbidFailedAttempts } from '../../kit/failed-attempts.ts';
import { User } from '../../kit/user.ts';
import { useProxiedCluster } from './proxied-cluster.ts';
import { forwardedFor } from './raw-callers.ts';

forbidFailedAttempts();

const { cluster, proxy, addService } = await useProxiedCluster();
const { host } = new URL(proxy.url);
const create = 'token create shop/web --read shop/prod -o connection';
await cluster.client.environments.create('shop/prod', { variables: { LEVEL: 'info' } });

/** Reads as a program on a machine whose system trusts the CA of the proxy. */
async function levelThrough(line: string): Promise<string> {
  const program = new User().spawn('get shop/prod LEVEL', { env: { ENV_CLI_CONNECTION: line, SSL_CERT_FILE: proxy.caFile } });
  return (await program.result()).expecting(0, 'get').stdout.trim();
}

test('a connection that is created through the proxy names only its URL, and has no CA', async () => {
  const creator = (await addService('ops', 'maintainer shop/')).with({ env: { ENV_CLI_CA: '', SSL_CERT_FILE: proxy.caFile } });
  const { stdout: line } = (await creator.spawn(create).result()).expecting(0, create);
  expect(parseConnection(line, 'it')).toMatchObject({ endpoints: [host], urls: [proxy.url], webSocket: true, tls: true, ca: '' });
  expect(await levelThrough(line)).toBe('info');
});

test.each([
  ['its URL', () => `--program-endpoint ${proxy.url}`],
  ['its port for both kinds of clients', () => `--program-endpoint ${host} --program-url ${proxy.url}`],
])('an administrator at the gRPC port creates a connection for the proxy with %s', async (_, flags) => {
  const { stdout: line } = await cluster.admin.run(`${create} ${flags()}`);
  expect(parseConnection(line, 'it')).toMatchObject({ webSocket: true, systemCas: true });
  expect(await levelThrough(line)).toBe('info');
});

test('a connection for the gRPC port never names the HTTP port that takes only requests from the proxy', async () => {
  const { stdout: line } = await cluster.admin.run(create);
  expect(parseConnection(line, 'it')).toMatchObject({ endpoints: [cluster.addresses], urls: [proxy.url], systemCas: true });
});

test('a client of the URL sends its token to no address that a member names', async () => {
  const client = await (await addService('viewer')).client();
  await expect(client.cluster.status({ address: cluster.addresses })).rejects.toThrow('does not connect to single members');
});

test('a member with TLS names its public URL to a console that has come through the proxy, and else its own address', async () => {
  const own = await useCluster({ access: true, http: true, flags: ['--http-public-url=https://env.example.com'] });
  const page = new Page(new HttpUser(own.origins[0]!, { ca: readFileSync(own.pem('ca'), 'utf8') }));
  await page.call('/login/token', { token: (await own.addService('web')).env['ENV_CLI_TOKEN'] });
  const wayFor = async (headers: Record<string, string>): Promise<unknown[]> => [
    (await page.call('/login/state', {}, headers)).json['endpoint'],
    (await page.call('/login/ca', {}, headers)).json['pem'],
  ];
  expect(await wayFor(forwardedFor('203.0.113.7'))).toEqual(['https://env.example.com', '']);
  expect(await wayFor({})).toEqual([own.addresses, expect.stringContaining('CERTIFICATE')]);
});
