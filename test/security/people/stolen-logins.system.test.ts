// What a stolen login has made ends with it (docs/operate/people.md#if-a-login-is-stolen).

import { expect, test } from '@jest/globals';

import { type HeldLogin, standingOf, useTeam } from './team.ts';

const { cluster, anonymous, logIn, join } = await useTeam();
const { admin } = cluster;
await admin.run('set shop/prod LEVEL=info --create');

async function tokenOf({ user }: Pick<HeldLogin, 'user'>, line: string): Promise<Pick<HeldLogin, 'user' | 'client'>> {
  const service = anonymous.with({ env: { ENV_CLI_TOKEN: (await user.run(`token create ${line}`)).stdout.trim() } });
  return { user: service, client: await service.client() };
}

const invitedBy = async ({ user }: Pick<HeldLogin, 'user'>, line: string): Promise<HeldLogin> =>
  logIn((await user.run(`invite ${line}`)).stdout.trim());

/** A time after all earlier changes, and before all later ones. */
async function now(): Promise<string> {
  await admin.run('people list');
  const time = new Date().toISOString();
  await admin.run('people list');
  return time;
}

const standingsOf = (...held: readonly Pick<HeldLogin, 'client'>[]): Promise<unknown> => Promise.all(held.map(standingOf));

test('a revocation needs the time of the theft, and then ends the tokens, grants and people of the thief, and no others', async () => {
  const ann = await join('ann --admin');
  const [production, colleague] = [await tokenOf(ann, 'shop/web --read shop/prod'), await invitedBy(ann, 'bob --admin')];
  const since = await now();
  const later = await tokenOf(colleague, 'shop/jobs');
  await ann.user.run('access grant service:default/bot admin');
  const bot = await tokenOf(ann, 'bot');
  const [second, accomplice] = [await tokenOf(bot, 'second'), await invitedBy(bot, 'eve --admin')];
  const third = await invitedBy(accomplice, 'eva --grant viewer:shop/');

  const refusal = (await admin.attempt(['people', 'revoke', ann.id, '--yes'])).stderr;
  expect([refusal, await standingOf(ann)]).toEqual([expect.stringContaining('Add --since'), 'ann']);
  const preview = (await admin.attempt(['people', 'revoke', ann.id, '--since', since])).stderr;
  expect(preview).toMatch(
    /end +login \w+ of eva[^]*delete +token \w+ of service:default\/bot[^]*revoke +eve: admin[^]*add --yes/,
  );
  expect(preview).not.toMatch(/shop\/web|shop\/jobs|bob/);

  await admin.run(['people', 'revoke', ann.id, '--since', since, '--yes']);
  expect(await standingsOf(ann, bot, second, accomplice, third)).toEqual(Array(5).fill('TOKEN_REJECTED'));
  expect(await standingsOf(colleague, later)).toEqual(['bob', 'service:default/shop/jobs']);
  expect(await production.user.output('get shop/prod LEVEL')).toContain('info');
  expect(await admin.output('access status')).not.toMatch(/^(eve|eva|service:default\/bot) /m);
  await admin.waitFor('audit search --verb grant', /revoke login \w+ of ann, .*token \w+.*grant admin of eve/);
});

test('a revocation removes the personal values that have changed since the theft, and an unused login link removes none', async () => {
  await admin.run('create shop/dev');
  const pia = await join('pia --grant consumer:shop/');
  await pia.user.run('set shop/dev HOST=own --mine');
  const since = await now();
  const thief = await invitedBy({ user: admin }, 'pia --yes');
  const unused = await cluster.client.people.invite('pia', { existing: true });
  await thief.user.run('set shop/prod HOST=foreign --mine');
  expect(await admin.output(['people', 'revoke', unused.id, '--yes'])).not.toContain('remove');
  expect((await admin.attempt(['people', 'revoke', thief.id, '--yes'])).stderr).toContain('Add --since');
  expect(await admin.output(['people', 'revoke', thief.id, '--since', since, '--yes'])).toMatch(
    /remove +the personal values in 1 environment\n/,
  );
  expect((await pia.client.personalValues.list()).environments.map(({ name }) => name)).toEqual(['shop/dev']);
});

test('a reset with --keep-tokens leaves a token its rights for a while, but the token makes nothing', async () => {
  const cat = await join('cat --admin');
  await cat.user.run('access grant service:default/shop/ci maintainer shop/');
  const ci = await tokenOf(cat, 'shop/ci');
  expect((await admin.attempt('invite cat --reset --yes')).stderr).toContain('Add --since');
  expect((await admin.attempt('invite cat --reset --since 1h')).stderr).toMatch(
    /delete +token[^]*admin for the whole cluster.*--yes/,
  );
  const { stderr } = await admin.run('invite cat --reset --since 1h --keep-tokens 1h --yes');
  expect(Date.parse(/shorten token .* until (.*?),/.exec(stderr)![1]!)).toBeLessThanOrEqual(Date.now() + 3_600_000);
  expect(await ci.user.output('get shop/prod LEVEL')).toContain('info');
  for (const line of ['token create shop/more --for 10m', 'access grant eve viewer shop/ --for 10m'])
    expect((await ci.user.attempt(line)).stderr).toContain('works only until it is replaced');
  await admin.run('invite cat --reset --since 1h --yes');
  expect([await standingOf(ci), await admin.output('access status')]).toEqual([
    'TOKEN_REJECTED',
    expect.not.stringContaining('shop/ci'),
  ]);
  const [create, grant] = [/'env-cli token create (.*)'/, /'env-cli (access grant .*)'/].map(
    (pattern) => pattern.exec(stderr)![1]!,
  );
  const replaced = await tokenOf({ user: admin }, create!);
  await admin.run(grant!);
  expect(await replaced.user.output('get shop/prod LEVEL')).toContain('info');
});

test('a reset is refused if it would end the access of its own author', async () => {
  const colleague = await invitedBy(await join('first --admin'), 'second --admin');
  expect((await colleague.user.attempt('invite first --reset --since 1h --yes')).stderr).toContain('Name a later time');
  expect(await standingOf(colleague)).toBe('second');
});

test('a token that a removal has shortened creates no longer one', async () => {
  const dan = await join('dan --admin');
  await dan.user.run('access grant service:default/deploy admin');
  const deploy = await tokenOf(dan, 'deploy');
  await admin.run('access remove dan --keep-tokens 1h --yes');
  await expect(deploy.client.identities.createToken('deploy')).rejects.toMatchObject({ reason: 'TOKEN_SHORTENED' });
});

test('a person revokes the login in use, with its tokens', async () => {
  const fay = await join('fay --grant maintainer:shop/');
  const token = await tokenOf(fay, 'shop/fay --read shop/prod');
  await fay.user.run(['people', 'revoke', fay.id, '--since', '1h', '--yes']);
  expect(await standingsOf(fay, token)).toEqual(['TOKEN_REJECTED', 'TOKEN_REJECTED']);
});

test('a former administrator cannot log out colleagues or stop programs by revoking an own login', async () => {
  const gus = await join('gus --admin');
  const [colleague, token] = [await invitedBy(gus, 'hal --grant viewer:shop/'), await tokenOf(gus, 'shop/api')];
  await admin.run('access revoke gus admin');
  expect(await gus.user.output(['people', 'revoke', gus.id, '--since', '1h', '--yes'])).toMatch(
    /review +token[^]*review +hal: viewer/,
  );
  expect(await standingsOf(gus, colleague, token)).toEqual(['TOKEN_REJECTED', 'hal', 'service:default/shop/api']);
});

test('the removal of an administrator leaves a colleague logged in, and names her although the login link was displaced', async () => {
  await join('ida');
  const boss = await join('boss --admin');
  const ida = await logIn((await boss.client.people.invite('ida', { existing: true })).url);
  for (let n = 0; n < 100; n++) await cluster.client.people.invite('ida', { existing: true });
  expect(await admin.output('people show ida')).toMatch(new RegExp(`${ida.id} +login .* by boss`));
  expect(await admin.output('access remove boss --yes')).toContain('review  person ida');
  expect(await standingOf(ida)).toBe('ida');
});

test("a login link stays ended when its author's role returns", async () => {
  const { url } = await (await join('joe --admin')).client.people.invite('kim');
  await admin.runAll('access revoke joe admin', 'access grant joe admin');
  await expect(logIn(url)).rejects.toMatchObject({ reason: 'LOGIN_REFUSED' });
});

test('the invitation of a person who exists shows the rights, and needs a confirmation', async () => {
  await join('lea --admin');
  expect((await admin.attempt('invite lea --grant viewer:shop/')).stderr).toMatch(
    /lea already exists.*admin for the whole cluster.*--yes/,
  );
  expect(await admin.output('people show lea')).not.toContain('viewer');
  expect(await standingOf(await join('lea --yes'))).toBe('lea');
});

test('the removal of an unknown name is refused with the near name, and the proposed block works', async () => {
  await join('Max@Example.com');
  expect((await admin.attempt('access remove max@example.com --yes')).stderr).toContain('Did you mean Max@Example.com?');
  const { stderr } = await admin.attempt('access remove corp:ned --yes');
  expect(await admin.output('access blocked')).not.toMatch(/max|ned/i);
  await admin.runAll(/'env-cli (access block .*)'/.exec(stderr)![1]!, 'access remove corp:ned --yes');
});
