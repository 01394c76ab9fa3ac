import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer, type IncomingHttpHeaders } from 'node:http';
import type { AddressInfo } from 'node:net';

import { formatConnection, parseConnection } from '@env-cli/connections';
import { selfSigned, TestProxy } from '@env-cli/http/testing';
import { afterEach, beforeAll, describe, expect, jest, test } from '@jest/globals';

import { allowFailedAttempts, forbidFailedAttempts } from '../../kit/failed-attempts.ts';
import { useFolder, writeIn } from '../../kit/folder.ts';
import { closedAtEnd } from '../../kit/lifetime.ts';
import { Program, type Result } from '../../kit/program.ts';
import { Driver, type Env, keyHash, type Line } from '../../clients/sdks/driver.ts';
import { buildDrivers, type Sdk, sdksMissing } from '../../clients/sdks/tools.ts';
import { describeWhere } from '../../support/capability.ts';
import { buildEnvCliRun } from '../../support/env-cli-run.ts';
import type { FakeProxy } from './fake-proxy.ts';
import { type ProxiedCluster, useProxiedCluster } from './proxied-cluster.ts';
import { gatewayResponse, usePublicConnection } from './public-connection.ts';

forbidFailedAttempts();

jest.setTimeout(120_000);

const responds = (...args: Parameters<typeof gatewayResponse>): Partial<FakeProxy> => ({
  gateway: () => gatewayResponse(...args),
});
const json = 'Content-Type: application/json';
const lastingMistakes: readonly (readonly [string, Partial<FakeProxy>, string])[] = [
  ['a missing X-Forwarded-Proto', { headers: { 'x-forwarded-proto': undefined } }, 'has no header X-Forwarded-Proto'],
  ['an untrusted proxy', { localAddress: '127.0.0.2' }, 'does not trust 127.0.0.2 as a proxy'],
  ['a redirect', responds(302, '', 'Location: https://localhost:1/?planted'), 'redirects to https://localhost:1 (HTTP 302)'],
  ['a login page', responds(200, '<html>planted'), 'in place of the member (HTTP 200)'],
  ['the 401 of a gateway', responds(401, '<html>planted'), 'in place of the member (HTTP 401)'],
  ['the 403 of a gateway with a code and no reason', responds(403, '{"code":"denied"}', json), 'member (HTTP 403)'],
  ['the 403 of a gateway with a reason of members', responds(403, '{"reason":"ACCESS_DENIED"}', json), 'member (HTTP 403)'],
];
const outages: typeof lastingMistakes = [
  ['the 502 of a proxy', responds(502, '<html>planted'), 'the proxy cannot reach a member (HTTP 502)'],
  ['the 503 of a proxy', responds(503), 'the proxy cannot reach a member (HTTP 503)'],
];

describeWhere('env-cli-run and the SDKs for Python and Go behind a proxy', sdksMissing, () => {
  let proxied: ProxiedCluster;
  let proxy: FakeProxy;
  let sdks: readonly Sdk[];
  let envCliRun: string;
  let env: Env;

  const repair = (): void => void Object.assign(proxy, { headers: {}, localAddress: '127.0.0.1', gateway: () => null });
  const start = (more: Env, ...args: readonly string[]): Program =>
    new Program([envCliRun, '--timeout=1h', ...args], { env: { ...env, ...more } });
  const run = (more: Env, ...args: readonly string[]): Promise<Result> => start(more, ...args).result();

  /** Only an error that is not retried ends a driver within the default time. */
  async function expectResults(more: Env, expected: object, args = ['load', 'shop/prod'], timeoutSeconds = 3600): Promise<void> {
    const results = await Promise.all(sdks.map((sdk) => Driver.result(sdk, { args, env: { ...env, ...more }, timeoutSeconds })));
    expect(results).toMatchObject([expected, expected]);
  }

  /** Only `localhost` in lower case is exempt from the proxy, so this name needs no other machine. */
  const host = (): string => `LocalHost:${new URL(proxy.url).port}`;

  const through = (outgoing: TestProxy, fields: object = {}): Env => ({
    ...connectionWith({ urls: [`https://${host()}`], ...fields }),
    HTTPS_PROXY: outgoing.url.replace('//', '//ann:planted%40@'),
  });

  function connectionWith(fields: object): Env {
    return { ENV_CLI_CONNECTION: formatConnection({ ...parseConnection(env['ENV_CLI_CONNECTION']!, 'it'), ...fields }) };
  }

  beforeAll(async () => {
    [sdks, envCliRun] = [await buildDrivers(useFolder()), await buildEnvCliRun()];
    proxied = await useProxiedCluster();
    proxy = proxied.proxy;
    env = await usePublicConnection(proxied);
  }, 900_000);

  afterEach(repair);

  describe('extra headers', () => {
    test('ENV_CLI_HEADERS replaces no header that a client needs', async () => {
      const seen: IncomingHttpHeaders[] = [];
      proxy.gateway = ({ headers }) => (seen.push(headers), null);
      const own = 'authorization Host Content-Type Content-Length Transfer-Encoding Accept-Encoding If-None-Match X-Env-Cli';
      const ENV_CLI_HEADERS = `${own.replaceAll(' ', '=planted,')}=planted,X-Gate=first,x-gate=last`;
      await expectResults({ ENV_CLI_HEADERS }, { keyHash });
      expect(seen).toMatchObject([{ 'x-gate': 'last' }, { 'x-gate': 'last' }]);
      expect(JSON.stringify(seen).includes('planted')).toBe(false);
    });

    test('an address without TLS and an agent get no extra header', async () => {
      const seen: IncomingHttpHeaders[] = [];
      const server = createServer(({ headers }, response) => (seen.push(headers), response.setHeader('ETag', '"1"').end('{}')));
      await once(closedAtEnd(server).listen(0, '127.0.0.1'), 'listening');
      proxy.gateway = ({ headers }) => (seen.push(headers), gatewayResponse(200, '{}', 'ETag: "1"'));
      const more = { ENV_CLI_CONNECTION: '', ENV_CLI_HEADERS: 'X-Gate=planted' };
      await expectResults({ ...more, ENV_CLI_URL: `http://127.0.0.1:${(server.address() as AddressInfo).port}` }, { level: '' });
      await expectResults({ ...more, ENV_CLI_AGENT_URL: proxy.url }, { level: '' });
      expect(seen.map((headers) => headers['x-gate'])).toEqual([undefined, undefined, undefined, undefined]);
    });

    test.each([
      ['no name', 'A=1,planted', 'header 2 of ENV_CLI_HEADERS is not valid'],
      ['a line break', 'A=planted\r\nB: 1', 'header 1 of ENV_CLI_HEADERS is not valid'],
      ['a long value', `A=planted${'x'.repeat(8186)}`, 'header 1 of ENV_CLI_HEADERS is not valid'],
      ['17 headers', 'A=planted,'.repeat(17), 'ENV_CLI_HEADERS has more than 16 headers'],
    ])('ENV_CLI_HEADERS with %s is refused, and not quoted', async (_, ENV_CLI_HEADERS, message) => {
      await expectResults({ ENV_CLI_HEADERS }, { reason: 'INVALID_FIELD', message: expect.stringContaining(message) });
    });

    test('the command of env-cli-run gets ENV_CLI_HEADERS only with --pass-token', async () => {
      const args = ['shop/prod', '--', '/bin/sh', '-c', 'echo "$LEVEL $ENV_CLI_HEADERS"'];
      expect((await run({ ENV_CLI_HEADERS: 'A=1' }, ...args)).stdout).toBe('info \n');
      expect((await run({ ENV_CLI_HEADERS: 'A=1' }, '--pass-token', ...args)).stdout).toBe('info A=1\n');
    });
  });

  describe('mistakes on the way', () => {
    test.each(lastingMistakes)('a first load and a call name %s without a wait for the timeout', async (_, mistake, cause) => {
      allowFailedAttempts();
      Object.assign(proxy, mistake);
      const [more, message] = [{ ENV_CLI_HEADERS: 'X-Gate=planted' }, expect.stringContaining(cause)];
      await expectResults(more, { reason: 'UNREACHABLE', message });
      await expectResults(more, { reason: 'UNREACHABLE', message }, ['call', 'Access/WhoAmI', '{}']);
      expect(await run(more, 'shop/prod,shop/other', '--', 'true')).toMatchObject({ exitCode: 5, stderr: message });
    });

    test('a load goes on to the next address after a login page, and a call does not', async () => {
      allowFailedAttempts();
      const { port } = new URL(proxy.url);
      proxy.gateway = ({ headers }) => (headers.host === `127.0.0.1:${port}` ? gatewayResponse(403) : null);
      const more = connectionWith({ urls: [`https://127.0.0.1:${port}`, proxy.url] });
      await expectResults(more, { keyHash });
      await expectResults(more, { reason: 'UNREACHABLE' }, ['call', 'Access/WhoAmI', '{}']);
    });

    test.each(outages)('env-cli-run names %s at once, and starts its command afterwards', async (_, outage, cause) => {
      Object.assign(proxy, outage);
      const program = start({}, 'shop/prod', '--', '/bin/sh', '-c', 'echo $LEVEL');
      await program.waitFor(cause);
      repair();
      expect(await program.result()).toMatchObject({ exitCode: 0, stdout: 'info\n' });
    });

    test('a program that follows keeps its values during each mistake, and reports no revocation', async () => {
      allowFailedAttempts();
      const drivers = sdks.map((sdk) => closedAtEnd(new Driver(sdk, { args: ['live', 'shop/prod'], env })));
      const all = (fits: (line: Line) => boolean) => Promise.all(drivers.map((driver) => driver.next('status', fits)));
      await all(({ state }) => state === 'following');
      for (const [, mistake, cause] of [...lastingMistakes, ...outages]) {
        Object.assign(proxy, mistake).cut();
        const away = { state: 'away', reason: 'UNREACHABLE', keyHash };
        expect(await all(({ message, state }) => message!.includes(cause) || state === 'revoked')).toMatchObject([away, away]);
        repair();
        await all(({ state }) => state === 'following');
      }
      expect(drivers.map((driver) => driver.linesOf('change').length)).toEqual([1, 1]);
    });

    test('the gRPC port of a member is not taken for a gateway', async () => {
      const { addresses, pem } = proxied.cluster;
      await expectResults(
        { ENV_CLI_CONNECTION: '', ENV_CLI_URL: `https://${addresses}`, ENV_CLI_CA: pem('ca') },
        { reason: 'OTHER' },
      );
    });

    test('the refusals of a member keep their reasons behind a proxy', async () => {
      await expectResults({}, { reason: 'ACCESS_DENIED' }, ['load', 'payroll']);
      const { id, token } = await proxied.cluster.client.identities.createToken('web');
      await proxied.cluster.client.identities.deleteToken(id);
      await expectResults(connectionWith({ token }), { reason: 'TOKEN_REJECTED' });
    });
  });

  test('a client trusts the CAs of the system beside that of its connection only with systemCas', async () => {
    const ca = readFileSync(proxied.cluster.pem('ca'), 'utf8');
    await expectResults(connectionWith({ ca, systemCas: true }), { keyHash });
    await expectResults(connectionWith({ ca }), { reason: 'CERTIFICATE_REFUSED' });
  });

  describe('an outgoing proxy', () => {
    test('each client uses HTTPS_PROXY with its password', async () => {
      const outgoing = closedAtEnd(await TestProxy.start());
      await expectResults(through(outgoing), { keyHash });
      await expectResults(through(outgoing, { ca: readFileSync(proxy.caFile, 'utf8') }), { keyHash });
      expect((await run(through(outgoing), 'shop/prod', '--', 'true')).exitCode).toBe(0);
      expect(outgoing.reached).toEqual(Array.from({ length: 5 }, host));
      expect(outgoing.authorizations).toEqual(outgoing.reached.map(() => `Basic ${btoa('ann:planted@')}`));
    });

    test('env-cli-run uses an outgoing proxy that has TLS itself', async () => {
      const certificate = selfSigned('IP:127.0.0.1');
      const outgoing = closedAtEnd(await TestProxy.start(certificate));
      const SSL_CERT_FILE = writeIn(useFolder(), 'system.pem', `${certificate.cert}\n${readFileSync(proxy.caFile, 'utf8')}`);
      expect((await run({ ...through(outgoing), SSL_CERT_FILE }, 'shop/prod', '--', 'true')).exitCode).toBe(0);
      expect(outgoing.reached).toEqual([host()]);
    });

    test('HTTPS_PROXY does not apply to NO_PROXY, to loopback, and to members with their own CA', async () => {
      const outgoing = closedAtEnd(await TestProxy.start());
      await expectResults({ ...through(outgoing), NO_PROXY: 'other.test, localhost' }, { keyHash });
      await expectResults(through(outgoing, { urls: [proxy.url] }), { keyHash });
      await expectResults(through(outgoing, { ca: readFileSync(proxy.caFile, 'utf8'), webSocket: undefined }), { keyHash });
      expect(outgoing.reached).toEqual([]);
    });

    test('a client names an outgoing proxy that refuses it or is no HTTP proxy, without its password', async () => {
      allowFailedAttempts();
      const outgoing = closedAtEnd(await TestProxy.start());
      outgoing.refusal = 407;
      const refused = { reason: 'UNREACHABLE', message: expect.stringMatching(/HTTPS_PROXY.*407/) };
      await expectResults(through(outgoing), refused, ['call', 'Access/WhoAmI', '{}'], 2);
      const HTTPS_PROXY = outgoing.url.replace('http://', 'socks5://ann:planted@');
      const invalid = { reason: 'INVALID_FIELD', message: expect.stringContaining('HTTPS_PROXY') };
      await expectResults({ ...through(outgoing), HTTPS_PROXY }, invalid);
    });
  });
});
