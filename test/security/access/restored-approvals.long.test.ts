import { execSync } from 'node:child_process';
import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

import { until } from '@env-cli/support/testing';
import { expect, test } from '@jest/globals';

import { secret, usePaymentsTeam } from './payments-team.ts';

const { root, dev, lea, folder, processes, restore, submit, valueOf } = await usePaymentsTeam({ members: 3 });

/** Replaces the cluster by one restored member. Returns the output of the restore. */
async function restoreCluster(backup: string): Promise<string> {
  for (const id of [2, 3]) {
    await processes.end(id);
    processes.vacate(id);
  }
  return await restore(backup, `--master-key-file=${processes.masterKeyFile}`, '--access=keep');
}

test('a request stays outdated if the leader changes between the cause and its removal', async () => {
  const number = await submit('set payments/dev CACHE=on --at 2h');
  await dev.run('set payments/dev CACHE=off');
  const leader = Number(/"leaderId": ?(\d+)/.exec(await root.output('cluster status -o json'))![1]);
  await processes.end(leader);
  await dev.run('unset payments/dev CACHE');
  processes.startMember(leader);
  await processes.ready();
  for (const id of [1, 2, 3]) {
    const env = { ENV_CLI_ENDPOINT: processes.member(id).apiAddress };
    expect((await dev.attempt(`request wait ${number}`, { env })).exitCode).toBe(4);
  }
  await dev.run(`request close ${number}`);
});

test('a restored cluster has the protections and ends temporary values, but has no requests', async () => {
  await root.run('protect payments/prod --approvers lea,leo --authors dev');
  await dev.run('create payments/test OTHER=1');
  const backup = join(folder, 'backup');
  const number = await submit(`set payments/prod TOKEN=${secret} --request`);
  await dev.run('set payments/test OTHER=3 --for 5s');
  await root.run(`backup ${backup}`);
  await restoreCluster(backup);
  await until(async () => (await valueOf('payments/test', 'OTHER')) === '1');
  expect((await lea.attempt(`request show ${number}`)).exitCode).toBe(3);
  expect((await dev.attempt('set payments/prod A=1')).stderr).toContain('is protected');
  expect(await lea.output(`request approve ${await submit('set payments/prod A=1 --request')} --yes`)).toContain('was applied');
});

test('a restore lists the requests that it drops, and repeats no number, also if it takes the same backup again', async () => {
  const backup = join(folder, 'later-backup');
  const dropped = await submit('set payments/prod NIGHT=1 --at 5h');
  await lea.run(`request approve ${dropped} --yes`);
  await root.run(`backup ${backup}`);
  for (const value of ['1', '2']) {
    const lost = await submit(`set payments/prod LOST=${value} --request`);
    expect((await restoreCluster(backup)).match(/The restore drops.*| {2}request \d.*/g)).toEqual([
      expect.stringContaining('will not run'),
      expect.stringMatching(`^  request ${dropped} of dev for payments/prod, scheduled for .*Z, approved by lea$`),
    ]);
    const next = await submit(`set payments/prod NEXT=${value} --request`);
    await lea.run(`request approve ${next} --yes`);
    expect([Number(next) > Number(lost), (await dev.attempt(`request wait ${lost}`)).exitCode]).toEqual([true, 3]);
  }
}, 180_000);

test('a restore lists who has access again, and its command finds each undone withdrawal in the old audit files', async () => {
  const [backup, old] = [join(folder, 'access-backup'), join(folder, 'old-member')];
  const { id } = JSON.parse(await root.output('token create payments/ci -o json')) as { readonly id: string };
  for (const name of ['bob', 'eve']) await root.run(`access grant ${name} consumer payments/leak`);
  await root.run('access block eve');
  for (const value of ['old', 'new']) await root.run(`set payments/leak --secret KEY=${value} --create`);
  await root.run(`backup ${backup}`);
  const withdrawals = [`token delete ${id}`, 'access remove bob --yes', 'redact payments/leak KEY --yes'];
  await root.runAll(...withdrawals);
  await processes.end(1);
  cpSync(join(processes.member(1).dataDir, 'audit'), join(old, 'audit'), { recursive: true });

  const printed = readFileSync(/(\S+) lists who has access/.exec(await restoreCluster(backup))![1]!, 'utf8');
  expect(printed).toMatch(/cannot know which.*\n {2}bob: consumer for payments\/leak\n/s);
  expect(printed).toContain(`token ${id} of service:default/payments/ci, created by root`);
  expect(printed).not.toContain('eve:');
  const search = /awk .*/.exec(printed)![0].replace('OLD_DATA_DIRECTORY', old);
  const found = execSync(search, { encoding: 'utf8' }).match(/(?<="object":")[^"]+/g)!;
  expect(found.slice(-3)).toEqual([`delete token ${id}`, 'remove bob', 'redact KEY']);
  await root.runAll(...withdrawals);
});
