// How a person with few rights could gain from the cluster's own groups.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { until } from '@env-cli/support/testing';
import { expect, test } from '@jest/globals';

import { type HeldLogin, useTeam } from './team.ts';

const { cluster, join: joinAs } = await useTeam();
const { admin, client, folder } = cluster;
await admin.runAll(
  'set shop/dev A=1 --create',
  'set pay/prod A=1 --create',
  'group add devs',
  'access grant group:devs developer shop/',
);

const reads = ({ client: own }: Pick<HeldLogin, 'client'>, name = 'shop/dev'): Promise<string> =>
  own.environments.get(name).then(
    () => 'read',
    ({ reason }: { readonly reason: string }) => reason,
  );
const refusal = async (user: HeldLogin['user'], line: string): Promise<string> => {
  const { exitCode, stderr } = await user.attempt(line);
  return exitCode === 0 ? 'succeeded' : stderr;
};
const membersOf = async (name: string): Promise<readonly string[] | undefined> =>
  (await client.access.groups()).find((group) => group.name === name)?.members;
const alarms = async (): Promise<string> => (await admin.attempt('cluster alarms')).stdout;

test('a person has the rights of a group from joining until leaving, with the same login and in a running watch', async () => {
  const ann = await joinAs('ann');
  expect(await reads(ann)).toBe('ACCESS_DENIED');
  await admin.run('group add devs ann');
  expect(await ann.user.output('who-am-i')).toMatch(/developer .* group:devs[^]*Your groups: devs/);
  expect(await admin.output('can-i write shop/dev --as ann')).toContain('Grant to group:devs');
  expect(await admin.output('can-i write shop/dev --as group:devs')).toContain('yes');
  expect(await refusal(admin, 'access revoke ann')).toContain("'env-cli group remove devs ann'");
  const events = ann.client.environments.watch({ prefix: 'shop/', startRevision: 1 });
  await events.next();
  const rest = (async () => {
    while (!(await events.next()).done);
  })().catch(({ reason }: { readonly reason: string }) => reason);
  await admin.run('group remove devs ann');
  expect([await reads(ann), await rest]).toEqual(['ACCESS_DENIED', 'RIGHTS_CHANGED']);
  expect(await admin.output('audit search --verb grant')).toMatch(/add ann to group:devs[^]*remove ann from group:devs/);
});

test('a mistyped group or person changes nothing, and only invited people can be members', async () => {
  await cluster.addUser('cert');
  for (const [line, problem] of [
    ['invite bea --group dev', 'no group dev, but one with the name devs'],
    ['group remove dev ann', 'no group dev'],
    ['group remove devs Ann', 'but ann is'],
    ['group add devs ann cert', 'cert is no person'],
    ['group add devs service:default/ci', 'must be the names of invited people'],
    ['group add corp/devs ann', 'lower-case letters'],
    ['group delete devs', 'add --yes'],
  ] as const)
    expect(await refusal(admin, line)).toContain(problem);
  expect(await client.access.groups()).toEqual([{ name: 'devs', members: [] }]);
  expect(await admin.output('people list')).not.toContain('bea');
});

test('neither a certificate nor a new person gets the groups of a present or removed member with the same name', async () => {
  await joinAs('cal --group devs');
  const certificate = { client: await (await cluster.addUser('cal')).client() };
  expect(await reads(certificate)).toBe('IDENTITY_BLOCKED');
  expect(await admin.output('access remove cal --yes')).toContain('leave   group devs');
  await admin.run('access unblock cal');
  expect([await reads(certificate), await reads(await joinAs('cal'))]).toEqual(['ACCESS_DENIED', 'ACCESS_DENIED']);
});

test("a maintainer changes no group, gets no login link for a member, and sees no other group's members", async () => {
  const max = await joinAs('max --grant maintainer:/');
  await joinAs('dan --group devs');
  const lines = ['group add devs max', 'group add mine max', 'group remove devs dan', 'group delete devs --yes'];
  for (const line of [...lines, 'invite eve --group devs', 'invite dan --yes'])
    expect(await refusal(max.user, line)).toContain('administer');
  expect(await refusal(max.user, 'invite max --group devs')).toContain('is your own');
  expect([await max.client.access.groups(), await membersOf('devs')]).toEqual([[], ['dan']]);
  expect(await refusal(admin, 'invite dan')).toContain('developer for shop/');
});

test('a new group gets earlier grants and protections only after a confirmation, and a deleted one leaves no grant', async () => {
  const fay = await joinAs('fay');
  expect(await admin.output('access grant group:old viewer pay/')).toContain('There is no group old');
  expect(await admin.output('protect old/ --approvers group:old')).toContain('is no group of this cluster');
  expect(await refusal(admin, 'group add old fay')).toMatch(
    /viewer for pay\/ .* given by admin; .* protection of old\/[^]*--yes/,
  );
  expect(await reads(fay, 'pay/prod')).toBe('ACCESS_DENIED');
  await admin.run('group add old fay --yes');
  expect(await admin.output('access grant old viewer pay/')).toContain('For the group, write group:old');
  await admin.run('access revoke old viewer pay/');
  expect(await reads(fay, 'pay/prod')).toBe('read');
  await admin.run('group delete old --yes');
  expect(await refusal(admin, 'group add old fay')).toMatch(/already has: a place in the protection/);
  await admin.runAll('unprotect old/ --yes', 'group add old fay', 'group delete old --yes');
  expect(await reads(fay, 'pay/prod')).toBe('ACCESS_DENIED');
});

test('the rights of a group give no mirror and no grant of its own, and leaving names the tokens and grants that stay', async () => {
  await admin.runAll('group add ops', 'access grant group:ops maintainer shop/ --target file/');
  const gus = await joinAs('gus --group ops');
  expect(await refusal(gus.user, 'access grant gus developer shop/')).toContain('after you leave the group');
  expect(await refusal(gus.user, `mirror create m --file ${folder}/m --scope shop/`)).toContain('no group counts');
  await gus.user.run('token create shop/job --read shop/dev');
  const left = await admin.output('group remove ops gus');
  const commands = [...left.matchAll(/run '(env-cli .*)'/g)].map(([, command]) => command!);
  expect(commands).toEqual([expect.stringContaining('token delete'), expect.stringContaining('access revoke service:')]);
  await admin.runAll(...commands, 'group delete ops --yes');
});

test('groups give no second approval and none of an own request, and leaving voids an approval', async () => {
  await admin.runAll('group add leads', 'group add seniors', 'access grant group:devs developer pay/');
  const [lea, lou, liv] = [
    await joinAs('lea --group leads --group seniors --group devs'),
    await joinAs('lou --group leads --group seniors --group devs'),
    await joinAs('liv --group leads --group devs'),
  ];
  await admin.run('protect pay/prod --approvals 2 --approvers group:leads,group:seniors,lou --authors group:devs');
  const number = /request (\d+)/i.exec((await lea.user.attempt('set pay/prod A=2 --request')).output)![1]!;
  const approve = `request approve ${number} --yes`;
  const shown = async () => (await client.requests.show(Number(number))).request;
  expect(await refusal(lea.user, approve)).toMatch(/own request|author/);
  await liv.user.run(approve);
  expect(await refusal(liv.user, approve)).toContain('already');
  expect(await shown()).toMatchObject({ approvalsMissing: 1 });
  await admin.run('group remove leads liv');
  await lou.user.run(approve);
  await lou.client.requests.approve(Number(number), (await lou.client.requests.show(Number(number))).nonce);
  expect(await shown()).toMatchObject({ state: 'waiting', approvalsMissing: 1, voidApprovals: [{ principal: 'liv' }] });
  // Until the void approval is stored, the request is due, and a due request that becomes outdated fails.
  await until(async () => (await shown()).voidApprovals[0]!.voidTime);

  // An administrator who joins the approvers has changed the protection.
  const ida = await joinAs('ida --admin');
  await admin.run('cluster alarms --clear protection-changed');
  expect(await ida.user.output('group add leads ida')).toContain('raises an alarm, and its open requests are outdated');
  expect(await refusal(ida.user, approve)).toContain('outdated');
  expect(await alarms()).toContain('protection-changed');
  expect((await client.protections.changes(0)).changes.at(-1)).toMatchObject({ principal: 'ida', scope: 'pay/prod' });
  expect(await alarms()).not.toContain('protected-person-invited');
  await ida.user.run('invite lea --yes');
  expect(await alarms()).toContain('protected-person-invited');
});

test('an author who has left the authors no longer saves an approval, and a group stands beside no names of an issuer', async () => {
  await admin.runAll('set web/prod A=1 --create', 'group add web', 'group add owners');
  const [wes, oli] = [
    await joinAs('wes --group web --grant editor:web/'),
    await joinAs('oli --group owners --grant editor:web/'),
  ];
  expect(await admin.output('protect web/prod --approvers group:owners')).toContain('only oli can approve');
  await admin.run('protect web/prod --approvers group:owners --authors group:web --emergency group:owners');
  const submit = async (value: number): Promise<number> =>
    Number(/request (\d+)/i.exec((await wes.user.attempt(`set web/prod A=${value} --request`)).output)![1]);
  const endOf = async (number: number): Promise<string> => {
    await oli.client.requests.approve(number, (await oli.client.requests.show(number)).nonce);
    const stateOf = async (): Promise<string> => (await client.requests.show(number)).request.state;
    await until(async () => ['applied', 'failed'].includes(await stateOf()), 20_000);
    return await stateOf();
  };
  expect(await endOf(await submit(2))).toBe('applied');
  const second = await submit(3);
  await admin.run('group remove web wes');
  expect(await endOf(second)).toBe('failed');
  await oli.user.run('set web/prod A=4 --emergency outage');
  await admin.run('group remove owners oli');
  expect(await refusal(oli.user, 'set web/prod A=5 --emergency outage')).toContain('administer');
  expect((await admin.attempt('doctor')).stdout).toContain('group:owners has no member who can read');
  expect(await refusal(admin, 'protect web/ --approvers group:web --authors web:wes')).toContain('two names');
});

test('the revocation of a stolen login ends the memberships that it has made, and no earlier one', async () => {
  const [stolen, tom] = [await joinAs('sam --admin'), await joinAs('tom')];
  await stolen.user.run('group add devs tom dan');
  expect(await refusal(admin, `people revoke ${stolen.id} --yes`)).toContain('--since');
  expect(await admin.output(`people revoke ${stolen.id} --since 1h --yes`)).toContain('tom: member of the group devs');
  expect(await reads(tom)).toBe('ACCESS_DENIED');
  expect(await membersOf('devs')).toContain('dan');
});

test('a login link of an administrator through a group ends with the membership, also after a return', async () => {
  await admin.runAll('group add admins', 'access grant group:admins admin');
  const uma = await joinAs('uma --group admins');
  await uma.client.people.invite('friend');
  await admin.runAll('group remove admins uma', 'group add admins uma');
  expect(await admin.output('people show friend')).toMatch(/login-link +ended/);
});

test('an administrator for an hour joins no group whose grants last longer', async () => {
  const tia = await joinAs('tia');
  await admin.runAll('access grant tia admin --for 1h', 'group add brief', 'access grant group:brief viewer pay/ --for 30m');
  expect(await refusal(tia.user, 'group add admins tia')).toContain('admin');
  expect(await membersOf('admins')).not.toContain('tia');
  await tia.user.runAll('group add brief tia', 'group delete brief --yes');
});

test('the access file holds the groups, and prunes them only if it lists some', async () => {
  const [file, exported] = [join(folder, 'access.yaml'), (await admin.run('access export')).stdout];
  const apply = (text: string, flags = '--prune'): Promise<string> => {
    writeFileSync(file, text);
    return admin.attempt(`access apply ${file} ${flags}`).then(({ output }) => output);
  };
  await admin.runAll('group add extra ann', 'group add devs ann', 'group remove devs dan');
  expect(await apply(exported.slice(exported.indexOf('grants:')))).toContain('already has');
  expect(await apply(exported)).toContain('+ group devs: dan\n- group devs: ann\n- group extra\n');
  expect((await admin.run('access export')).stdout).toBe(exported);
  expect(await apply('groups:\n  - name: devs\n    members:\ngrants: []', '--dry-run')).toContain('line 2: expected a group');
  expect(await apply(`groups: []\n${exported.slice(exported.indexOf('grants:'))}`)).toContain('would delete that group');
});
