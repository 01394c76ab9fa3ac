import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { selfSigned, TestProxy } from '@env-cli/http/testing';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';

import {
  hashicorpOrSkip,
  HashicorpServer,
  managementToken,
  type ServerName,
} from '../../../../../test/support/hashicorp-servers.ts';
import { HttpApi } from './http-api.ts';
import { addressOf, type MemberEnvironment, variablesOf } from './server-access.ts';

test.each<[ServerName, MemberEnvironment, string]>([
  ['consul', { CONSUL_HTTP_ADDR: 'a.test:1' }, 'http://a.test:1'],
  ['consul', { CONSUL_HTTP_ADDR: 'a.test:1', CONSUL_HTTP_SSL: 'true' }, 'https://a.test:1'],
  ['consul', { CONSUL_HTTP_ADDR: 'http://127.0.0.1:1/', CONSUL_HTTP_SSL: '1' }, 'https://127.0.0.1:1'],
  ['consul', { CONSUL_HTTP_ADDR: 'https://a.test', CONSUL_HTTP_SSL: 'false' }, 'https://a.test'],
  ['consul', { CONSUL_HTTP_ADDR: 'a.test:1', CONSUL_CACERT: 'ca' }, 'https://a.test:1'],
  ['consul', { CONSUL_HTTP_ADDR: 'a.test:1', CONSUL_CACERT: 'ca', CONSUL_HTTP_SSL: 'False' }, 'http://a.test:1'],
  ['consul', { CONSUL_HTTP_ADDR: '127.0.0.1:1', CONSUL_CACERT: 'ca' }, 'http://127.0.0.1:1'],
  ['nomad', { NOMAD_ADDR: '127.0.0.1:1', NOMAD_CLIENT_CERT: 'cert' }, 'https://127.0.0.1:1'],
  ['nomad', { NOMAD_ADDR: 'http://a.test:1', NOMAD_CACERT: 'ca' }, 'http://a.test:1'],
  ['vault', { VAULT_ADDR: '[::1]:1', VAULT_CAPATH: 'cas' }, 'https://[::1]:1'],
])('%s with %j has the address %s', (program, env, address) => {
  expect(addressOf(variablesOf(program, ''), env)).toBe(address);
});

test.each([
  [{ CONSUL_HTTP_ADDR_EU: 'a.test', CONSUL_HTTP_SSL_EU: 'yes' }, 'CONSUL_HTTP_SSL_EU must be true or false'],
  [{ CONSUL_HTTP_ADDR_EU: 'a.test:99999' }, 'CONSUL_HTTP_ADDR_EU must be a URL'],
  [{ CONSUL_HTTP_ADDR_EU: 'unix:///run/consul' }, 'CONSUL_HTTP_ADDR_EU must be a URL'],
])('the variables %j are refused', (env, problem) => {
  expect(() => addressOf(variablesOf('consul', 'eu'), env)).toThrow(problem);
});

test.each(['consul', 'nomad'] as const)('no call sends a token of %s to another machine without TLS', async (program) => {
  const variables = variablesOf(program, '');
  // The address counts as that of another machine, but a call to it would stay on this one.
  const env = { [variables.address]: '0.0.0.0:1', [variables.token]: 'x' };
  const api = new HttpApi({ variables, env, tokenHeader: 'token', indexHeader: '', help: '' });
  const sent = api.send({ method: 'GET', path: '/', doing: 'reading' }, new AbortController().signal);
  await expect(sent).rejects.toThrow(`set ${variables.allowUnencrypted}=true`);
});

const folder = mkdtempSync(join(tmpdir(), 'env-cli-mutual-tls-'));
afterAll(() => rmSync(folder, { recursive: true }));

/** Creates a certificate that is its own CA. The certificate is the only file in its folder. */
function filesOf(name: string): { readonly certFile: string; readonly keyFile: string } {
  const { cert, key } = selfSigned(`DNS:${name}`);
  const files = { certFile: join(folder, name, 'cert.pem'), keyFile: join(folder, `${name}.key`) };
  mkdirSync(join(folder, name));
  writeFileSync(files.certFile, cert);
  writeFileSync(files.keyFile, key);
  return files;
}
const serverName = 'server.test';
const trusted = filesOf(serverName);
const strange = filesOf('strange.test');

/** Calls that need the token. This Nomad has no ACLs. */
const paths = { consul: '/v1/acl/token/self', nomad: '/v1/vars', vault: '/v1/auth/token/lookup-self' };

for (const program of ['consul', 'nomad', 'vault'] as const) {
  const bin = hashicorpOrSkip(program);
  const variables = variablesOf(program, '');
  const { address, token, caFile, caFolder, certFile, keyFile } = variables;

  (bin === null ? describe.skip : describe)(`a real ${program} with mutual TLS`, () => {
    let server: HashicorpServer;
    beforeAll(async () => {
      server = await HashicorpServer.start(program, bin!, { ...trusted, caFile: trusted.certFile, serverName });
    });
    afterAll(() => server.stop());

    /** Returns the status, or the message of the error. */
    const callWith = async (changes: MemberEnvironment): Promise<number | string> => {
      const env = {
        [address]: new URL(server.address).host,
        CONSUL_HTTP_SSL: 'true',
        [token]: managementToken,
        [caFile]: trusted.certFile,
        [certFile]: trusted.certFile,
        [keyFile]: trusted.keyFile,
        [variables.serverName]: serverName,
        ...changes,
      };
      const api = new HttpApi({ variables, env, tokenHeader: `x-${program}-token`, indexHeader: '', help: '' });
      return await api
        .send({ method: 'GET', path: paths[program], doing: 'reading' }, new AbortController().signal)
        .then(
          ({ status }) => status,
          ({ message }: Error) => message,
        )
        .finally(() => api.close());
    };

    test(`the variables of the command line of ${program} work, also through a proxy`, async () => {
      const proxy = await TestProxy.start();
      expect(await callWith({})).toBe(200);
      expect(await callWith({ [caFile]: '', [caFolder]: join(folder, serverName), ...proxy.env })).toBe(200);
      // A call without TLS does not use the proxy.
      expect(await callWith({ [address]: server.address.replace('https', 'http'), CONSUL_HTTP_SSL: '', ...proxy.env })).toMatch(
        /the server requires TLS: start \w+ with https|whether the server uses https/,
      );
      expect(proxy.reached).toEqual([new URL(server.address).host]);
      proxy.close();
    });

    test.each<[string, MemberEnvironment, string]>([
      [
        'no client certificate',
        { [certFile]: '', [keyFile]: '' },
        `requires a client certificate .*: set ${certFile} and ${keyFile}`,
      ],
      [
        'a client certificate of another CA',
        { [certFile]: strange.certFile, [keyFile]: strange.keyFile },
        `refuses the client certificate .* ${certFile}`,
      ],
      ['another CA', { [caFile]: strange.certFile }, `not trusted .* ${caFile}`],
      ['no server name', { [variables.serverName]: '' }, `another host name .* ${variables.serverName}`],
      ['no key', { [keyFile]: '' }, `${certFile} and ${keyFile} must both be set`],
      ['a key in place of the CA', { [caFile]: trusted.keyFile }, `${caFile} contains no certificate`],
      ['a missing file', { [keyFile]: join(folder, 'missing') }, `${keyFile} cannot be read`],
    ])(`with %s, the error for ${program} names the variable to change`, async (_title, changes, problem) => {
      expect(await callWith(changes)).toMatch(new RegExp(problem));
    });
  });
}
