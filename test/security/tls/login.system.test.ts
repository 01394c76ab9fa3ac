import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { chmodSync, mkdirSync, readFileSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

import { TestProxy } from '@env-cli/http/testing';
import { until } from '@env-cli/support/testing';
import { beforeEach, describe, expect, jest, test } from '@jest/globals';

import type { Login } from '../../../apps/cli/src/settings/logins.ts';
import { issue } from '../../../libs/security/certificates/src/index.ts';
import { useCluster } from '../../kit/cluster.ts';
import { closedAtEnd } from '../../kit/lifetime.ts';
import type { Program, Result } from '../../kit/program.ts';
import { OidcIssuer } from '../../support/oidc-issuer.ts';

const { folder, addresses, pem, as } = await useCluster({ tls: true, admin: 'alice', flags: ['--level-raise-after=0s'] });
const caFile = pem('ca');
const tokensFile = join(folder, 'env-cli', 'tokens.json');
/** The flags of docs/security/identities.md. */
const documented =
  '--client-id env-cli --subject {email} --groups-claim groups --scope offline_access --scope email --scope groups';
const bob = 'corp:bob@example.com\n';

// The provider warns about each default that is meant for development.
for (const method of ['info', 'warn'] as const) jest.spyOn(console, method).mockReturnValue();
const issuer = closedAtEnd(await OidcIssuer.start({ caFile, certFile: pem('member-1'), keyFile: pem('member-1-key') }));

/** Runs the command line in this process. It does not trust the certificate of the issuer. */
const here = (line: string, env: Record<string, string> = {}): Promise<Result> => as(null).attempt(line, { env });

const admin = (line: string, env: Record<string, string> = {}): Promise<Result> =>
  here(`--cert ${pem('user-alice')} --key ${pem('user-alice-key')} ${line}`, env);

/** Starts the command line as its own process. */
const start = (line: string, env: NodeJS.ProcessEnv = {}): Program =>
  as(null).spawn(line, { env: { NODE_EXTRA_CA_CERTS: caFile, BROWSER: '/does/not/exist', ...env } });

const cli = (line: string): Promise<Result> => start(line).result();

async function logIn(env: NodeJS.ProcessEnv = {}): Promise<Result> {
  const login = start('login', env);
  await issuer.browse((await login.waitFor(/browser: (\S+)\n/))[1]!);
  return await login.result();
}

async function setIssuer(flags: string): Promise<void> {
  expect(await admin(`issuer create corp --url ${issuer.url} --issuer-ca ${caFile} ${flags}`)).toMatchObject({ exitCode: 0 });
}

const storedLogin = (): Login => (JSON.parse(readFileSync(tokensFile, 'utf8')) as Record<string, Login>)[addresses]!;

/** Changes the stored login as if its token had ended. The token changes too, because a renewal in the same second returns an equal one. */
function endToken(): void {
  writeFileSync(tokensFile, JSON.stringify({ [addresses]: { ...storedLogin(), token: 'ended', endMs: 0 } }));
}

await until(async () => (await admin('access grant group:corp/payments developer payments/')).exitCode === 0);
await admin('set payments/prod A=first --create');
beforeEach(async () => {
  Object.assign(issuer, { idTokenS: 86_400, isEmailVerified: true, interceptor: null });
  issuer.received.length = 0;
  rmSync(dirname(tokensFile), { recursive: true, force: true });
  await setIssuer(documented);
});

describe('login', () => {
  test('a login through a proxy gives the rights of the groups, is stored for its user only, and ends with logout', async () => {
    const proxy = await TestProxy.start();
    const result = await logIn({ HTTPS_PROXY: proxy.url, NO_PROXY: '<-loopback>', no_grpc_proxy: '127.0.0.1' }).finally(() =>
      proxy.close(),
    );
    expect(result).toMatchObject({
      exitCode: 0,
      stderr: expect.stringMatching(/\nYou are logged in as corp:bob@example.com.\n$/),
    });
    expect(proxy.reached).toContain(new URL(issuer.url).host);
    const { token, refreshToken } = storedLogin();
    expect([token, refreshToken!].map((each) => result.output.includes(each))).toEqual([false, false]);
    expect(statSync(tokensFile).mode & 0o777).toBe(0o600);
    expect((await here('whoami')).stdout).toMatch(/^corp:bob@example.com\n[^]*developer/);
    expect(await cli('logout')).toMatchObject({ exitCode: 0, stderr: 'Your login was deleted from this machine.\n' });
    expect(readFileSync(tokensFile, 'utf8')).toBe('{}\n');
    expect(await here('whoami')).toMatchObject({ exitCode: 1, stderr: expect.stringContaining("'env-cli login'") });
  });

  test('after a logout, a copy of the login gets no new token', async () => {
    await logIn();
    endToken();
    const copy = readFileSync(tokensFile);
    await cli('logout');
    writeFileSync(tokensFile, copy);
    expect(await cli('whoami')).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('your login has ended') });
  });

  test('a logout that cannot reach the issuer deletes the login, and says that a copy can work', async () => {
    await logIn();
    expect(await here('logout')).toMatchObject({ exitCode: 0, stderr: expect.stringMatching(/deleted.*\nNote: a copy/) });
    expect(readFileSync(tokensFile, 'utf8')).toBe('{}\n');
  });

  test('a login with a code sends the proof of PKCE, which Keycloak can require', async () => {
    const proofs: string[] = [];
    issuer.interceptor = async (context, next) => {
      await next();
      const { code_challenge: challenge, code_challenge_method: method, code_verifier: verifier } = context.oidc?.body ?? {};
      if (typeof verifier === 'string') proofs.push(`S256 ${createHash('sha256').update(verifier).digest('base64url')}`);
      if (context.path !== '/device/auth') return;
      proofs.push(`${String(method)} ${String(challenge)}`);
      Object.assign(context.body as object, { interval: 1 });
    };
    const login = start('login --device');
    const [, page, code] = await login.waitFor(/Open (\S+) and enter the code (\S+)\n/);
    await issuer.browse(page!, code);
    expect(await login.result()).toMatchObject({ exitCode: 0, stderr: expect.stringContaining('You are logged in') });
    expect(proofs.at(-1)).toMatch(/^S256 /);
    expect(proofs.at(0)).toBe(proofs.at(-1));
  });

  test('an issuer with the metadata of Microsoft Entra gets no prompt for consent', async () => {
    issuer.interceptor = async (context, next) => {
      await next();
      if (context.path.startsWith('/.well-known'))
        Object.assign(context.body as object, { cloud_instance_name: 'microsoftonline.com' });
    };
    const page = new URL((await start('login').waitFor(/browser: (\S+)\n/))[1]!);
    expect([page.searchParams.get('scope'), page.searchParams.get('prompt')]).toEqual([
      'openid offline_access email groups',
      null,
    ]);
  });

  test('a client with a secret, as Google requires, logs in and is renewed', async () => {
    await setIssuer('--client-id desktop --public-client-secret public --scope offline_access');
    expect(await logIn()).toMatchObject({ exitCode: 0 });
    endToken();
    expect((await cli('whoami')).stdout).toBe('corp:00u1\n');
    expect(issuer.received.length).toBe(1);
  });

  test('an unverified e-mail address gets no login, and the message says why', async () => {
    issuer.isEmailVerified = false;
    expect(await logIn()).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('Your e-mail address is not verified') });
    expect((await here('logout')).stderr).toBe('You are not logged in.\n');
  });

  test('without scopes, a login lasts as long as its token, and reports its end and the missing groups', async () => {
    await setIssuer('--client-id env-cli --groups-claim groups');
    expect((await logIn()).stderr).toMatch(/The login ends at .*offline_access.*\nThe token has no claim groups.*--scope groups/);
    expect(Math.round((storedLogin().endMs - Date.now()) / 3_600_000)).toBe(24);
    endToken();
    expect(await here('whoami')).toMatchObject({ exitCode: 1, stderr: "env-cli: your login has ended. Run 'env-cli login'\n" });
  });

  test('a login is refused with a client certificate, which would count more', async () => {
    expect(await admin('login')).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('counts more than a login') });
  });

  test('tokens that other users can read are refused', async () => {
    mkdirSync(dirname(tokensFile), { recursive: true });
    writeFileSync(tokensFile, '{}');
    chmodSync(tokensFile, 0o644);
    expect(await here('whoami')).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining('other users can read the tokens'),
    });
  });
});

describe('renewal', () => {
  test('a token for a day is renewed when the cluster refuses it for its age', async () => {
    // Microsoft Entra also issues tokens with a start five minutes ago.
    const clock = jest.spyOn(Date, 'now').mockImplementation(() => new Date().getTime() - 300_000);
    await logIn().finally(() => clock.mockRestore());
    const { token, endMs } = storedLogin();
    const { iat } = JSON.parse(Buffer.from(token.split('.')[1]!, 'base64url').toString()) as { readonly iat: number };
    expect(endMs).toBe((iat + 3_600) * 1_000);
    await setIssuer(`${documented} --token-age-max 4m`);
    expect((await cli('whoami')).stdout).toContain(bob);
    expect(issuer.received.length).toBe(1);
    expect(storedLogin().endMs).toBeLessThanOrEqual(Date.now() + 3_600_000);
  });

  test('processes that need a token at the same time send the refresh token once', async () => {
    await logIn();
    endToken();
    // Each process gets the settings of the issuer only when all have read the old login.
    const waiting: (() => void)[] = [];
    issuer.interceptor = async (context, next) => {
      if (context.path.startsWith('/.well-known'))
        await new Promise<void>((wake) => waiting.push(wake) === 3 && waiting.forEach((each) => each()));
      await next();
    };
    const results = await Promise.all([1, 2, 3].map(() => cli('whoami')));
    expect(results).toMatchObject([1, 2, 3].map(() => ({ stdout: expect.stringContaining(bob) })));
    expect(issuer.received.length).toBe(1);
  });

  test('a login survives an unavailable issuer and the lock of a killed process, but a lost response ends it', async () => {
    await logIn();
    endToken();
    writeFileSync(`${tokensFile}.lock`, '');
    utimesSync(`${tokensFile}.lock`, 0, 0);
    issuer.interceptor = async (context, next) => (context.path === '/token' ? (context.status = 503) : await next());
    expect(await cli('whoami')).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining('HTTP status 503. Try again later'),
    });
    let isStoredWhileSent = true;
    issuer.interceptor = async (context, next) => {
      await next();
      if (context.path !== '/token') return;
      isStoredWhileSent = storedLogin().refreshToken !== null;
      context.socket.destroy();
    };
    expect((await cli('whoami')).stderr).toMatch(/your login has ended, because .* Run 'env-cli login'/);
    expect((await here('whoami')).stderr).toBe("env-cli: your login has ended. Run 'env-cli login'\n");
    expect([issuer.received.length, isStoredWhileSent]).toEqual([1, false]);
  });

  test('run --watch follows changes over several renewals, reports the end of the login, and resumes after a new one', async () => {
    await logIn();
    issuer.idTokenS = 3;
    endToken();
    const script = 'console.log(process.env.A);setInterval(()=>{},1e6)';
    const ran = start(`run --watch payments/prod -- ${process.execPath} -e ${script}`);
    await ran.waitFor(/first\n/);
    while (issuer.received.length < 3) await once(issuer, 'renewed');
    await admin('set payments/prod A=second');
    await ran.waitFor(/second\n/);
    await issuer.endLogin();
    await ran.waitFor(/updates have stopped: .*env-cli login/);
    await admin('set payments/prod A=third');
    issuer.idTokenS = 86_400;
    await logIn();
    await ran.waitFor('third\n');
    await ran.waitFor('updates have resumed');
    expect(issuer.received).toEqual([...new Set(issuer.received)]);
  });
});

describe('other proofs at a member with optional certificates', () => {
  test('a token with a line break works, and a note says when a certificate counts more than the token', async () => {
    await admin('access grant service:default/payments/api consumer payments/');
    const created = await admin('token create payments/api');
    expect(created.stderr).not.toContain('require client certificates');
    const env = { ENV_CLI_TOKEN: created.stdout };
    expect(created.stdout.endsWith('\n')).toBe(true);
    expect((await here('whoami', env)).stdout).toMatch(/^service:default\/payments\/api\n/);
    expect(await admin('whoami', env)).toMatchObject({
      stdout: 'alice\n',
      stderr: expect.stringMatching(/^ENV_CLI_TOKEN is ignored, because the client certificate of flag --cert counts more/),
    });
  });

  test('an expired client certificate is refused with its end and the command that renews it', async () => {
    const authority = { certificate: readFileSync(caFile, 'utf8'), key: readFileSync(pem('ca-key'), 'utf8') };
    const { certificate, key } = await issue(authority, { user: 'old' }, -1, new Date(0));
    const file = join(folder, 'old.pem');
    writeFileSync(file, certificate + key);
    expect(await here(`list --cert ${file} --key ${file}`)).toMatchObject({
      exitCode: 1,
      stderr: expect.stringMatching(/your client certificate expired at 20\d\d-.*'env-cli certs user NAME --renew'/),
    });
  });
});
