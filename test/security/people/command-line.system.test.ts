import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { People } from '@env-cli/wire';
import { describe, expect, test } from '@jest/globals';

import { useCluster } from '../../kit/cluster.ts';
import { cliCommand } from '../../kit/user.ts';
import { forwardedFor, sendPlain } from '../../api/proxy/raw-callers.ts';
import { all } from '../../support/all-items.ts';
import { blocksOf } from '../../support/page-blocks.ts';
import { inviteAtMember, newMachine, secretOf, standingOf, useTeam } from './team.ts';

const { cluster, proxy, invite, join: joinAs, machine } = await useTeam();
const { admin } = cluster;
const terminal = { stdinIsTerminal: true, stderrIsTerminal: true };
await admin.runAll('set shop/dev LEVEL=debug --create', 'set shop/prod LEVEL=info --create');

async function loggedIn(line: string): Promise<ReturnType<typeof machine>> {
  const user = machine();
  await user.run(['login', await invite(line), '--yes']);
  return user;
}

test('with the commands of the manual, a colleague needs one command before the first run', async () => {
  const [logIn, inviteBob] = blocksOf('docs/operate/people.md', 'Invite a person')[1]!.input.trim().split('\n');
  const [alice, bob] = [machine(), newMachine()];
  const { stdout: first } = (await inviteAtMember(cluster, 'alice', '--admin')).expecting(0, 'invite');
  const { stderr } = await alice.run(logIn!.replace('LINK', first.trim()), { ...terminal, stdin: 'y\n' });
  expect(stderr).toMatch(
    /^Cluster: https:.*Do you trust it\?.*You are logged in as alice, until .*Context localhost was created\. It is the default/s,
  );
  // This login link has the CA that alice needs.
  await bob.run('login - --yes', { stdin: (await alice.run(inviteBob!)).stdout });
  const program = await bob.spawn(['run', 'shop/dev', '--', process.execPath, '--print', 'process.env.LEVEL']).result();
  expect(program.output).toBe('debug\n');
  expect((await bob.attempt('set shop/prod LEVEL=off')).stderr).toContain('bob does not have the right "write"');
  await bob.run('set shop/dev LEVEL=warn');
  expect(await alice.output('history shop/dev')).toMatch(/ bob /);
  expect(await alice.output('people list')).toMatch(
    /^bob +active +1 +0 +\d{4}-\d\d-\d\d +viewer:shop\/prod\s+developer:shop\/dev/m,
  );
  expect(await bob.output('people list')).not.toContain('alice');
  expect(await bob.output('people show')).toMatch(/login-link +used[^]*by alice[^]*login +this login/);
});

test('without a confirmation, login connects to nothing, and the login link stays unused', async () => {
  const [user, url] = [machine(), await invite('careful')];
  expect((await user.attempt(['login', url])).stderr).toContain('add --yes');
  expect((await user.attempt(['login', url, '--yes'], { env: { ENV_CLI_TOKEN: 'x' } })).stderr).toContain('ENV_CLI_TOKEN is set');
  const cut = await user.attempt(['login', url.slice(0, -5), '--yes'], { hides: secretOf(url).slice(0, -5) });
  expect([cut.exitCode, cut.stderr]).toEqual([2, expect.stringContaining('a whole login link')]);
  await user.run(['login', `<${url}>`, '--yes']);
});

test('a login link of another person does not replace a login, and one of the same person renews it', async () => {
  const user = await loggedIn('first');
  const other = await invite('second');
  expect((await user.attempt(['login', other, '--yes'])).stderr).toContain('The login link is still unused');
  await user.run(['login', await invite('first --yes'), '--yes']);
  expect(await admin.output('people list')).toMatch(/^first +active +1 /m);
  await user.runAll('logout', ['login', other, '--yes']);
  expect(await user.output('context list')).not.toContain('localhost-2');
});

test('logout ends the login in the cluster', async () => {
  const user = await loggedIn('leaver');
  const [{ token }] = Object.values(
    JSON.parse(readFileSync(join(user.env['HOME']!, 'env-cli/tokens.json'), 'utf8')) as object,
  ) as [{ token: string }];
  expect(await user.output('logout')).toBe('Your login has ended.\n');
  expect((await user.attempt('who-am-i', { env: { ENV_CLI_TOKEN: token } })).stderr).toContain('does not prove an identity');
});

test.each(['jürgen', 'Ana Lima', "o'brien@example.com"])('the invitation of %s names the characters of a name', async (name) => {
  expect((await admin.attempt(['invite', name, '--grant', 'viewer:shop/prod'])).stderr).toMatch(/ASCII letters.* \. _ @ \+ -/);
});

test('a grant for a folder without its slash is explained to both sides, and so is a removal', async () => {
  const [{ stdout, stderr }, user] = [await admin.run('invite slash --grant developer:shop'), machine()];
  expect(stderr).toContain("below shop/. To include them, run 'env-cli access grant slash developer shop/");
  await user.run(['login', `${stdout.trim()}?utm_source=mail.`, '--yes']);
  expect(await user.output('list')).toContain('The list shows only what you may read');
  await admin.run('access remove slash --yes');
  expect((await user.attempt('list')).stderr).toMatch(/^env-cli: your login as slash .* removed you.* a new login link\.\n$/);
});

test('a person whose login link has ended unused is not listed as logged out', async () => {
  await admin.run(['people', 'end', await invite('absent')]);
  expect(await admin.output('people list')).toMatch(/^absent +no login /m);
});

test('the command line says a week before that a login will end, and how to renew it', async () => {
  const user = await loggedIn('late');
  const after = (days: number): Promise<string> =>
    user.output('who-am-i', { now: () => new Date(Date.now() + days * 86_400_000) });
  expect(await after(82)).not.toContain('To renew it');
  expect(await after(84)).toMatch(
    /^Your login ends at .* To renew it, run 'env-cli login' and use your passkey, or ask an administrator for a login link\.$/m,
  );
});

const loginsOf = async (): Promise<number> => Number(/^killed +\S+ +(\d+)/m.exec(await admin.output('people list'))![1]);

test('a kill -9 after the cluster has used up the login link costs no login', async () => {
  const user = machine();
  const line = ['login', await invite('killed'), '--yes'];
  // The process dies when it has the response, before it has stored the token.
  const preload = `data:text/javascript,import fs from 'node:fs'; import { syncBuiltinESMExports } from 'node:module'; const { renameSync } = fs;
    fs.renameSync = (from, to) => { if (to.endsWith('tokens.json') && fs.readFileSync(from, 'utf8').includes('envcli_')) process.kill(process.pid, 'SIGKILL'); renameSync(from, to); }; syncBuiltinESMExports();`;
  expect(await user.start([process.execPath, '--import', preload, cliCommand[1]!, ...line]).exited).toBe(137);
  expect(await loginsOf()).toBe(1);
  expect(await user.output(line)).toContain('You are logged in as killed');
  expect([await loginsOf(), (await user.run('who-am-i')).stdout]).toEqual([1, 'killed\n']);
});

test('login with the URL gets a login link from the console that no other program can use', async () => {
  const [browser, user] = [await joinAs('surfer'), machine()];
  const program = user.spawn(['login', proxy.url]);
  const page = new URL((await program.waitFor(/browser: (\S+)\n/))[1]!);
  expect(`${page.origin}${page.pathname}`).toBe(`${proxy.url}/ui/authorize`);
  const { port, state, hash } = Object.fromEntries(page.searchParams);
  const origin = cluster.origins[0]!.replace('https:', 'http:');
  const body = JSON.stringify({ name: 'surfer', loginHash: hash });
  const made = await sendPlain(
    `${origin}/${People.typeName}/Invite`,
    { ...forwardedFor('::1'), authorization: `Bearer ${browser.token}` },
    { body },
  );
  const { url } = JSON.parse(made.body) as { url: string };
  expect((await machine().attempt(['login', url, '--yes'])).stderr).toContain('belongs to another run');
  expect((await fetch(`http://127.0.0.1:${port}/callback?state=other&secret=x`)).status).toBe(404);
  await fetch(`http://127.0.0.1:${port}/callback?state=${state}&secret=${secretOf(url)}`);
  expect((await program.result()).expecting(0, 'login').stderr).toContain('You are logged in as surfer');
});

test.each([
  ['invite bob --grant writer:shop', 2, 'ROLE:SCOPE'],
  ['invite bob --grant viewer:', 2, 'names no environment'],
  ['invite bob --grant admin:shop', 2, 'whole cluster'],
  ['invite --reset', 2, 'needs the name of a person'],
  ['invite bob -o connection', 2, 'without a name'],
  ['invite corp:bob', 1, "'corp:bob': must consist of"],
  ['invite unauthenticated', 1, 'callers without a proof'],
  ['invite -- --admin', 1, 'cannot begin with -'],
  ['invite nobody --grant viewer:Not//valid', 1, 'Not//valid'],
  ['people show nobody', 3, "no person 'nobody'"],
  ['people end unknown', 3, 'you can end no login'],
])('env-cli %s is refused', async (line, exitCode, problem) => {
  expect(await admin.attempt(line)).toMatchObject({ exitCode, stdout: '', stderr: expect.stringContaining(problem) });
});

const versionOf = async (): Promise<number> => (await cluster.client.access.show().pages().next()).value!.version;

describe('the removal of a person', () => {
  test('a removal names the programs first, and then ends logins, login links, tokens and watches in one change', async () => {
    const leaving = await joinAs('lou --admin');
    const { token } = await leaving.client.identities.createToken('shop/web');
    const program = await leaving.user.with({ env: { ENV_CLI_TOKEN: token } }).client();
    const { url } = await leaving.client.people.invite('friend');
    const watch = leaving.client.environments.watch({ prefix: 'shop/', startRevision: 1 });
    await watch.next();
    const plan = await admin.attempt('access remove lou');
    expect(plan.output).toMatch(
      /end +login link \w+ of friend[^]*end +login \w+ of lou[^]*Programs of service:default\/shop\/web lose their access at once/,
    );
    const before = await versionOf();
    const done = await admin.output('access remove lou', { ...terminal, stdin: 'y\n' });
    expect(done).toMatch(/lou was removed[^]*give it a new one: 'env-cli token create shop\/web/);
    expect([await versionOf(), await standingOf(leaving), await standingOf({ client: program })]).toEqual([
      before + 1,
      'TOKEN_REJECTED',
      'TOKEN_REJECTED',
    ]);
    await expect(all(watch)).rejects.toMatchObject({ reason: 'TOKEN_REJECTED' });
    expect((await machine().attempt(['login', url, '--yes'])).stderr).toContain('replaced or revoked');
    expect(await admin.output('invite lou')).toMatch(/lou is no longer blocked[^]*lou has no rights yet/);
    expect(await standingOf(leaving)).toBe('TOKEN_REJECTED');
  });

  test('with --keep-tokens, programs go on until the time has passed', async () => {
    const leaving = await joinAs('kim --admin');
    const { token } = await leaving.client.identities.createToken('shop/kept');
    const client = await leaving.user.with({ env: { ENV_CLI_TOKEN: token } }).client();
    const hoursLeft = async (): Promise<number> =>
      Math.round((+(await client.access.whoAmI()).expireTime! - Date.now()) / 3_600_000);
    expect(await hoursLeft()).toBe(720);
    expect((await admin.attempt('access remove kim --yes --keep-tokens 8d')).stderr).toContain(
      '--keep-tokens: must be at most 7 days',
    );
    const [, end] = /^shorten token .* until (.*)$/m.exec(await admin.output('access remove kim --yes --keep-tokens 24h'))!;
    expect(Math.round((Date.parse(end!) - Date.now()) / 3_600_000)).toBe(24);
    expect(await hoursLeft()).toBe(24);
    await admin.run('access remove kim --yes');
    expect(await standingOf({ client })).toBe('TOKEN_REJECTED');
  });

  test('a person who was disguised as a service is named, removed by the listed name, and marked', async () => {
    const client = await (await cluster.addService('people/max', 'consumer shop/')).client();
    await admin.run('access grant max viewer shop/');
    expect(await admin.output('access remove max --yes')).toContain(
      "keeps its access. If it is the same person, run 'env-cli access remove service:default/people/max'",
    );
    expect(await admin.output('access remove people/max --yes')).not.toContain('issuer');
    expect(await standingOf({ client })).toBe('TOKEN_REJECTED');
    expect(await admin.output('token list people/max')).toContain('(blocked)');
  });
});

describe('clusters without a proxy', () => {
  test.each([
    ['without a console', false],
    ['with a console of its own CA', true],
  ])('a login link of a cluster %s has all that the command line needs', async (_, http) => {
    const own = await useCluster({
      access: true,
      http,
      memberFlags: (_id, { origins }) => (http ? [`--http-public-url=${origins[0]}`] : []),
    });
    for (const { stdout: url } of [await own.admin.run('invite bob'), await inviteAtMember(own, 'lea')]) {
      const user = newMachine();
      await user.run(['login', url.trim(), '--yes']);
      expect((await user.run('who-am-i')).stdout).toMatch(/^(bob|lea)\n/);
    }
  });

  test.each([
    ['no TLS', {}, 'a login needs encryption'],
    ['required certificates', { tls: 'required' }, 'Set security.client_certificates'],
    ['no people', { tls: true, flags: ['--people=false'] }, 'set security.people'],
  ] as const)('a cluster with %s creates no login link, and names the option', async (_, options, problem) => {
    const own = await useCluster({ needs: 'threads', ...options });
    for (const result of [await own.admin.attempt('invite bob'), await inviteAtMember(own, 'bob')])
      expect([result.exitCode === 0, result.stderr]).toEqual([false, expect.stringContaining(problem)]);
  });
});
