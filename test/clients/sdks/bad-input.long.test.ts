import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';

import { beforeAll, describe, expect, test } from '@jest/globals';

import { ServedApi } from '../../api/http/served-api.ts';
import { useFolder } from '../../kit/folder.ts';
import { closedAtEnd } from '../../kit/lifetime.ts';
import { describeWhere } from '../../support/capability.ts';
import { Driver, type Env } from './driver.ts';
import { buildDrivers, type Sdk, sdksMissing } from './tools.ts';

const reply = (status: number, body: string, header = 'ETag: "1"'): string =>
  `HTTP/1.1 ${status} X\r\n${header}\r\nConnection: close\r\nContent-Length: ${body.length}\r\n\r\n${body}`;
const values = reply(200, '{"KEY":"planted","LEVEL":"0"}');
const chunked = 'HTTP/1.1 200 OK\r\nETag: "1"\r\nTransfer-Encoding: chunked\r\n\r\nd\r\n{"LEVEL":"0"}\r\n0\r\n\r\n';
const load = ['load', 'web'];
const write = ['call', 'Environments/Write', '{}'];

const exchanges: readonly (readonly [string, readonly string[], readonly string[], Record<string, unknown>])[] = [
  ['a redirect is not followed', write, [reply(307, '', 'Location: /other')], { reason: 'UNREACHABLE' }],
  ['the 404 of a proxy is no missing environment', load, [reply(404, 'planted')], { reason: 'OTHER' }],
  ['broken JSON is not quoted', load, [reply(200, '{"KEY":planted')], { reason: 'MALFORMED_ANSWER' }],
  ['a value must be a string', load, [reply(200, '{"KEY":["planted"]}')], { reason: 'MALFORMED_ANSWER' }],
  ['JSON without an ETag is no environment', load, [reply(200, '{}', 'Server: other')], { reason: 'MALFORMED_ANSWER' }],
  ['a read is repeated after a broken response', load, [values.slice(0, -3), reply(502, ''), chunked], { level: '0' }],
  ['a write without a response is not repeated', write, [''], { reason: 'OUTCOME_UNKNOWN' }],
  ['a response that is not HTTP is not quoted', write, ['planted\r\n\r\n'], { reason: 'OUTCOME_UNKNOWN' }],
  ['a write is not repeated after the 503 of a proxy', write, [reply(503, '')], { reason: 'OUTCOME_UNKNOWN' }],
  [
    'a write that was not executed is sent again',
    write,
    [reply(503, '{"reason":"NO_LEADER"}'), reply(200, '{}')],
    { response: {} },
  ],
  ['a read that arrived too late is sent again', load, [reply(408, ''), chunked], { level: '0' }],
  [
    'a write that arrived too late is sent again',
    write,
    [reply(408, ''), reply(408, '{"reason":"REQUEST_INCOMPLETE"}'), reply(200, '{}')],
    { response: {} },
  ],
];

/** HOST stands for the address of the test's server. */
const mistakes: readonly (readonly [string, string, Env, RegExp])[] = [
  ['no address', '', {}, /^INVALID_FIELD.*ENV_CLI_URL/],
  ['an address without a scheme', 'HOST', {}, /^INVALID_FIELD.*https:/],
  ['a token without TLS', 'http://HOST', { ENV_CLI_TOKEN: 'planted' }, /^INVALID_FIELD.*needs TLS/],
  ['a token with two lines', 'https://HOST', { ENV_CLI_TOKEN: 'planted\nplanted' }, /^TOKEN_UNAVAILABLE.*one line/],
  ['a token in place of its file', 'https://HOST', { ENV_CLI_TOKEN_FILE: 'planted' }, /^TOKEN_UNAVAILABLE.*path/],
  ['a CA that is not PEM', 'https://HOST', { ENV_CLI_CA: 'package.json' }, /^INVALID_FIELD.*ENV_CLI_CA/],
  ['a secret in place of the CA', 'https://HOST', { ENV_CLI_CA: 'planted' }, /^INVALID_FIELD.*ENV_CLI_CA/],
  [
    'a secret in place of the certificate',
    'https://HOST',
    { ENV_CLI_CERT: 'planted', ENV_CLI_KEY: 'planted' },
    /^INVALID_FIELD.*ENV_CLI_CERT/,
  ],
  ['a key without a certificate', 'https://HOST', { ENV_CLI_KEY: 'planted' }, /^INVALID_FIELD.*ENV_CLI_CERT/],
];

describeWhere('bad options and responses', sdksMissing, () => {
  let sdks: readonly Sdk[];
  let folder: string;
  let host: string;
  let replies: readonly string[] = [];
  let requestCount = 0;
  let timeoutMs = NaN;
  const server = createServer((request) => {
    timeoutMs = Number(request.headers['connect-timeout-ms']);
    request.resume().on('end', () => request.socket.end(replies[requestCount++] ?? values));
  });

  beforeAll(async () => {
    folder = useFolder();
    sdks = await buildDrivers(folder);
    await once(closedAtEnd(server).listen(0, '127.0.0.1'), 'listening');
    host = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  }, 600_000);

  describe.each(['Python', 'Go'])('%s', (language) => {
    const result = (args: readonly string[], env: Env) =>
      Driver.result(
        sdks.find(({ name }) => name === language)!,
        { args, env },
      );

    test.each(exchanges)('%s', async (_title, args, script, expected) => {
      [replies, requestCount] = [script, 0];
      expect(await result(args, { ENV_CLI_URL: `http://${host}, http://${host}/` })).toMatchObject(expected);
      expect(requestCount).toBe(script.length);
    });

    test('a call asks the member to respond before the timeout of the client', async () => {
      [replies, requestCount] = [[reply(200, '{}')], 0];
      await result(write, { ENV_CLI_URL: `http://${host}` });
      expect(timeoutMs).toBeLessThanOrEqual(54_000);
    });

    test('a refused request is sent again if its credential was replaced meanwhile', async () => {
      const path = join(folder, 'password');
      writeFileSync(path, 'planted-old');
      server.once('request', () => writeFileSync(path, 'planted-new'));
      [replies, requestCount] = [[reply(401, '{"reason":"TOKEN_REJECTED"}')], 0];
      const env = { ENV_CLI_AGENT_URL: `http://${host}`, ENV_CLI_AGENT_PASSWORD_FILE: path };
      expect(await result(load, env)).toMatchObject({ level: '0' });
    });

    test.each(mistakes)('a client with %s is refused with the next step', async (_title, url, env, message) => {
      expect((await result(load, { ...env, ENV_CLI_URL: url.replace('HOST', host) })).message).toMatch(message);
    });

    test('a member that requires a client certificate causes an error that names it', async () => {
      const api = closedAtEnd(await ServedApi.start('required'));
      const { message } = await result(load, { ENV_CLI_URL: api.origin, ENV_CLI_CA: join(api.folder, 'ca') });
      expect(message).toMatch(/^CERTIFICATE_REFUSED.*ENV_CLI_CERT/);
    });
  });
});
