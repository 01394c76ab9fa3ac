import { ObjectStore, parseStoreUrl } from '@env-cli/provider-registry';
import { eventually } from '@env-cli/support/testing';
import { beforeAll, beforeEach, expect, jest, test } from '@jest/globals';

import { storeSettingsOf } from '../../../apps/cli/src/backups/store-settings.ts';
import { createLockedBucket } from '../../../libs/mirrors/providers/aws/src/testing/locked-bucket.ts';
import { denial, type Statement } from '../../../libs/mirrors/providers/aws/src/testing/policy.ts';
import { type Cluster, useCluster } from '../../kit/cluster.ts';
import { writeIn } from '../../kit/folder.ts';
import { closedAtEnd, stoppedAtEnd } from '../../kit/lifetime.ts';
import { emulator, RunningEmulator } from '../../support/aws-emulators.ts';
import { describeWhere } from '../../support/capability.ts';
import { blocksOf, sectionOf } from '../../support/page-blocks.ts';
import { S3PolicyProxy } from './s3-policy-proxy.ts';

const waitMs = 90_000;
jest.setTimeout(3 * waitMs);

const page = 'docs/operate/stored-backups.md';
const [policy, lifecycle] = ['Permissions', 'Versioning and Object Lock'].map((heading) =>
  JSON.parse(blocksOf(page, heading)[0]!.input),
);
const statements: Statement[] = policy.Statement;
const without = (sid: string): Statement[] => statements.filter(({ Sid }) => Sid !== sid);
const kmsKey = /^s3_kms_key = "(.+)"/m.exec(sectionOf(page, 'Server-side encryption'))![1]!;
const { signal } = new AbortController();
/** The proxy allows nothing to the key of the mirrors. */
const envOf = (user: string) => ({
  AWS_ACCESS_KEY_ID: 'mirrors',
  AWS_SECRET_ACCESS_KEY: 'secret-of-mirrors',
  AWS_EC2_METADATA_DISABLED: 'true',
  ENV_CLI_BUCKET_AWS_ACCESS_KEY_ID: user,
  ENV_CLI_BUCKET_AWS_SECRET_ACCESS_KEY: 'secret-of-bucket',
});
const moto = emulator('moto');

// The tests are the steps of one story.
describeWhere('a locked bucket with a KMS key, and the policy of the manual', 'missing' in moto ? moto.missing : null, () => {
  let proxy: S3PolicyProxy;
  let bucket: Awaited<ReturnType<typeof createLockedBucket>>;
  let cluster: Cluster;
  let url: string;
  let store: ObjectStore;

  const cli = (...words: string[]) => cluster.admin.attempt(words, { env: envOf('reader') });
  const drill = (from: string) => cli('backup', 'drill', '--from', from, '--master-key-file', cluster.processes.masterKeyFile);
  const listed = async (...flags: string[]): Promise<{ name: string; url: string }[]> =>
    JSON.parse((await cli('backup', 'list', url, '-o', 'json', ...flags)).stdout);
  const health = async () => (await cluster.client.cluster.status()).health!;

  beforeAll(async () => {
    if ('missing' in moto) return;
    const server = stoppedAtEnd(await RunningEmulator.start(moto));
    bucket = closedAtEnd(await createLockedBucket(server.endpoint, 'acme-backups'));
    proxy = closedAtEnd(new S3PolicyProxy(server.port));
    Object.assign(proxy, { kmsKey, demandsKey: true, policies: { member: without('Read') } });
    url = `s3://acme-backups/prod?endpoint=http://127.0.0.1:${await proxy.listen()}`;
    store = closedAtEnd(new ObjectStore(parseStoreUrl(url)!, storeSettingsOf(envOf('member'), {})));
    const flags = [
      `--backup-url=${url}`,
      '--backup-keep-count=1',
      '--backup-s3-encryption=aws:kms',
      `--backup-s3-kms-key=${kmsKey}`,
    ];
    cluster = await useCluster({ env: envOf('member'), flags });
    await eventually('the first backup', async () => (await health()).backups[0]?.newestTime, waitMs);
    await cluster.client.environments.create('app', { variables: { KEY: { value: 'hush', secret: true } } });
  });
  beforeEach(
    () => void Object.assign(proxy, { explains: true, policies: { member: without('Read'), reader: without('Write') } }),
  );

  test('a member stores a backup with the credentials of the bucket and the demanded key, and a reader restores it', async () => {
    expect(await cli('backup', '--now')).toMatchObject({ exitCode: 0 });
    expect(await drill(url)).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('1 present') });
    expect(cluster.processes.member(1).log).not.toContain('secret-of-');
  });

  test.each([
    [true, 'kms:Decrypt: HTTP 403 AccessDenied: the credentials lack this permission'],
    [false, 'it also needs kms:GenerateDataKey and kms:Decrypt'],
  ])('an upload without kms:Decrypt names that action (the store explains denials: %s)', async (explains, cause) => {
    Object.assign(proxy, { explains, policies: { member: [...statements, denial('kms:Decrypt')] } });
    expect(await cli('backup', '--now')).toMatchObject({ exitCode: 1, stderr: expect.stringContaining(cause) });
  });

  test.each([true, false])(
    'an upload without the demanded header names the option (the store explains denials: %s)',
    async (explains) => {
      proxy.explains = explains;
      const file = writeIn(cluster.folder, 'small', 'small');
      await expect(store.add('x', file, signal)).rejects.toThrow('If the bucket demands an encryption, set backup.s3_encryption');
    },
  );

  test('the retention reports delete markers, also without the rights for versions', async () => {
    proxy.policies = { member: [...statements, denial(['s3:ListBucketVersions', 's3:GetLifecycleConfiguration'])] };
    expect(await cli('backup', '--now')).toMatchObject({ exitCode: 0 });
    const description = expect.stringContaining('s3:GetLifecycleConfiguration');
    expect(await health()).toMatchObject({ backups: [{ hiddenCount: 1 }], warnings: [{ kind: 'backups-hidden', description }] });
    expect(cluster.processes.member(1).log).toContain('behind delete markers');
    expect(cluster.processes.member(1).log).not.toContain('were deleted');
  });

  test('the warning about delete markers ends with the lifecycle rule of the manual, and not with one for another prefix', async () => {
    const warningsWith = async (Prefix: string) => {
      await bucket.setRules([{ ...lifecycle.Rules[0], Filter: { Prefix } }]);
      await cluster.client.cluster.storeBackup();
      return (await health()).warnings;
    };
    expect(await warningsWith('other/')).toMatchObject([{ kind: 'backups-hidden' }]);
    expect(await warningsWith(lifecycle.Rules[0].Filter.Prefix)).toEqual([]);
    expect((await health()).backups).toMatchObject([{ hiddenCount: 3 }]);
  });

  test('after the deletion of all backups, the messages lead to a restore from behind a delete marker', async () => {
    const [newest, oldest] = await listed();
    await store.remove(newest!.name, signal);
    const stderr = expect.stringContaining(`A newer backup is behind a delete marker. To use it, name "${newest!.url}"`);
    expect(await drill(url)).toMatchObject({ exitCode: 0, stderr });
    await store.remove(oldest!.name, signal);
    expect((await cli('backup', 'list', url)).stderr).toContain(`keeps 5 deleted backups. See 'env-cli backup list --hidden`);
    expect((await listed('--hidden'))[0]).toEqual(newest);
    expect(await drill(url)).toMatchObject({ exitCode: 1, stderr: expect.stringContaining(newest!.url) });
    expect(await drill(newest!.url)).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('1 present') });
  });

  test('the policy of the manual has no action that these steps did not need', () => {
    expect([...proxy.used].toSorted()).toEqual(statements.flatMap(({ Action }) => Action).toSorted());
  });
});
