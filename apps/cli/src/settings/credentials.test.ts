import { expect, test } from '@jest/globals';

import type { Io } from '../output/io.ts';
import { run } from '../testing/run-program.ts';
import { credentialsOf } from './credentials.ts';
import type { Settings } from './settings.ts';

const env = { ENV_CLI_TOKEN: 'envcli_1', ENV_CLI_TOKEN_FILE: '/run/token', ENV_CLI_IDENTITY: 'github' };
const withCa = { caFile: 'ca.pem' };

const cases = [
  // the case, the environment variables, the TLS options, the proof
  ['a client certificate counts more than a token', env, { ...withCa, certFile: 'alice.pem' }, null],
  ['no token is sent without encryption', env, null, null],
  ['without a token, there are no credentials', { ENV_CLI_TOKEN: '' }, withCa, null],
  ['a file with a token is read by the client', { ...env, ENV_CLI_TOKEN: '' }, withCa, { kind: 'file', path: '/run/token' }],
  [
    'a platform gets the audience',
    { ENV_CLI_IDENTITY: 'github', ENV_CLI_AUDIENCE: 'eu' },
    withCa,
    { kind: 'github', audience: 'eu' },
  ],
] as const;
test.each(cases)('%s', (_case, variables, tls, proof) => {
  expect(credentialsOf({ env: variables } as unknown as Io, { endpoint: 'a:1', tls } as Settings)).toEqual(proof);
});

test('at an https:// address, a client certificate does not replace a token', () => {
  const settings = { endpoint: 'https://a', tls: { certFile: 'alice.pem' }, tokenFile: '/run/token' } as Settings;
  expect(credentialsOf({ env: {} } as unknown as Io, settings)).toEqual({ kind: 'file', path: '/run/token' });
});

test('a note says that a token is ignored without TLS', async () => {
  const { stderr } = await run(['list', '-e', '127.0.0.1:1', '--timeout', '1ms'], { env });
  expect(stderr).toMatch(/^ENV_CLI_TOKEN is ignored, because a token needs TLS/);
});

test('the token in ENV_CLI_TOKEN counts more than the file', async () => {
  const credentials = credentialsOf({ env } as unknown as Io, { tls: withCa } as unknown as Settings);
  expect(await (credentials as () => Promise<string>)()).toBe('envcli_1');
});

test('the token of a variable is sent to none of several regions', () => {
  expect(credentialsOf({ env } as unknown as Io, { endpoint: 'us:1', tls: withCa, isRegion: true })).toBeNull();
});
