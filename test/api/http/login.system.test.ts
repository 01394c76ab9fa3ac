import { randomBytes } from 'node:crypto';

import { until } from '@env-cli/support/testing';
import { afterEach, beforeAll, expect, test } from '@jest/globals';

import { webSecret } from '../../support/oidc-issuer.ts';
import { person, useLoginCluster } from './login-cluster.ts';
import { Page } from './page.ts';
import { HttpUser, writeOf } from './requests.ts';

const world = await useLoginCluster(3);
beforeAll(() => untilIssuers(1));
afterEach(() => {
  world.issuer.interceptor = null;
  world.issuer.groups = ['payments'];
});

const memberAt = (at: number, version: 1 | 2 = 1): HttpUser => new HttpUser(world.origins[at]!, { ca: world.ca }, version);

async function untilIssuers(count: number): Promise<void> {
  for (const at of [0, 1, 2]) await until(async () => (await memberAt(at).call('/login/state')).json['issuers'].length === count);
}

/** Returns the query with which the issuer sends the browser back. */
async function visitIssuer(page: Page, issuer = 'corp'): Promise<string> {
  await world.issuer.browse((await page.call('/login/start', { issuer })).json['url'] as string);
  return world.issuer.lastPage!.search;
}

async function logIn(issuer?: string, user = memberAt(0)): Promise<Page> {
  const page = new Page(user);
  expect((await page.call('/login/finish', { query: await visitIssuer(page, issuer) })).json).toEqual({});
  return page;
}

test('a login starts at one member, finishes at a second, and is refreshed at a third', async () => {
  const page = new Page(memberAt(0));
  expect((await page.call('/login/state')).json).toEqual({ mode: 'login', loggedIn: false, issuers: ['corp'], tls: true });
  const query = await visitIssuer(page);
  page.user = memberAt(1);
  await page.call('/login/finish', { query });
  page.user = memberAt(2);
  expect((await page.call('/login/state')).json).toMatchObject({ loggedIn: true, refreshInMs: expect.any(Number) });
  // The issuer ends a login whose refresh token is used twice.
  for (let n = 0; n < 2; n++) expect((await page.call('/login/refresh')).outcome).toBe('200');
  expect(new Set(world.issuer.received).size).toBe(2);
  expect(await page.principal()).toBe(person);
  await page.call('/login/logout');
  expect([page.cookies.size, await page.principal()]).toEqual([0, '401 UNIDENTIFIED']);
});

test('the response of an issuer logs in only the browser that started this login', async () => {
  const [page, other] = [new Page(memberAt(0)), new Page(memberAt(0))];
  const query = await visitIssuer(page);
  expect((await other.call('/login/finish', { query })).outcome).toBe('401 LOGIN_FAILED');
  const ownState = /state=[^&]+/.exec(await visitIssuer(other))![0];
  expect((await other.call('/login/finish', { query })).outcome).toBe('401 LOGIN_FAILED');
  expect((await other.call('/login/finish', { query: query.replace(/state=[^&]+/, ownState) })).text).toContain('invalid_grant');
});

test('an outage of the issuer keeps a login, and a refusal ends it', async () => {
  const page = await logIn();
  world.issuer.interceptor = async (context) => (context.status = 503);
  expect([(await page.call('/login/refresh')).outcome, await page.principal()]).toEqual(['503 ISSUER_UNAVAILABLE', person]);
  world.issuer.interceptor = null;
  await world.issuer.endLogin();
  expect([(await page.call('/login/refresh')).outcome, await page.principal()]).toEqual(['401 LOGIN_FAILED', '401 UNIDENTIFIED']);
});

test.each([1, 2] as const)(
  'a token with 150 groups needs several cookies, and a shorter one removes them (HTTP/%i)',
  async (version) => {
    world.issuer.groups = Array.from({ length: 150 }, () => randomBytes(18).toString('hex'));
    const page = await logIn('corp', memberAt(0, version));
    expect(page.cookies.size).toBeGreaterThan(2);
    expect(await page.principal()).toBe(person);
    world.issuer.groups = [];
    await page.call('/login/refresh');
    expect([page.cookies.size, await page.principal()]).toEqual([1, person]);
  },
);

test('the secret of a client reaches its issuer, and no caller', async () => {
  await world.client.identities.deleteIssuer('corp');
  await untilIssuers(0);
  await world.addIssuer('web', '--client-id env-cli --audience web');
  await untilIssuers(1);
  const page = await logIn('web');
  expect(await page.principal()).toBe('web:bob@example.com');
  expect((await page.call('Access/LoginOptions')).text + (await page.call('/login/start', { issuer: 'web' })).text).not.toContain(
    webSecret,
  );
});

test('no token and no malformed request reaches the log of a member', async () => {
  for (const body of ['{"name": MARKED}', '{"options": {"view": "MARKED"}}', '{"token": "MARKED"}'])
    for (const path of ['Environments/Get', '/login/token', '/login/finish'])
      expect((await new Page(memberAt(0)).call(path, body)).text).not.toContain('MARKED');
  const log = world.processes.members.map((member) => member.log).join('');
  expect(['MARKED', 'eyJ', 'internal error', webSecret, ...world.issuer.received].filter((text) => log.includes(text))).toEqual(
    [],
  );
});

test("'env-cli console' lends its identity for a one-time code, and continues after its member stops", async () => {
  const interrupted = new AbortController();
  const printed = Promise.withResolvers<string>();
  const result = world.admin.attempt('console -n team', {
    interrupted: interrupted.signal,
    onOutput: printed.resolve,
  });
  try {
    const link = new URL(await Promise.race([printed.promise, result.then(({ stderr }) => stderr)]));
    expect(link.pathname).toBe('/ui/n/team/');
    const [user, code] = [new HttpUser(link.origin), link.hash.replace('#code=', '')];
    expect((await user.call('Access/WhoAmI', {}, { 'x-env-cli': code })).outcome).toBe('401 UNIDENTIFIED');
    expect((await user.watch(['a']).next()).value).toMatchObject({ error: { reason: 'UNIDENTIFIED' } });
    const key = { 'x-env-cli': (await user.call('/login/code', { code })).json['key'] as string };
    expect((await user.call('/login/code', { code })).outcome).toBe('401 LOGIN_FAILED');
    expect((await user.call('/login/state', {}, key)).json).toMatchObject({ mode: 'local', loggedIn: true, tls: true });
    expect((await user.call('Access/WhoAmI', {}, { ...key, host: 'other.test' })).outcome).toBe('403 REQUEST_REFUSED');
    expect((await user.call('Environments/Get', { name: 'a' }, key)).json).toMatchObject({
      code: 'not_found',
      reason: 'ENVIRONMENT_NOT_FOUND',
      metadata: { environment: 'a' },
    });
    const watch = user.watch(['a'], key);
    await watch.next();
    const { header } = (await user.call('Environments/Write', writeOf('create', 'a', { A: '1' }), key)).json;
    expect((await watch.next()).value).toMatchObject({ changes: { changes: [{ principal: 'alice' }] } });
    await watch.return();
    expect(await world.processes.end(Number(header.memberId), 'SIGTERM')).toBe(0);
    await until(async () => (await user.call('Environments/Get', { name: 'a' }, key)).status === 200);
    expect(await world.admin.attempt(`console --port ${link.port}`)).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining('EADDRINUSE'),
    });
  } finally {
    interrupted.abort();
  }
  expect(await result).toMatchObject({ exitCode: 0, stderr: expect.stringContaining('as alice') });
});
