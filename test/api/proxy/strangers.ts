// Fuzz tests for the code that reads the input of callers without an identity.

import { connect, isIP } from 'node:net';
import { text } from 'node:stream/consumers';

import { addressOfPeer } from '@env-cli/http-api/peer-address';
import { createServiceToken, parseServiceToken, TokenVerifier } from '@env-cli/identity';
import { afterAll, expect } from '@jest/globals';
import * as fc from 'fast-check';

import { Callers } from '../../../libs/api/http-api/src/listener/callers.ts';
import { TestIssuer } from '../../../libs/security/identity/src/testing/test-issuer.ts';
import { fuzz, mutated } from '../../support/fuzz.ts';
import { useProxiedCluster } from './proxied-cluster.ts';
import { forwardedFor, sendPlain } from './raw-callers.ts';

const damaged = (texts: fc.Arbitrary<string>): fc.Arbitrary<string> =>
  mutated(texts.map((each) => Buffer.from(each, 'latin1'))).map((bytes) => bytes.toString('latin1'));

const hop = fc.oneof(
  fc.ipV4(),
  fc.ipV6(),
  fc.ipV4().map((ip) => `${ip}:443`),
  fc.ipV6().map((ip) => `[${ip}]:443`),
  fc.constantFrom('', 'unknown', '10.0.0.9', '::ffff:10.0.0.9', 'fe80::1%eth0', '0:0:0:0:0:ffff:1.2.3.4'),
);
const hops = fc.array(hop, { maxLength: 12 }).map((all) => all.join(', '));
const anyHops = fc.oneof(hops, damaged(hops));

/** `scale` multiplies the number of inputs. */
export async function fuzzStrangers(scale: number): Promise<void> {
  fuzzAddresses(1_000 * scale);
  await fuzzTokens(300 * scale);
  await fuzzRequests(300 * scale);
}

function fuzzAddresses(runs: number): void {
  const callers = new Callers(['10.0.0.0/8']);
  const addressOf = (host: string, forwarded: string): string =>
    callers.of({ 'x-forwarded-for': forwarded }, { connection: undefined as never, host, port: 7, noteCaller: undefined })
      .address;
  fuzz(
    'any X-Forwarded-For gives an IP address, and a client cannot replace the one that its proxy has appended',
    anyHops,
    (forwarded) => {
      const address = addressOf('10.0.0.1', forwarded);
      expect(isIP(address.replace(/:[07]$/, ''))).not.toBe(0);
      expect(addressOfPeer(address)).toMatch(/^(?:[\d.]+|[\da-f:.]+::\/64)$/i);
      expect(addressOf('10.0.0.1', `${forwarded}, 203.0.113.7`)).toBe('203.0.113.7:0');
      expect(addressOf('192.0.2.1', forwarded)).toBe('192.0.2.1:7');
    },
    runs,
  );
}

async function fuzzTokens(runs: number): Promise<void> {
  const service = createServiceToken().text;
  fuzz(
    'a changed service token is not read as a token',
    damaged(fc.constant(service)),
    (token) => expect(parseServiceToken(token) !== null).toBe(token === service),
    runs,
  );

  const issuer = await TestIssuer.start();
  const verifier = new TokenVerifier({ folder: null, log: () => {}, load: issuer.load });
  afterAll(() => verifier.stop());
  await verifier.configure([issuer.settings()]);
  const parts = (await issuer.sign({})).split('.');
  const field = fc.constantFrom('alg', 'kid', 'crit', 'b64', 'jwk', 'typ', 'iss', 'aud', 'exp', 'sub');
  const value = fc.oneof(fc.jsonValue(), fc.constantFrom('none', 'HS256', 'RS256', 'EdDSA', ['b64'], false));
  const forged = fc.constantFrom(0, 1).chain((at) => {
    const json = Buffer.from(parts[at]!, 'base64url').toString();
    const replaced = fc
      .dictionary(field, value, { minKeys: 1 })
      .map((fields) => JSON.stringify({ ...JSON.parse(json), ...fields }));
    return fc
      .oneof(replaced, damaged(fc.constant(json)))
      .filter((changed) => changed !== json)
      .map((changed) => parts.with(at, Buffer.from(changed).toString('base64url')).join('.'));
  });
  fuzz(
    'a token of an issuer with a changed header or claim is rejected',
    forged,
    async (token) => expect((await verifier.verify(token, 'a')).kind).toBe('rejected'),
    runs,
  );
}

const post = (path: string, body: string): [string, string, string] => [
  `POST ${path}`,
  `content-type: application/json\r\ncontent-length: ${body.length}`,
  body,
];

async function fuzzRequests(runs: number): Promise<void> {
  const { cluster, addService } = await useProxiedCluster();
  const origin = cluster.origins[0]!.replace('https:', 'http:');
  const { ENV_CLI_TOKEN: token } = (await addService('web', 'consumer shop/')).env;
  await cluster.client.environments.create('shop/dev', { variables: { KEY: 'only-with-a-token' } });
  const upgrade =
    'connection: upgrade\r\nupgrade: websocket\r\nsec-websocket-version: 13\r\nsec-websocket-key: AAAAAAAAAAAAAAAAAAAAAA==';
  const request = fc.constantFrom<[string, string, string]>(
    ['GET /grpc', upgrade, '\x82\x98\0\0\0\0PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\x89\x80\0\0\0\0'],
    ['GET /v1/environments/shop/dev?format=json&wait=0', 'if-none-match: "1"', ''],
    ['GET /v1/secret/data/shop/dev?version=1', 'x-vault-token: trial', ''],
    ['GET /ui/assets/a%2e.js', 'accept-encoding: br', ''],
    post('/envcli.v1.Environments/Get', '{"name":"shop/dev"}'),
    post('/v1/auth/jwt/login', '{"jwt":"a.b.c","role":"a"}'),
    post('/login/token', '{"token":"envcli_0"}'),
    post('/login/finish', '{"query":"?code=1"}'),
  );
  const credential = fc.constantFrom(
    `authorization: Bearer ${createServiceToken().text}`,
    'authorization: Bearer e30.e30.AA',
    `x-env-cli: ${'a'.repeat(43)}\r\ncookie: __Host-env-cli-login-0=${'A'.repeat(60)}`,
  );
  const whole = fc
    .tuple(request, credential, hops)
    .map(
      ([[start, headers, body], proof, forwarded]) =>
        `${start} HTTP/1.1\r\nhost: a\r\nx-forwarded-proto: https\r\nx-forwarded-for: ${forwarded}\r\n${proof}\r\n${headers}\r\n\r\n${body}`,
    );
  fuzz(
    'a damaged request or upgrade of a stranger gets no value, causes no internal error, and leaves the member running',
    fc.oneof(whole, { arbitrary: damaged(whole), weight: 5 }),
    async (sent) => {
      const socket = connect(Number(new URL(origin).port), '127.0.0.1');
      // The member ends a connection whose client has ended its side, so the client waits for one whole call.
      socket.write(sent, 'latin1');
      const response = text(socket).catch((error: NodeJS.ErrnoException) => error.code!);
      const valid = await sendPlain(`${origin}/v1/environments/shop/dev`, {
        ...forwardedFor('::1'),
        authorization: `Bearer ${token}`,
      });
      socket.end();
      expect(valid.status).toBe(200);
      expect(await response).not.toMatch(/only-with-a-token|HTTP\/1.1 500/);
      expect(cluster.processes.member(1).log).not.toMatch(/"level":"(?:error|fatal)"|^\S+ (?:error|fatal)/m);
    },
    runs,
  );
}
