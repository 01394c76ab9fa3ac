import { randomBytes } from 'node:crypto';
import { appendFileSync, copyFileSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { eventually } from '@env-cli/support/testing';
import { beforeAll, expect, jest, test } from '@jest/globals';

import { useCluster } from '../../kit/cluster.ts';
import { userAt } from '../../kit/user.ts';

const waitMs = 90_000;
jest.setTimeout(2 * waitMs);

const {
  admin,
  client,
  folder,
  processes: cluster,
} = await useCluster({
  members: 2,
  memberFlags: (_id, site) => [`--backup-dir=${join(site.folder, 'backups')}`],
});

const path = (name: string): string => join(folder, name);
const names = (): string[] => readdirSync(path('backups')).filter((name) => name.endsWith('.backup'));
const atFollower = userAt(cluster.member(2).apiAddress);
const drill = (key: string) => admin.attempt(['backup', 'drill', '--from', path('backups'), '--master-key-file', path(key)]);
const newestKey = async (): Promise<string> =>
  JSON.parse((await admin.attempt(['backup', 'verify', path('backups'), '-o', 'json'])).stdout).masterKey;
const ofLeader = async () =>
  (await client.cluster.statusOfAll()).members.find(({ status }) => status?.role === 'leader')?.status?.health;

function rotate(): Promise<{ readonly masterKey: string }> {
  appendFileSync(cluster.masterKeyFile, `${randomBytes(32).toString('base64')}\n`);
  return eventually('a rotation', () => client.cluster.rotateMasterKey(), waitMs);
}

// The tests are the steps of one story.
beforeAll(async () => {
  await client.cluster.transferLeader(1);
  await client.cluster.storeBackup();
});

test('a drill of the empty first backup warns, and backup --now at a follower stores the acknowledged writes', async () => {
  await client.environments.create('app', { variables: { KEY: { value: 'hush', secret: true } } });
  expect(await drill('master.key')).toMatchObject({ exitCode: 0, stderr: expect.stringContaining("run 'env-cli backup --now'") });
  const { exitCode, stdout } = await atFollower.attempt('backup --now -o json');
  expect([exitCode, JSON.parse(stdout)]).toMatchObject([0, [{ outcome: 'stored', destination: path('backups'), revision: 1 }]]);
  expect((await ofLeader())?.backups).toMatchObject([{ newestRevision: 1 }]);
  const { masterKey } = await client.cluster.keys();
  expect(await drill('master.key')).toMatchObject({ stdout: expect.stringContaining(`master key    ${masterKey}`), stderr: '' });
});

test('a backup follows a new master key, so the drill fails with an outdated copy of the key', async () => {
  copyFileSync(cluster.masterKeyFile, path('old.key'));
  const { masterKey } = await rotate();
  await eventually('the backup', async () => (await newestKey()) === masterKey, waitMs);
  expect(await drill('old.key')).toMatchObject({ exitCode: 1, stderr: expect.stringContaining(masterKey) });
});

test('if the backup of a new master key fails, the leader warns, and the next leader stores it', async () => {
  await client.cluster.storeBackup();
  const count = names().length;
  renameSync(path('backups'), path('away'));
  writeFileSync(path('backups'), '');
  const { masterKey } = await rotate();
  expect(await atFollower.attempt('backup --now')).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('ENOTDIR') });
  expect((await ofLeader())?.warnings.map(({ kind }) => kind)).toContain('backups-earlier-key');
  for (const id of [1, 2]) await cluster.end(id, 'SIGKILL');
  rmSync(path('backups'));
  renameSync(path('away'), path('backups'));
  for (const id of [1, 2]) cluster.startMember(id);
  await eventually('the backup', async () => (await newestKey()) === masterKey, waitMs);
  await eventually(
    'the end of the warning',
    async () => (await ofLeader())?.warnings.every(({ kind }) => !kind.startsWith('backup')),
    waitMs,
  );
  expect(names()).toHaveLength(count + 1);
});
