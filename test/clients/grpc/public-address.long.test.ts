import { readFileSync } from 'node:fs';
import type { ClientHttp2Session } from 'node:http2';
import { dirname } from 'node:path';

import { eventually, until } from '@env-cli/support/testing';
import { beforeAll, expect, jest, test } from '@jest/globals';

import { useBesideFlood } from '../../api/proxy/grpc-flood.ts';
import { NestClient } from '../../api/proxy/nest-client.ts';
import { openProxySession } from '../../api/proxy/raw-callers.ts';
import { exampleOf, type ProxyName, proxyNames, type RealProxy } from '../../api/proxy/real-proxies.ts';
import { Program } from '../../kit/program.ts';
import { describeWhere, missingOf } from '../../support/capability.ts';
import { blocksOf } from '../../support/page-blocks.ts';
import { envWith } from './page.ts';
import { type PublicServer, usePublicServer } from './public-server.ts';
import { grpcurl, pathOf } from './tools.ts';

jest.setTimeout(300_000);

const tool = pathOf(grpcurl());
const [whoAmI] = blocksOf('docs/operate/reverse-proxy.md', 'gRPC');

/** The examples of the manual without their route for gRPC. */
const withoutRoute: Readonly<Record<ProxyName, RegExp>> = {
  Caddy: /^.*@grpc.*\n/gm,
  nginx: /return 418;/,
  Traefik: /^ {4}env-cli-grpc:\n(?: {6}.*\n)+/m,
};

const commandFor = (method: string, request: object): string =>
  whoAmI!.input.replace(
    / env.example.com.*/s,
    ` -d '${JSON.stringify(request)}' env.example.com:443 envcli.v1.Environments/${method}`,
  );

describeWhere(
  'gRPC at the HTTPS address of one server',
  tool === null ? 'it needs grpcurl' : missingOf('micromamba', 'dpkg', 'jq'),
  () => {
    let world: PublicServer;
    const proxies = {} as Record<ProxyName, RealProxy>;

    function shell(proxy: RealProxy, line: string, token = world.token): Program {
      const env = { ...envWith(dirname(tool!)), SSL_CERT_FILE: proxy.caFile, ENV_CLI_TOKEN: token };
      return new Program(['bash', '-o', 'pipefail', '-c', line.replace('env.example.com:443', `localhost:${proxy.port}`)], {
        env,
      });
    }
    /** Traefik loads its routes after it has opened its port. */
    const untilOutput = (proxy: RealProxy, text: string): Promise<unknown> =>
      eventually(
        text,
        async () => {
          expect((await shell(proxy, whoAmI!.input).result()).output).toContain(text);
          return true;
        },
        30_000,
      );

    beforeAll(async () => {
      world = await usePublicServer();
      for (const name of proxyNames) proxies[name] = await world.behind(name);
    });

    test.each(proxyNames)('grpcurl writes, reads and watches through %s, and is told that it needs a token', async (name) => {
      const [proxy, environment] = [proxies[name], `grpcurl/${name.toLowerCase()}`];
      expect(await shell(proxy, whoAmI!.input).result()).toMatchObject({ exitCode: 0, stdout: whoAmI!.output });
      const set = { variables: [{ name: 'A', value: 'first' }], createIfAbsent: true };
      await shell(proxy, commandFor('Write', { operations: [{ environment, set }] })).waitFor('"changed": true');
      await shell(proxy, commandFor('Get', { name: environment })).waitFor('"value": "first"');
      const watch = shell(proxy, `exec ${commandFor('Watch', { watchId: 1, start: { name: environment } })}`);
      await watch.waitFor('"started"');
      await world.admin.run(`set ${environment} A=second`);
      await watch.waitFor('"value": "second"');
      expect((await shell(proxy, whoAmI!.input, '').result()).stderr).toMatch(/Unauthenticated.*does not prove who sends it/);
    });

    test.each(proxyNames)('%s without its route for gRPC gives an error that names the cause', async (name) => {
      const proxy = await world.behind(name);
      await proxy.reconfigure(exampleOf(name, [world.server.proxy.upstreamPort]).replace(withoutRoute[name], ''));
      await untilOutput(proxy, 'the proxy passes gRPC as HTTP/1.1');
      await expect(new NestClient(proxy, world.token).get('any')).rejects.toThrow('the proxy passes gRPC as HTTP/1.1');
    });

    test('nginx without HTTP/2 gives the error that the page explains', async () => {
      const proxy = await world.behind('nginx');
      await proxy.reconfigure(exampleOf('nginx', [world.server.proxy.upstreamPort]).replace(' http2;', ';'));
      expect((await shell(proxy, whoAmI!.input).result()).stderr).toContain('no application protocol');
    });

    test.each(proxyNames)('beside a flood of anonymous calls through %s, no call or watch of a service fails', async (name) => {
      const [proxy, environment] = [proxies[name], `flood/${name.toLowerCase()}`];
      const client = new NestClient(proxy, world.token);
      const watch = client.watch({ name: environment, startRevision: await client.set(environment, '0') });
      let [session, count]: [ClientHttp2Session | null, number] = [null, 0];
      // The proxies end the connection of a client that cancels this many calls.
      const openSession = (): ClientHttp2Session =>
        session === null || session.closed || session.destroyed
          ? (session = openProxySession(`https://localhost:${proxy.port}`, { ca: readFileSync(proxy.caFile) }))
          : session;
      const use = async (): Promise<void> => {
        await client.set(environment, String(++count));
        expect(await client.get(environment)).toBe(String(count));
      };
      expect(await useBesideFlood(use, { session: openSession, headers: {}, count: 3_000 })).toBeGreaterThan(1);
      await until(() => watch.values.length > count || watch.error !== null);
      expect(watch).toMatchObject({ error: null, values: Array.from({ length: count + 1 }, (_, at) => String(at)) });
    });

    test('a watch without changes outlasts the default timeouts of all proxies, which are at most 60 s', async () => {
      const clients = proxyNames.map((name) => new NestClient(proxies[name], world.token));
      const startRevision = await clients[0]!.set('silent', 'before');
      const watches = clients.map((client) => client.watch({ name: 'silent', startRevision }));
      // The start, the change, and a report of progress every 10 s.
      await eventually('70 s without a change', () =>
        watches.every(({ messageCount, error }) => messageCount >= 9 || error !== null),
      );
      await clients[0]!.set('silent', 'after');
      await until(() => watches.every(({ values, error }) => values.length === 2 || error !== null));
      expect(watches).toMatchObject(proxyNames.map(() => ({ error: null, values: ['before', 'after'] })));
    });

    test('a watch fails when the server stops or is killed, and continues from its token', async () => {
      const clients = proxyNames.map((name) => new NestClient(proxies[name], world.token));
      for (const signal of ['SIGTERM', 'SIGKILL'] as const) {
        const name = signal.toLowerCase();
        const start = { name, startRevision: await clients[0]!.set(name, 'before') };
        const watches = clients.map((client, at) => client.watch(start, { endsRequest: proxyNames[at] === 'Traefik' }));
        await until(() => watches.every(({ values }) => values.length === 1));
        await world.server.program.stop(signal);
        await until(() => watches.every(({ error }) => error !== null));
        await world.server.start();
        await world.admin.run(`set ${name} A=after`);
        const resumed = clients.map((client, at) => client.watch({ ...start, resumeToken: watches[at]!.resumeToken }));
        await until(() => resumed.every(({ values, error }) => values.length > 0 || error !== null));
        expect(resumed).toMatchObject(proxyNames.map(() => ({ error: null, values: ['after'] })));
      }
    });
  },
);
