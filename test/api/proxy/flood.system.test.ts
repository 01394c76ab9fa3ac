import { once } from 'node:events';
import { connect } from 'node:net';

import { createServiceToken } from '@env-cli/identity';
import { expect, test } from '@jest/globals';

import { TestIssuer } from '../../../libs/security/identity/src/testing/test-issuer.ts';
import { writeIn } from '../../kit/folder.ts';
import { atEnd } from '../../kit/lifetime.ts';
import { useProxiedCluster } from './proxied-cluster.ts';
import { callRaw, forwardedFor, openRawSession, sendPlain } from './raw-callers.ts';

const connectionsMax = 400;
/** Each kind of the flood has this many callers, and each makes this many attempts. */
const [callerCount, attemptCount] = [12, 40];

const { cluster, anonymous, addService } = await useProxiedCluster({ flags: [`--connections-max=${connectionsMax}`] });
const origin = cluster.origins[0]!.replace('https:', 'http:');
const values = `${origin}/v1/environments/shop/dev`;
const service = await addService('web', 'developer shop/');
const issuer = await TestIssuer.start();
const keys = writeIn(cluster.folder, 'keys.json', JSON.stringify(issuer.keySet));
await cluster.admin.runAll(
  `issuer create ci --url ${issuer.url} --keys ${keys} --audience env-cli --subject {sub}`,
  'access grant ci:job consumer shop/',
  'create shop/dev',
);
const signed = await issuer.sign({});

/** The ways of callers without an identity. `headers` name the address of the caller. */
const attempts: readonly ((headers: Record<string, string>, n: number) => Promise<unknown>)[] = [
  (headers) => sendPlain(values, headers),
  (headers) => sendPlain(values, { ...headers, authorization: `Bearer ${createServiceToken().text}` }),
  (headers, n) => sendPlain(values, { ...headers, authorization: `Bearer ${signed.slice(0, -12)}${1_000_000 + n}AAAAA` }),
  (headers, n) => sendPlain(`${origin}/envcli.v1.Environments/Write`, headers, { body: `{"reason":"${n}"}` }),
  (headers, n) => sendPlain(`${origin}/login/token`, headers, { body: `{"token":"${n}"}` }),
  async (headers) => callRaw(await openRawSession(origin, headers), 'Sessions/Open'),
  () => {
    const socket = connect(Number(new URL(origin).port), '127.0.0.1').on('error', () => {});
    atEnd(() => socket.destroy());
    socket.write('GET /v1/environments/shop/dev HTTP/1.1\r\n');
    return once(socket, 'connect');
  },
];

async function metric(name: string): Promise<number> {
  const { metricsHost, metricsPort } = cluster.processes.member(1);
  const text = await (await fetch(`http://${metricsHost}:${metricsPort}/metrics`)).text();
  return Number(new RegExp(`^env_cli_${name} (.*)`, 'm').exec(text)![1]);
}

test('beside a flood of anonymous requests and upgrades, no call of a service fails, and the state and the log do not grow', async () => {
  const client = await service.client();
  const use = async (): Promise<void> => {
    // These requests have no retry, and the address of half of the flood.
    for (const token of [service.env['ENV_CLI_TOKEN'], await issuer.sign({ sub: 'job' })])
      expect(await sendPlain(values, { ...forwardedFor('127.0.0.1'), authorization: `Bearer ${token}` })).toMatchObject({
        status: 200,
      });
    await client.environments.get('shop/dev');
    await service.run('get shop/dev');
  };
  await use();
  const before = { status: await cluster.client.cluster.status(), log: cluster.processes.member(1).log };
  let [sentCount, isOver] = [0, false];
  const callers = attempts.flatMap((attempt) =>
    Array.from({ length: callerCount }, async (_, at) => {
      for (let count = 0; count < attemptCount; count++) {
        const n = sentCount++;
        // The member ends anonymous requests to make space.
        await attempt(forwardedFor(at % 2 === 0 ? '127.0.0.1' : `198.51.${n >> 8}.${n & 255}`), n).catch(() => {});
      }
    }),
  );
  void Promise.all(callers).then(() => (isOver = true));
  // oxlint-disable-next-line no-unmodified-loop-condition
  while (!isOver) await use();
  expect(await metric('client_connections_evicted_total')).toBeGreaterThan(0);
  expect(await metric('http_unproven_evicted_total')).toBeGreaterThan(0);
  // The member has entries of its own, such as those for its hashes.
  expect((await cluster.client.cluster.status()).commitIndex - before.status.commitIndex).toBeLessThan(attemptCount);
  expect(cluster.processes.member(1).log.slice(before.log.length)).toBe('');
  expect((await anonymous.attempt('get shop/dev')).stderr).toContain('does not prove who sends it');
});
