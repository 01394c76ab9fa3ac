import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { createAuthority } from '@env-cli/certificates';
import { afterAll, afterEach, beforeAll, beforeEach, expect, test } from '@jest/globals';

import { readContexts, writeContexts } from '../../settings/contexts.ts';
import { changeLogin, readLogins } from '../../settings/logins.ts';
import { run } from '../../testing/run-program.ts';
import { formatInvitation, type Invitation } from './invitation.ts';

let connections = 0;
const server = createServer((socket) => {
  connections++;
  socket.destroy();
});
let invitation: Invitation;
let env: { readonly HOME: string };

beforeAll(async () => {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const endpoint = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const { certificate: ca } = await createAuthority();
  invitation = { endpoint, namespace: 'default', issuer: 'corp', issuerUrl: `https://${endpoint}`, clientId: 'env-cli', ca };
});
afterAll(() => void server.close());
beforeEach(() => {
  env = { HOME: mkdtempSync(join(tmpdir(), 'env-cli-join-')) };
});
afterEach(() => rmSync(env.HOME, { recursive: true }));

/** Returns the message of a join that must fail without a connection and without a change. */
async function refusal({ stdin = formatInvitation(invitation), flags = ['--yes'], variables = {} } = {}): Promise<string> {
  const before = [readContexts(env), readLogins(env), connections];
  const { exitCode, stderr } = await run(['join', 'prod', '-', ...flags], { stdin, env: { ...env, ...variables } });
  expect(exitCode).not.toBe(0);
  expect([readContexts(env), readLogins(env), connections]).toEqual(before);
  return stderr;
}

function storeLogin(endpoint: string): Promise<void> {
  const { issuer, issuerUrl: url, clientId } = invitation;
  return changeLogin(env, endpoint, (store) => store({ issuer, url, clientId, token: 't', endMs: 0, refreshToken: null }));
}

test('an invitation leaves out a key in the file of the CA', async () => {
  const { certificate, key } = await createAuthority();
  expect(formatInvitation({ ...invitation, ca: `${key}\n${certificate}` })).toBe(
    formatInvitation({ ...invitation, ca: certificate }),
  );
});

test('join shows the cluster, warns about a shared client, and needs a confirmation', async () => {
  await storeLogin('other:7371');
  expect(await refusal({ flags: [] })).toMatch(
    /Cluster: 127.*Login: https.*[\dA-F]{64}.*Warning: your login to other:7371.*--yes/s,
  );
});

test('join replaces no context', async () => {
  writeContexts(env, { current: null, contexts: { prod: { namespace: 'shop' } } });
  expect(await refusal()).toContain('the context prod already exists');
});

test('join neither uses nor replaces a login to the same address', async () => {
  await storeLogin(invitation.endpoint);
  expect(await refusal()).toContain('you already have a login');
});

test('join adds no CA to a known address', async () => {
  const ca = join(env.HOME, 'ca.pem');
  writeFileSync(ca, invitation.ca);
  writeContexts(env, { current: null, contexts: { old: { endpoint: invitation.endpoint, ca } } });
  const stdin = formatInvitation({ ...invitation, ca: `${invitation.ca}\n${(await createAuthority()).certificate}` });
  expect(await refusal({ stdin })).toContain('but not its CA');
});

test('join --new-ca gives a context both CAs after a confirmation, and keeps its login and the file of the user', async () => {
  const ca = join(env.HOME, 'ca.pem');
  writeFileSync(ca, invitation.ca);
  writeContexts(env, { current: null, contexts: { prod: { endpoint: invitation.endpoint, ca } } });
  await storeLogin(invitation.endpoint);
  const both = invitation.ca + (await createAuthority()).certificate;
  const stdin = formatInvitation({ ...invitation, endpoint: `${invitation.endpoint},other:7371`, ca: both });
  const flags = ['--new-ca', '--yes'];
  expect(await refusal({ stdin, flags: ['--new-ca'] })).toContain('add --yes');
  expect(await refusal({ stdin: formatInvitation({ ...invitation, endpoint: 'other:7371' }), flags })).toContain('no address');

  expect(await run(['join', 'prod', '-', ...flags], { stdin, env })).toMatchObject({ exitCode: 0 });
  const context = readContexts(env).contexts['prod']!;
  expect([context.endpoint, readFileSync(context.ca!, 'utf8')]).toEqual([invitation.endpoint, both]);
  expect([Object.keys(readLogins(env)), readFileSync(ca, 'utf8')]).toEqual([[invitation.endpoint], invitation.ca]);

  await run(['join', 'prod', '-', ...flags], { stdin: formatInvitation(invitation), env });
  expect(readFileSync(context.ca!, 'utf8')).toBe(invitation.ca);
});

test.each(['ENV_CLI_TOKEN', 'ENV_CLI_TOKEN_FILE', 'ENV_CLI_CERT', 'ENV_CLI_ENDPOINT'])('join refuses %s', async (name) => {
  expect(await refusal({ variables: { [name]: 'x' } })).toContain(`${name} is set`);
});

test('join refuses a flag for the connection', async () => {
  expect(await refusal({ flags: ['--yes', '--token-file=x'] })).toContain('Omit --token-file');
});

test.each([
  ['format', 'env-cli-invitation/2', 'its format'],
  ['tokenFile', 'token', 'unknown field'],
  ['endpoint', 'http://a', 'field endpoint'],
  ['namespace', 1, 'field namespace'],
  ['issuerUrl', 'http://a.example', 'field issuerUrl'],
  ['issuerUrl', 'https://a.example@b.example', 'field issuerUrl'],
  ['clientId', 'a\u001B[2K', 'field clientId'],
  ['ca', '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----', 'field ca'],
])('join refuses the %s %j', async (field, value, message) => {
  const stdin = JSON.stringify({ ...JSON.parse(formatInvitation(invitation)), [field]: value });
  expect(await refusal({ stdin })).toContain(message);
});

test('join refuses other files', async () => {
  for (const stdin of ['', 'null', 'A=1']) expect(await refusal({ stdin })).toContain('not a valid invitation');
  expect(await refusal({ stdin: ' '.repeat(65_537) })).toContain('the limit for an invitation');
});
