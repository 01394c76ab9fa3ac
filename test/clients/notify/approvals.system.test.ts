import type { ChangeRequest, GrantKey } from '@env-cli/client';
import { expect, test } from '@jest/globals';

import { all } from '../../support/all-items.ts';
import { useViewers } from './viewers.ts';

const { client, addUser, viewer, write, denialsOf } = await useViewers();
const dev = await addUser('dev', 'maintainer payments/');
const lea = await addUser('lea', 'maintainer payments/');
const leo = await addUser('leo', 'maintainer payments/');

const protection = { approvers: ['lea', 'leo'], authors: ['dev'] };
const grantOf = (subject: string): GrantKey => ({ subject, role: 'maintainer', namespace: 'default', environments: 'payments/' });

for (const name of ['prod', 'db', 'old', 'unused']) {
  await write(`payments/${name}`);
  await client.protections.put([{ scope: `payments/${name}`, ...protection }]);
}

/** Returns the number of the request that a command of dev submits. */
async function submit(line: string): Promise<string> {
  await dev.run(line);
  return String((await all(client.requests.list({ closed: true }))).at(-1)!.number);
}

/** Returns the text of a change after which no earlier change is missing. */
const lastChange = async (): Promise<string> => `at revision ${await write('payments/free')}: A`;

test('an approved change is two lines in a chat and four events of a webhook, and the submission is the first', async () => {
  const [chat, hook] = [await viewer('chat', { isChat: true }), await viewer('hook')];
  await Promise.all([chat.start(), hook.start()]);
  const number = await submit("set payments/prod POOL=hush --request --reason 'More load'");
  await lea.run(`request approve ${number} --yes`);
  const { revision } = (await client.requests.wait(Number(number))).request;
  const lines = await chat.lines(await lastChange());
  expect(lines.slice(0, -1)).toEqual([
    expect.stringMatching(/^dev submitted request \d+ for payments\/prod: POOL\. .*Reason: More load$/),
    `The cluster applied request ${number} for payments/prod at revision ${revision}: POOL. Submitted by dev. Approved by lea. Reason: More load`,
  ]);
  await hook.event('environment.changed', { revision });
  const types = hook.receiver.accepted.slice(0, 4).map(({ type }) => type);
  expect(types).toEqual(['request.submitted', 'request.approved', 'request.applied', 'environment.changed']);
});

test('a schedule with two approvals has one line for both, with its time', async () => {
  await write('payments/night');
  await client.protections.put([{ scope: 'payments/night', ...protection, approvals: 2 }]);
  const chat = await viewer('schedule', { isChat: true });
  await chat.start();
  await chat.stop();
  const number = await submit('set payments/night POOL=hush --at 5h');
  for (const approver of [lea, leo]) await approver.run(`request approve ${number} --yes`);
  await chat.start();
  expect(await chat.lines(' approved request')).toEqual([
    expect.stringContaining(`dev submitted request ${number}`),
    expect.stringMatching(/^lea, leo approved request \d+ for payments\/night\. It is scheduled for /),
  ]);
  await dev.run(`request close ${number}`);
});

test('a chat reads what a link grant, a move, a deletion and a rollback do, after a stop of the notifier', async () => {
  const chat = await viewer('effects', { isChat: true });
  await chat.start();
  await chat.stop();
  await client.protections.put([{ scope: 'payments/new', ...protection }]);
  const applied = [
    await submit('link grant payments/db payments/prod --request'),
    await submit('move payments/old payments/new --request'),
    await submit('rollback payments/prod 1 --request'),
  ];
  for (const number of applied) {
    await lea.run(`request approve ${number} --yes`);
    await client.requests.wait(Number(number));
  }
  await submit('link grant payments/db payments/apps/ --only=A --request');
  await submit('delete payments/unused --request --yes');
  await chat.start();
  const lines = (await chat.lines(await lastChange())).filter((line) => /request \d/.test(line));
  expect(lines.map((line) => /It (?!needs).*?\.(?= |$)|updated .*?: \w+/.exec(line)?.[0].replace(/\d+/, 'N'))).toEqual([
    'It lets payments/prod use all variables of payments/db.',
    'It moves payments/old to payments/new.',
    'It restores an earlier revision of payments/prod.',
    'It lets payments/prod use all variables of payments/db.',
    'It moves payments/old to payments/new.',
    'It restores an earlier revision of payments/prod.',
    'It lets payments/apps/ use A of payments/db.',
    'It deletes payments/unused.',
    'updated payments/prod at revision N: POOL',
  ]);
  expect(await denialsOf('effects')).toBe(0);
});

test('a void approval, a later approval, an outdated request and its end are sent, also after a stop', async () => {
  const hook = await viewer('steps');
  await hook.start();
  await hook.stop();
  const number = await submit('set payments/prod NIGHT=hush --at 5h');
  const isNow = (holds: (request: ChangeRequest) => boolean) =>
    hook.until(async () => holds((await client.requests.show(Number(number))).request));
  await leo.run(`request approve ${number} --yes`);
  await client.access.change([{ revoke: grantOf('leo') }]);
  await isNow(({ voidApprovals }) => voidApprovals[0]?.voidTime != null);
  await hook.start();
  await hook.event('request.unapproved', { principal: 'leo', approvalsMissing: 1 });
  await hook.stop();
  await lea.run(`request approve ${number} --yes`);
  await client.environments.set('payments/prod', { NIGHT: 'hush hush' }, { emergency: true, reason: 'outage' });
  await isNow(({ outdatedTime }) => outdatedTime !== null);
  await hook.start();
  await hook.event('request.outdated');
  await hook.stop();
  await dev.run(`request close ${number}`);
  await hook.start();
  await hook.event('request.closed');
  const steps = hook.receiver.accepted.filter(({ type }) => type.startsWith('request.'));
  expect(steps.map(({ type, data }) => `${type.slice('request.'.length)} ${String(data['principal'])}`.trim())).toEqual([
    'submitted dev',
    'approved leo',
    'unapproved leo',
    'approved lea',
    'outdated',
    'closed dev',
  ]);
});

test('a viewer gets each change of a protection in its scope, also one that is undone before the next poll', async () => {
  const chat = await viewer('protections', { isChat: true });
  await client.access.change([{ give: { ...grantOf('service:default/protections'), role: 'viewer', environments: 'other/' } }]);
  await chat.start();
  await chat.stop();
  await client.protections.delete(['payments/db']);
  await client.protections.put([
    { scope: 'payments/db', ...protection },
    { scope: 'other/', ...protection },
  ]);
  await client.protections.put([{ scope: 'payments/db', ...protection, exempt: ['rotator'] }]);
  await chat.start();
  const rules = 'A request needs 1 approval; approvers: lea, leo; authors: dev';
  expect((await chat.lines('rotator')).filter((line) => line.includes('protection of'))).toEqual([
    'admin deleted the protection of payments/db.',
    `admin created the protection of payments/db. ${rules}.`,
    `admin updated the protection of payments/db. ${rules}; exempt: rotator.`,
  ]);
  expect(await denialsOf('protections')).toBe(0);
});
