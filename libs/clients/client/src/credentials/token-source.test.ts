import { writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';

import { TestProxy } from '@env-cli/http/testing';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';

import { useFolder } from '../../../../../test/kit/folder.ts';
import type { Credentials } from './credentials.ts';
import { tokenFunctionOf } from './token-source.ts';

const folder = useFolder();
const file = join(folder, 'token');
writeFileSync(file, 'from-the-file\n');

function tokenOf(credentials: Credentials, environment: NodeJS.ProcessEnv = {}, certFile?: string) {
  const source = tokenFunctionOf(credentials, certFile === undefined ? {} : { certFile }, environment);
  return source === null ? Promise.resolve(null) : source(new AbortController().signal);
}

describe('the credentials `auto` use the first proof that exists', () => {
  const all = { ENV_CLI_TOKEN: 'from-the-variable', ENV_CLI_TOKEN_FILE: file, ENV_CLI_IDENTITY: 'github' };
  test.each([
    ['a certificate', all, '/cert.pem', null],
    ['a variable with a token', all, undefined, 'from-the-variable'],
    ['a variable with the path of a token', { ...all, ENV_CLI_TOKEN: '' }, undefined, 'from-the-file'],
    ['no proof', {}, undefined, null],
  ])('the client finds %s', async (_what, environment, certFile, expected) => {
    expect(await tokenOf('auto', environment, certFile)).toBe(expected);
  });
});

test('a file is read for each token', async () => {
  const path = join(folder, 'changing');
  writeFileSync(path, 'one');
  const source = tokenFunctionOf({ kind: 'kubernetes', path }, null, {})!;
  expect(await source(new AbortController().signal)).toBe('one');
  writeFileSync(path, 'two');
  expect(await source(new AbortController().signal)).toBe('two');
});

test('a file without an end is refused at the limit for tokens', async () => {
  await expect(tokenOf({ kind: 'file', path: '/dev/zero' })).rejects.toThrow('/dev/zero has more than 65536 bytes');
});

function outputOf(script: string) {
  return tokenOf({ kind: 'command', command: process.execPath, args: ['-e', script] });
}

test('a program returns the token on its standard output, and its error output never reaches a message', async () => {
  expect(await outputOf("console.log('from-the-program')")).toBe('from-the-program');
  const failed = outputOf("console.error('secret'); process.exit(3)");
  await expect(failed).rejects.toThrow(/^the program \S+ failed \(3\)$/);
});

test('a copy of @aws-sdk/client-sts without the call for tokens is named with the version that has it', async () => {
  // Any module without the command stands for an earlier version.
  Object.assign(globalThis, { stsOfBundle: 'node:os' });
  try {
    await expect(tokenOf({ kind: 'aws', audience: 'a' })).rejects.toThrow('@aws-sdk/client-sts 3.936.0 or newer');
  } finally {
    Reflect.deleteProperty(globalThis, 'stsOfBundle');
  }
});

/** Follows the documents that `token-source.ts` names. */
describe('workloads get tokens from their platform', () => {
  let server: Server;
  let address = '';
  const requests: IncomingMessage[] = [];

  beforeAll(async () => {
    server = createServer((request, response) => {
      requests.push(request);
      const { pathname } = new URL(request.url!, address);
      if (pathname.startsWith('/silent')) return;
      const body = {
        '/github': '{"value":"of-github"}',
        '/azure': '{"access_token":"of-azure","expires_on":"1"}',
        '/computeMetadata/v1/instance/service-accounts/default/identity': 'of-google',
      }[pathname];
      response.writeHead(body === undefined ? 403 : 200).end(body ?? 'secret');
    });
    await new Promise<void>((ready) => server.listen(0, '127.0.0.1', ready));
    address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  });
  afterAll(() => new Promise((closed) => server.close(closed).closeAllConnections()));

  test('a job of GitHub Actions asks for a token with the audience', async () => {
    const environment = {
      ACTIONS_ID_TOKEN_REQUEST_URL: `${address}/github?api-version=2`,
      ACTIONS_ID_TOKEN_REQUEST_TOKEN: 'job',
    };
    expect(await tokenOf({ kind: 'github', audience: 'env-cli' }, environment)).toBe('of-github');
    expect(requests.at(-1)).toMatchObject({
      url: '/github?api-version=2&audience=env-cli',
      headers: { authorization: 'Bearer job' },
    });
    await expect(tokenOf({ kind: 'github', audience: 'env-cli' }, {})).rejects.toThrow('id-token: write');
  });

  test('a managed identity of Azure asks for a token for the application', async () => {
    const source = { kind: 'azure', resource: 'api://env-cli', clientId: 'web' } as const;
    expect(await tokenOf({ ...source, endpoint: `${address}/azure` })).toBe('of-azure');
    expect(requests.at(-1)).toMatchObject({
      url: '/azure?resource=api%3A%2F%2Fenv-cli&client_id=web&api-version=2018-02-01',
      headers: { metadata: 'true' },
    });
    expect(await tokenOf(source, { IDENTITY_ENDPOINT: `${address}/azure`, IDENTITY_HEADER: 'app' })).toBe('of-azure');
    expect(requests.at(-1)).toMatchObject({ headers: { 'x-identity-header': 'app' } });
  });

  test('a service account of Google Cloud asks for an identity token', async () => {
    expect(await tokenOf({ kind: 'gcp', audience: 'env-cli', endpoint: address })).toBe('of-google');
    expect(requests.at(-1)!.headers['metadata-flavor']).toBe('Google');
    expect(await tokenOf({ kind: 'gcp', audience: 'env-cli' }, { GCE_METADATA_HOST: new URL(address).host })).toBe('of-google');
  });

  test('GitHub and STS are reached through the proxy, and a metadata service never is', async () => {
    const proxy = await TestProxy.start();
    const before = process.env;
    process.env = { ...before, AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'key', AWS_PROFILE: '', AWS_MAX_ATTEMPTS: '1' };
    try {
      const environment = {
        ...proxy.env,
        ACTIONS_ID_TOKEN_REQUEST_URL: `${address}/github`,
        ACTIONS_ID_TOKEN_REQUEST_TOKEN: 'job',
      };
      expect(await tokenOf({ kind: 'github', audience: 'a' }, environment)).toBe('of-github');
      expect(await tokenOf({ kind: 'gcp', audience: 'a', endpoint: address }, environment)).toBe('of-google');
      proxy.refusal = 403;
      const aws = { kind: 'aws', audience: 'a', region: 'eu-west-1', endpoint: address.replace('http', 'https') } as const;
      await expect(tokenOf(aws, environment)).rejects.toThrow('HTTP 403');
      expect(proxy.reached).toEqual([`${address}/github?audience=a`, new URL(address).host]);
    } finally {
      process.env = before;
      proxy.close();
    }
  });

  test('a request that a token service does not respond to ends early, and its error names the service', async () => {
    const endpoint = `${address}/silent`;
    const before = process.env;
    process.env = { ...before, AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'key', AWS_PROFILE: '' };
    try {
      const job = { ACTIONS_ID_TOKEN_REQUEST_URL: endpoint, ACTIONS_ID_TOKEN_REQUEST_TOKEN: 'job' };
      const asked = [
        tokenOf({ kind: 'github', audience: 'a' }, job),
        tokenOf({ kind: 'aws', audience: 'a', region: 'eu-west-1', endpoint }),
        tokenOf({ kind: 'azure', resource: 'a', endpoint }),
        tokenOf({ kind: 'gcp', audience: 'a', endpoint }),
      ];
      expect(await Promise.all(asked.map((request) => request.catch(({ message }: Error) => message)))).toEqual(
        ['GitHub', 'STS', 'Azure', 'Google'].map((service) => expect.stringMatching(`${service}.* did not respond within 5 s`)),
      );
    } finally {
      process.env = before;
    }
  });

  test('the message of a refused request contains neither the response nor the query', async () => {
    const failed = tokenOf({ kind: 'azure', resource: 'private', endpoint: `${address}/other` });
    await expect(failed).rejects.toThrow(`${address} returned the status 403`);
  });
});
