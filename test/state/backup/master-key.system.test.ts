import { randomBytes } from 'node:crypto';
import { appendFileSync, copyFileSync, existsSync, mkdirSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';

import { until } from '@env-cli/support/testing';
import { beforeAll, expect, test } from '@jest/globals';

import { restoreJob, restoreSourceClaim } from '../../../apps/operator/src/stores/manifests/restore-job.ts';
import { exampleStore } from '../../../apps/operator/src/testing/example-store.ts';
import { useCluster } from '../../kit/cluster.ts';
import type { Result } from '../../kit/program.ts';
import { restoreInto } from '../../support/restore.ts';
import { runJobPod } from './job-pod.ts';

const {
  admin,
  client,
  folder,
  processes: cluster,
} = await useCluster({
  spareCount: 1,
  starts: false,
  // As with systemd, a member gets a copy of its key file at each start.
  masterKeyFlags: (id): string[] => {
    copyFileSync(path(id === 1 ? 'master.key' : 'old.key'), path(`${id}.key`));
    return [keyFlag(`${id}.key`)];
  },
});
let oldId: string;
let newId: string;

const asksForOldKey = expect.stringContaining('does not exist. Specify the file that the cluster had at the time of the backup');
const path = (name: string): string => join(folder, name);
const keyFlag = (name: string): string => `--master-key-file=${path(name)}`;
const verify = (name: string, ...flags: readonly string[]) => admin.attempt(['backup', 'verify', path(name), ...flags]);

// The rotation of docs/security/encryption.md.
beforeAll(async () => {
  await cluster.startStopped();
  await client.environments.create('base', { variables: { KEY: { value: 'hush', secret: true } } });
  await client.links.grant('base', { scope: 'child' });
  await client.environments.create('child', { parents: ['base'], variables: { URL: { template: 'x:${KEY}' } } });
  await admin.run(['backup', path('old.backup')]);
  oldId = (await client.cluster.keys()).masterKey;
  copyFileSync(path('master.key'), path('old.key'));
  appendFileSync(path('master.key'), `${randomBytes(32).toString('base64')}\n`);
  await cluster.end(1, 'SIGTERM');
  await cluster.startStopped();
  await client.cluster.members();
  newId = (await client.cluster.rotateMasterKey()).masterKey;
  await admin.run(['backup', path('new.backup')]);
});

test('verify names the master key of a backup, and says that it has not tried it', async () => {
  expect((await verify('new.backup')).stdout).toContain(`master key    ${newId}\nNot checked: whether you have this master key`);
  expect(JSON.parse((await verify('old.backup', '-o', 'json')).stdout)).toMatchObject({ masterKey: oldId, openedValues: null });
});

test.each(['old.backup', 'new.backup'])(
  'a file with both keys opens own values, inherited values and templates of %s',
  async (name) => {
    const { exitCode, stdout } = await verify(name, keyFlag('master.key'));
    expect([exitCode, stdout]).toEqual([0, expect.stringContaining('opens all data keys and 4 encrypted values')]);
    expect(stdout).not.toContain('hush');
  },
);

test('verify fails with the key from before the rotation, and with a missing key file', async () => {
  const stderr = expect.stringMatching(`needs the master key ${newId}, but .* has ${oldId}`);
  expect(await verify('new.backup', keyFlag('old.key'))).toMatchObject({ exitCode: 1, stdout: '', stderr });
  expect(await verify('new.backup', keyFlag('none.key'))).toMatchObject({
    exitCode: 1,
    stderr: asksForOldKey,
  });
});

test('a restore refuses a wrong master key, confirms the right one, and says if it has none', async () => {
  const { processes: restored } = await useCluster({ starts: false });
  const restore = (...flags: readonly string[]) => restoreInto(restored, path('new.backup'), ...flags);
  await expect(restore(keyFlag('old.key'))).rejects.toMatchObject({ code: 5, stderr: expect.stringContaining(newId) });
  await expect(restore(keyFlag('none.key'))).rejects.toMatchObject({ code: 5, stderr: asksForOldKey });
  expect(existsSync(restored.member(1).dataDir)).toBe(false);
  expect(await restore(keyFlag('master.key'))).toContain(`${newId}, and this member has it`);
  rmSync(restored.member(1).dataDir, { recursive: true });
  expect(await restore()).toContain(`${newId}, which was not checked`);
}, 180_000);

test('the restore Job of the operator leaves its volume empty until the Store names the right master key', async () => {
  mkdirSync(path('volume'));
  const runJob = (key: string): Promise<Result> => {
    const store = exampleStore({ restoreFrom: { file: 'new.backup' }, masterKey: { secretKeyRef: { name: 'keys', key } } });
    const job = restoreJob(store, 1, { metadata: { ...store.metadata, name: 'volume' } });
    const sources = { volume: path('volume'), keys: folder, [restoreSourceClaim(store)]: folder };
    return runJobPod(job['spec'], path(`pod-${key}`), sources);
  };
  expect(await runJob('old.key')).toMatchObject({
    exitCode: 5,
    stderr: expect.stringContaining(`needs the master key ${newId}`),
  });
  expect(readdirSync(path('volume'))).toEqual([]);
  expect((await runJob('master.key')).expecting(0, 'the Job').stdout).toContain(`${newId}, and this member has it`);
  expect(readdirSync(path('volume'))).toHaveLength(1);
}, 180_000);

test('a member with the key from before the rotation is added only after it has the new one', async () => {
  const joining = cluster.joinMember(2, 2);
  await until(() => joining.log.includes('waits to be added'), 120_000);
  const add = () => client.cluster.addMember({ memberId: 2, peerAddress: joining.peerAddress });
  const message = expect.stringContaining(`it needs ${newId}, and has ${oldId}`);
  await expect(add()).rejects.toMatchObject({ reason: 'MASTER_KEY_UNUSABLE', message });
  expect((await client.cluster.members()).members).toHaveLength(1);
  copyFileSync(path('master.key'), path('2.key'));
  await add();
  await until(() => cluster.isReady(2), 120_000);
}, 300_000);

test('cluster keys does not call an earlier key in the file of a member a newer one', async () => {
  copyFileSync(path('old.key'), path('1.key'));
  const { stderr } = await admin.attempt(['cluster', 'keys', '-e', cluster.member(1).apiAddress]);
  expect(stderr).toMatch(/This member lacks that key.*\n$/);
});
