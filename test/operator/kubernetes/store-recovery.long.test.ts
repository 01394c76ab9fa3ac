import { randomBytes } from 'node:crypto';
import { readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { eventually } from '@env-cli/support/testing';
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';

import { run } from '../../../apps/cli/src/testing/run-program.ts';
import { StoreUnderTest, testMsMax } from './store-under-test.ts';
import { describeKubernetes } from './support/requirements.ts';

jest.setTimeout(testMsMax);

describeKubernetes('the recovery of a Store', { nodes: true }, () => {
  let store: StoreUnderTest;
  let folder: string;
  const deleteSets = (): Promise<string> => store.kubectl('delete sts -l env-cli.io/store=main');
  beforeAll(async () => {
    store = await StoreUnderTest.start({
      members: 1,
      backup: { interval: '1d', keepCount: 1 },
      options: { 'security.first_admin': 'env-cli-operator' },
    });
    await store.reaches('BackedUp');
    folder = await store.cluster.kubelet.claimFolder('env-cli/main-backups');
  });
  afterAll(() => store?.cluster.stop());

  test('a backup deletes old files of its own cluster only', async () => {
    const [first] = readdirSync(folder);
    writeFileSync(join(folder, 'main.20200101T000000Z.other.backup'), 'not a backup');
    await store.cli('set shop/payments --secret TOKEN=saved --create');
    await store.kubectl('create job now --from=cronjob/main-backup');
    await store.cluster.condition('Job', 'env-cli/now', 'Complete');
    expect(readdirSync(folder)).toEqual(['main.20200101T000000Z.other.backup', expect.stringMatching(/\.backup$/)]);
    expect(readdirSync(folder)).not.toContain(first);
  });

  test('a backup Job follows a change of the master key', async () => {
    const old = atob(await store.kubectl('get secret main-master-key -o jsonpath={.data.master\\.key}'));
    const data = { 'master.key': btoa(`${old.trim()}\n${randomBytes(32).toString('base64')}\n`) };
    await store.kubectl(`patch secret main-master-key -p ${JSON.stringify({ data })}`);
    const { masterKey } = JSON.parse(
      await eventually('the rotation', () => store.cli('cluster rotate-master-key -o json'), testMsMax / 2),
    );
    const job = `main-key-${masterKey.slice(0, 8)}`;
    await eventually('the Job', async () => (await store.names('Job')).includes(job), testMsMax / 2);
    await store.cluster.condition('Job', `env-cli/${job}`, 'Complete');
    expect((await run(['backup', 'verify', join(folder, readdirSync(folder).at(-1)!)])).stdout).toContain(masterKey);
  });

  test('a restore waits for the deletion of the StatefulSets, and reports a damaged file', async () => {
    await store.change({ restoreFrom: { file: 'main.20200101T000000Z.other.backup' } });
    await store.reaches('Stalled=True/RestoreWaits');
    await deleteSets();
    expect((await store.reaches('Stalled=True/RestoreFailed')).message).toMatch(/code 4: .*other\.backup/);
  });

  test('the latest backup restores the secret, although the operator is killed', async () => {
    rmSync(join(folder, 'main.20200101T000000Z.other.backup'));
    await store.restartOperator();
    await store.change({ restoreFrom: { file: 'latest' } });
    await store.killOperatorAfter('start-restore');
    await store.reaches('Ready');
    expect(await store.ids('voter')).toEqual([3]);
    expect(await store.cli('get shop/payments TOKEN --reveal')).toBe('saved\n');
    expect(await store.names('PersistentVolumeClaim')).toContain('data-main-1-0');
    expect((await store.reaches('Restored')).message).toMatch(/cannot know which.*env-cli-admin: admin.*token delete ID/s);
  });

  test('the Jobs of a completed restore are deleted, because their pods would keep claims', async () => {
    const restorePods = async (): Promise<string[]> =>
      (await store.cluster.list('Pod', 'env-cli'))
        .map(({ metadata }) => metadata.name)
        .filter((name) => name.includes('restore'));
    await eventually('the end of the restore pods', async () => (await restorePods()).length === 0);
    await store.kubectl('delete pvc data-main-2-0 --timeout=60s');
    expect(await store.names('PersistentVolumeClaim')).toEqual(['data-main-1-0', 'data-main-3-0']);
  });

  test('the volume of one member restores writes that no backup has', async () => {
    await store.cli('set shop/payments LATER=yes');
    const [id] = await store.ids('voter');
    await store.change({ restoreFrom: { file: null, memberClaim: `data-main-${id}-0` } });
    await store.reaches('Stalled=True/RestoreWaits');
    await deleteSets();
    await store.replaces(id!);
    expect(await store.cli('get shop/payments LATER')).toBe('yes\n');
  });

  test('with scratchVolume, a backup is tested on a claim of its own, which belongs to its pod', async () => {
    await store.change({ backup: { scratchVolume: true } });
    await eventually('the CronJob', async () => (await store.kubectl('get cronjob main-backup -o json')).includes('ephemeral'));
    await store.kubectl('create job large --from=cronjob/main-backup');
    await store.cluster.condition('Job', 'env-cli/large', 'Complete');
    const claims = async () =>
      (await store.cluster.list('PersistentVolumeClaim', 'env-cli')).filter(({ metadata }) => metadata.name.startsWith('large-'));
    const [claim] = await claims();
    expect(claim).toMatchObject({ spec: { resources: { requests: { storage: '20Gi' } } } });
    expect(readdirSync(await store.cluster.kubelet.claimFolder(`env-cli/${claim!.metadata.name}`))).toEqual(['proof']);
    expect(claim!.metadata).toMatchObject({ ownerReferences: [{ kind: 'Pod' }] });
  });

  test('claims and the master key are enough to get the cluster back', async () => {
    const { clusterId } = await store.status();
    await store.operator.stop('SIGKILL');
    await store.kubectl('delete store main');
    await store.kubectl('delete sts,cm,svc,secret,pod -l env-cli.io/store=main');
    await store.startOperator();
    await store.reaches('Ready');
    expect(await store.status()).toMatchObject({ clusterId, voters: 1 });
    expect(await store.cli('get shop/payments TOKEN --reveal')).toBe('saved\n');
  });

  test('the restored cluster grows, and replaces a member on a lost node', async () => {
    await store.change({ members: 3 });
    await store.reaches('Ready');
    const id = (await store.ids('voter')).at(-1)!;
    const node = await store.kubectl(`get pod main-${id}-0 -o jsonpath={.spec.nodeName}`);
    await store.change({ replaceLostAfter: '1m' });
    await store.cluster.kubelet.loseNode(node);
    await store.replaces(id);
    await store.reaches('ZoneRedundant=False/MajorityInOneZone');
    expect(await store.status()).toMatchObject({ voters: 3 });
    await store.cluster.kubelet.restoreNode(node);
  });

  test('members that lose all volumes form no new cluster', async () => {
    const { clusterId } = await store.status();
    const ids = await store.ids('voter');
    const waits = (id: number): number => store.cluster.kubelet.logs().split(`member ${id} waits to be added to`).length;
    const before = ids.map(waits);
    await Promise.all(ids.map((id) => store.loseVolume(id)));
    for (const [at, id] of ids.entries()) await eventually(`the start of member ${id}`, () => waits(id) > before[at]!);
    await store.reaches('Ready=False/QuorumLost');
    expect(await store.status()).toMatchObject({ clusterId, voters: 0 });
    expect(await store.names('StatefulSet')).toEqual(ids.map((id) => `main-${id}`));
  });
});
