// One test for each row of "Threats to people" in docs/security/encryption.md, and for the rights of a login.

import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { until } from '@env-cli/support/testing';
import { describe, expect, test } from '@jest/globals';

import { changesPerMinuteMax } from '../../../apps/server/src/features/people/people-changes.ts';
import { Page } from '../../api/http/page.ts';
import { HttpUser } from '../../api/http/requests.ts';
import { readEachFile, useFolder } from '../../kit/folder.ts';
import type { Result } from '../../kit/program.ts';
import { MemberClock } from '../../support/member-clock.ts';
import { FakeAuthenticator } from './authenticator.ts';
import { inviteAtMember, secretOf, standingOf, type Team, useTeam } from './team.ts';

const team = await useTeam();
const { cluster, proxy, anonymous, invite, logIn, join: joinAs } = team;
const { admin } = cluster;
await admin.runAll('set shop/dev LEVEL=debug --create', 'set pay/prod LEVEL=info --create');

const newPage = ({ proxy: own }: Team = team): Page => new Page(new HttpUser(own.url, { ca: readFileSync(own.caFile, 'utf8') }));
const outcomeOf = (url: string, own = team): Promise<string> =>
  own
    .logIn(url)
    .then(
      standingOf,
      ({ details }: { details: { metadata: Record<string, string> } }) => details.metadata['cause'],
    ) as Promise<string>;
const challengeFor = async (page: Page, key: FakeAuthenticator): Promise<string> =>
  key.get((await page.call('People/PasskeyChallenge')).json['options'] as string);

async function addPasskey(page: Page, key: FakeAuthenticator): Promise<string> {
  const { json, outcome } = await page.call('People/NewPasskey');
  if (outcome !== '200') return outcome;
  const response = key.create(json['options'] as string);
  return (await page.call('People/AddPasskey', { response })).outcome;
}

/** A browser that has logged in with a login link, has added a passkey, and has logged in with that. */
async function browserOf(url: string, own = team): Promise<{ readonly page: Page; readonly key: FakeAuthenticator }> {
  const [page, key] = [newPage(own), new FakeAuthenticator(own.proxy.url)];
  await page.call('/login/link', { secret: secretOf(url), label: 'Firefox' });
  expect(await addPasskey(page, key)).toBe('200');
  await page.call('/login/passkey', { response: await challengeFor(page, key), label: 'Firefox' });
  return { page, key };
}

async function passkeyLogin(key: FakeAuthenticator, own = team): Promise<string> {
  const page = newPage(own);
  const { json, outcome } = await page.call('/login/passkey', { response: await challengeFor(page, key), label: '' });
  return outcome === '200' ? page.principal() : (json['metadata']['cause'] as string);
}

test("a stolen login link: the person learns of its use, and a reset ends the thief's login and passkey", async () => {
  const url = await invite('ann');
  const thief = await browserOf(url);
  expect((await team.machine().attempt(['login', url, '--yes'])).stderr).toMatch(
    /already used.*If you did not use it, tell an administrator/,
  );
  const ann = await joinAs('ann --reset --yes');
  expect([await thief.page.principal(), await passkeyLogin(thief.key), await standingOf(ann)]).toEqual([
    '401 TOKEN_REJECTED',
    'ended',
    'ann',
  ]);
});

test('a stolen login: it cannot outlast its term, even as an administrator, and its revocation ends what came from it', async () => {
  const [safe, stolen] = [await joinAs('ben --admin'), await joinAs('ben --yes')];
  const ownLink = async (): Promise<string> => (await stolen.client.people.invite('ben')).url;
  const [copy, browser] = [await logIn(await ownLink()), await browserOf(await ownLink())];
  expect((await copy.client.access.whoAmI()).expireTime).toEqual((await stolen.client.access.whoAmI()).expireTime);
  expect((await stolen.user.attempt('invite ben --reset')).stderr).toContain('is your own');
  const { url: forAccomplice } = await copy.client.people.invite('accomplice');
  await stolen.client.people.end();
  expect((await safe.user.attempt(['people', 'revoke', stolen.id])).stderr).toMatch(
    /passkey[^]*login link \w+ of accomplice[^]*add --yes/,
  );
  await safe.user.run(['people', 'revoke', stolen.token, '--yes'], { hides: stolen.token });
  const standings = [
    await standingOf(copy),
    await passkeyLogin(browser.key),
    await outcomeOf(forAccomplice),
    await standingOf(safe),
  ];
  expect(standings).toEqual(['TOKEN_REJECTED', 'ended', 'ended', 'ben']);
});

test('a stolen login adds no passkey, unless it is the first within 48 hours, or a passkey has just given the login', async () => {
  const clock = new MemberClock(useFolder());
  const own = await useTeam({ nodeFlags: clock.nodeFlags });
  const newKey = (): FakeAuthenticator => new FakeAuthenticator(own.proxy.url);
  const pageOf = async (url: string): Promise<Page> => {
    const page = newPage(own);
    await page.call('/login/link', { secret: secretOf(url), label: '' });
    return page;
  };
  const [first, late] = [await pageOf(await own.invite('amy')), await pageOf(await own.invite('art'))];
  const { page: renewed } = await browserOf(await own.invite('ava'), own);
  const copy = await pageOf((await renewed.call('People/Invite', { name: 'ava' })).json['url'] as string);
  const outcomes: string[] = [];
  for (const page of [first, first, renewed, copy]) outcomes.push(await addPasskey(page, newKey()));
  clock.setDaysAhead(2);
  for (const page of [late, renewed]) outcomes.push(await addPasskey(page, newKey()));
  const refused = '400 PASSKEY_UNPROVEN';
  expect(outcomes).toEqual(['200', refused, '200', refused, refused, refused]);
});

test('a chat program that opens a login link, even with scripts, does not use it up', async () => {
  const [url, bot] = [await invite('cat'), newPage()];
  expect((await bot.user.send(new URL(url).pathname)).status).toBe(200);
  expect((await bot.call('People/DescribeLoginLink', { secret: secretOf(url) })).json).toMatchObject({
    name: 'cat',
    invitedBy: 'admin',
  });
  expect(await outcomeOf(url)).toBe('cat');
});

test('a page of another origin can use neither a login link, nor the cookie, nor a passkey', async () => {
  const { page, key } = await browserOf(await invite('dan'));
  const foreign = { origin: 'https://other.example', 'sec-fetch-site': 'cross-site' };
  const outcomes = [
    await page.call('/login/link', { secret: secretOf(await invite('dan --yes')), label: '' }, foreign),
    await page.call('People/Invite', { name: 'dan' }, foreign),
    await page.call('People/Invite', { name: 'dan' }, { 'x-env-cli': newPage().binding }),
  ];
  expect(outcomes.map(({ outcome }) => outcome)).toEqual(['403 REQUEST_REFUSED', '403 REQUEST_REFUSED', '401 UNIDENTIFIED']);
  key.origin = 'https://localhost:1';
  expect(await passkeyLogin(key)).toBe('challenge');
});

const keyWith = (changes: Partial<FakeAuthenticator>): FakeAuthenticator =>
  Object.assign(new FakeAuthenticator(proxy.url), changes);

describe('browsers', () => {
  test('a lost response costs a browser no login link, no response has its token, and a logout ends it in the cluster', async () => {
    const [page, request] = [newPage(), { secret: secretOf(await invite('eva')), label: 'Firefox' }];
    expect((await page.call('/login/link', request)).json).toEqual({});
    page.cookies.clear();
    expect((await newPage().call('/login/link', request)).outcome).toBe('401 LOGIN_REFUSED');
    await page.call('/login/link', request);
    expect(await page.principal()).toBe('eva');
    const copy = new Map(page.cookies);
    await page.call('/login/logout');
    for (const [name, value] of copy) page.cookies.set(name, value);
    expect(await page.principal()).toBe('401 TOKEN_REJECTED');
  });

  test('the response of a passkey works once, and only if the device has verified its user', async () => {
    const { key } = await browserOf(await invite('fay'));
    const response = await challengeFor(newPage(), key);
    const outcomes: string[] = [];
    for (const page of [newPage(), newPage()])
      outcomes.push((await page.call('/login/passkey', { response, label: '' })).outcome);
    expect([...outcomes, await passkeyLogin(key)]).toEqual(['200', '401 LOGIN_REFUSED', 'fay']);
    key.verifiesUser = false;
    expect(await passkeyLogin(key)).toBe('challenge');
  });

  test('a passkey is refused without verification of its user, with certificates, or for another login', async () => {
    const [{ page }, other] = [await browserOf(await invite('gus')), await browserOf(await invite('hal'))];
    const response = keyWith({}).create((await other.page.call('People/NewPasskey')).json['options'] as string);
    const outcomes = [
      await addPasskey(page, keyWith({ verifiesUser: false })),
      await addPasskey(page, keyWith({ attestation: ['packed', new Map([['x5c', [new Uint8Array(1)]]])] })),
      (await page.call('People/AddPasskey', { response })).outcome,
      await addPasskey(page, other.key),
    ];
    expect(new Set(outcomes)).toEqual(new Set(['400 INVALID_FIELD']));
    expect(await passkeyLogin(other.key)).toBe('hal');
  });
});

describe('protections', () => {
  test('an administrator who invites an approver again raises an alarm, is seen, and is still only one approver', async () => {
    const [dev, lea] = [await joinAs('dev --grant developer:pay/'), await joinAs('lea --grant developer:pay/')];
    const leo = await joinAs('leo --grant developer:pay/');
    await admin.runAll('protect pay/ --approvals 2 --approvers lea,leo --authors dev --exempt robot');
    expect(await admin.output('cluster alarms')).not.toContain('protected-person-invited');
    const second = await joinAs('lea --yes');
    expect((await admin.attempt('cluster alarms')).stdout).toContain('protected-person-invited');
    expect((await lea.user.output('people show')).match(/login-link +used/g)).toHaveLength(2);
    await admin.waitFor('audit search --verb grant', /admin .*invite lea with the login link/);
    expect((await admin.attempt('invite robot')).stderr).toContain('lists as exempt');

    await dev.user.run('set pay/prod LEVEL=warn --request');
    await lea.user.run('request approve 1 --yes');
    await second.client.requests.approve(1, (await second.client.requests.show(1)).nonce);
    expect(await dev.user.output('get pay/prod LEVEL')).toContain('info');
    // A logout keeps an approval.
    await lea.client.people.end();
    await second.client.people.end();
    await leo.user.run('request approve 1 --yes');
    await dev.user.waitFor('get pay/prod LEVEL', 'warn');

    const third = await joinAs('lea --yes');
    await dev.user.run('set pay/prod LEVEL=error --request');
    await third.user.run('request approve 2 --yes');
    await admin.run(['people', 'revoke', third.id, '--yes']);
    expect(await leo.user.output('request approve 2 --yes')).not.toContain('was applied');
    await admin.run(['people', 'revoke', dev.id, '--yes']);
    await until(async () => (await cluster.client.requests.show(2)).request.state !== 'waiting');
    expect(await admin.output('get pay/prod LEVEL')).toContain('warn');
  });

  test('a login link ends with the role of its author', async () => {
    const boss = await joinAs('boss --admin');
    const { url } = await boss.client.people.invite('ivy');
    await admin.run('access revoke boss admin');
    expect(await outcomeOf(url)).toBe('ended');
  });

  test('the login link of a service ends with its token, and the removal of its creator names the people that it invited', async () => {
    const boss = await joinAs('chief --admin');
    await boss.user.run('access grant service:default/bot admin');
    const { token } = await boss.client.identities.createToken('bot');
    const { people } = await anonymous.with({ env: { ENV_CLI_TOKEN: token } }).client();
    const [used, open] = [await people.invite('early'), await people.invite('later')];
    expect(await outcomeOf(used.url)).toBe('early');
    const removal = await admin.output('access remove chief --yes');
    expect(await outcomeOf(open.url)).toBe('ended');
    expect(removal).toContain('review  person early');
    expect(await admin.output('people show later')).toMatch(/login-link +ended/);
  });

  test('a person who has become exempt can be invited again, which raises the alarm', async () => {
    await invite('max --grant developer:ops/');
    await admin.runAll('protect ops/ --approvers admin --exempt max', 'cluster alarms --clear protected-person-invited');
    expect(await outcomeOf(await invite('max --reset --yes'))).toBe('max');
    expect((await admin.attempt('cluster alarms')).stdout).toContain('protected-person-invited');
  });
});

const indexOf = async (): Promise<number> => (await cluster.client.cluster.status()).commitIndex;

describe('rights', () => {
  test("a person without the role admin can neither invite, nor see, nor end others, and a login link's secret is no token", async () => {
    const [joe, other] = [await joinAs('joe --grant maintainer:shop/'), await joinAs('other')];
    for (const line of [
      'invite other',
      'invite new',
      'invite joe --admin',
      'people show other',
      `people revoke ${other.id} --yes`,
      'access remove other --yes',
    ])
      expect([line, (await joe.user.attempt(line)).exitCode === 0]).toEqual([line, false]);
    const client = await anonymous.with({ env: { ENV_CLI_TOKEN: secretOf(await invite('other --yes')) } }).client();
    expect([await standingOf(other), await standingOf({ client })]).toEqual(['other', 'TOKEN_REJECTED']);
    expect(await outcomeOf(`${proxy.url}/ui/invite#${other.token}`)).toBe('unknown');
  });

  test('a name with grants needs a claim, which ends its certificate unless it is allowed', async () => {
    const client = await (await cluster.addUser('kay', 'viewer shop/')).client();
    expect((await admin.attempt('invite kay')).stderr).toMatch(/viewer for shop\/ .*given by admin.*add --claim/);
    expect(await standingOf({ client })).toBe('kay');
    await invite('kay --claim');
    expect(await standingOf({ client })).toBe('IDENTITY_BLOCKED');
    await invite('kay --allow-certificate --yes');
    expect(await standingOf({ client })).toBe('kay');
    expect((await admin.attempt('invite Kay')).stderr).toContain('only in upper and lower case');
    expect((await admin.attempt('invite admin --claim')).stderr).toContain('which would lose its rights');
  });

  test('while access control is off, a login has only its grants, and an administrator can switch it on with a login', async () => {
    const own = await useTeam({ access: false });
    await own.cluster.admin.run('set shop/dev A=1 --create');
    const [viewer, boss] = [await own.join('mo --grant viewer:shop/'), await own.join('boss --admin')];
    for (const line of ['set shop/dev A=2', 'invite friend', 'access grant mo admin'])
      expect([line, (await viewer.user.attempt(line)).exitCode]).toEqual([line, 1]);
    await boss.user.run('access on --force');
  });

  test('while access control is off, no message says that a person can do more than the grants allow', async () => {
    const own = await useTeam({ access: false });
    const [viewer, boss] = [await own.join('mo --grant viewer:shop/'), await own.join('boss --admin')];
    const said = [
      (await viewer.user.attempt('can-i write shop/dev')).stderr,
      (await viewer.user.attempt('access on')).stderr,
      await boss.user.output('access grant mo viewer pay/'),
      await boss.user.output('protect shop/ --approvers mo,boss --emergency mo'),
      await boss.user.output('access dry-run'),
    ];
    expect(said).toEqual([
      expect.stringContaining('only for tokens and logins'),
      expect.stringContaining('Ask an administrator'),
      expect.stringContaining('only for tokens and logins'),
      expect.stringMatching(/mo.*has no grant to write there/),
      expect.stringContaining('no request with a certificate is denied'),
    ]);
  });

  test('wrong secrets cause no log entry, and a person cannot cause many', async () => {
    const [{ people }, busy] = [await anonymous.client(), await joinAs('busy')];
    const used = await invite('used');
    await logIn(used);
    const before = await indexOf();
    for (const secret of ['', busy.token, ...Array.from({ length: 100 }, () => secretOf(used))])
      await expect(people.logIn({ secret, loginSecret: randomBytes(32) })).rejects.toMatchObject({ reason: 'LOGIN_REFUSED' });
    // The member has entries of its own, such as those for its hashes.
    expect((await indexOf()) - before).toBeLessThan(20);
    const page = newPage();
    const call = async (): Promise<string> =>
      (await page.call('People/Invite', { name: 'busy' }, { authorization: `Bearer ${busy.token}` })).outcome;
    // The count starts again each minute.
    const outcomes = await Promise.all(Array.from({ length: 2 * changesPerMinuteMax + 1 }, call));
    expect(outcomes.join()).toContain('TOO_BUSY');
  });
});

test('no secret of a login link or a login is in a log, an audit file, the data or a backup', async () => {
  const [url, unused] = [await invite('sam --admin'), (await inviteAtMember(cluster, 'tom')).stdout];
  const sam = await logIn(url);
  for (const line of [
    ['invite', unused.trim()],
    ['access', 'remove', unused.trim()],
    ['people', 'end', unused.trim()],
  ])
    await sam.user.attempt(line);
  await sam.client.people.invite(secretOf(unused)).catch(() => undefined);
  await sam.client.people.remove(secretOf(unused)).catch(() => undefined);
  await admin.run(['backup', join(cluster.folder, 'people.backup')]);
  await admin.waitFor('audit search --who sam', /authenticate .*login /);
  const files = readEachFile(cluster.folder, (path) => readFileSync(path, 'latin1'));
  const texts = [['log', cluster.processes.member(1).log], ['audit', await admin.output('audit search')], ...files];
  expect([...files.keys()].filter((path) => /\.jsonl$|\.backup$/.test(path)).length).toBeGreaterThan(1);
  for (const secret of [secretOf(url), secretOf(unused), sam.token])
    expect(texts.flatMap(([place, text]) => (text!.includes(secret.slice(18, 60)) ? place : []))).toEqual([]);
});

test('a restore ends open login links and challenges, keeps logins and passkeys, and lists who has access', async () => {
  const own = await useTeam();
  const [una, open, { key }] = [await own.join('una'), await own.invite('vic'), await browserOf(await own.invite('wes'), own)];
  const response = await challengeFor(newPage(own), key);
  const backup = join(own.cluster.folder, 'backup');
  await own.cluster.admin.runAll(['backup', backup], 'access remove una --yes');
  const output = await own.cluster.restore(
    backup,
    '--access',
    'keep',
    `--master-key-file=${own.cluster.processes.masterKeyFile}`,
  );
  expect(readFileSync(/(\S+) lists who has access/.exec(output)![1]!, 'utf8')).toMatch(
    /the person una, with 1 login and 0 passkeys\n +the person wes, with 1 login and 1 passkey/,
  );
  expect((await newPage(own).call('/login/passkey', { response, label: '' })).outcome).toBe('401 LOGIN_REFUSED');
  const restored = await una.user.client();
  const stranger = await own.anonymous.client();
  await expect(stranger.people.describeLoginLink(secretOf(open))).rejects.toThrow('restored from a backup');
  expect([await standingOf({ client: restored }), await passkeyLogin(key, own)]).toEqual(['una', 'wes']);
});

test('a clock that jumps ahead deletes nothing, and what was made meanwhile does not outlast the jump', async () => {
  const clock = new MemberClock(useFolder());
  const own = await useTeam({ nodeFlags: clock.nodeFlags });
  const [early, open] = [await own.join('xia'), await own.invite('yan')];
  const { key } = await browserOf(await own.invite('zoe'), own);
  clock.setDaysAhead(100);
  const page = newPage(own);
  const outcome = async (token: string): Promise<string> =>
    (await page.call('Access/WhoAmI', {}, { authorization: `Bearer ${token}` })).outcome;
  const call = async (method: string, request: object): Promise<Record<string, string>> =>
    (await page.call(`People/${method}`, request)).json;
  const loginSecret = randomBytes(32).toString('base64');
  const { token: late } = await call('LogIn', { passkeyResponse: await challengeFor(page, key), loginSecret });
  expect([await outcome(early.token), await outcome(late!)]).toEqual(['401 TOKEN_EXPIRED', '200']);
  expect((await call('LogIn', { loginLinkSecret: secretOf(open), loginSecret }))['message']).toContain('has expired');
  clock.setDaysAhead(0);
  await until(async () => (await outcome(late!)) === '401 TOKEN_REJECTED');
  expect([await outcome(early.token), await outcomeOf(open, own), await passkeyLogin(key, own)]).toEqual(['200', 'yan', 'zoe']);
});

test('the only administrator gets back in on the machine, which raises an alarm once the cluster is in use', async () => {
  const own = await useTeam({ access: false });
  const inviteAlice = async (...flags: string[]): Promise<Result> =>
    (await inviteAtMember(own.cluster, 'alice', ...flags)).expecting(0, 'invite');
  await inviteAlice('--admin');
  const first = await inviteAlice('--admin');
  const lost = await own.logIn(first.stdout);
  await lost.user.run('access on --force');
  expect(first.stderr + (await lost.user.output('cluster alarms'))).not.toContain('emergency-access');
  const again = await inviteAlice('--reset');
  const alice = await own.logIn(again.stdout);
  expect([await standingOf(lost), (await alice.user.attempt('cluster alarms')).stdout]).toEqual([
    'TOKEN_REJECTED',
    expect.stringContaining('emergency-access'),
  ]);
  await alice.user.run(/'(env-cli cluster alarms .*)'/.exec(again.stderr)![1]!);
  expect(await alice.user.output('cluster alarms')).not.toContain('emergency-access');
});
