import { mkdirSync, readdirSync } from 'node:fs';
import { join, relative } from 'node:path';

import { connect } from '@env-cli/client';
import { until } from '@env-cli/support/testing';
import { beforeAll, expect, jest, test } from '@jest/globals';

import { restoreJob } from '../../../apps/operator/src/stores/manifests/restore-job.ts';
import { exampleStore } from '../../../apps/operator/src/testing/example-store.ts';
import { useCluster } from '../../kit/cluster.ts';
import { stoppedAtEnd } from '../../kit/lifetime.ts';
import { Program, type Result } from '../../kit/program.ts';
import { User } from '../../kit/user.ts';
import { describeWhere } from '../../support/capability.ts';
import type { LocalCluster } from '../../support/cluster.ts';
import { Azurite, FakeGcs, Seaweed, type StoreServer } from '../../support/object-stores.ts';
import { cuttingProxy } from './cutting-proxy.ts';
import { runJobPod } from './job-pod.ts';

const waitMsMax = 90_000;
jest.setTimeout(2 * waitMsMax);

// The tests of a store are the steps of one story.
for (const Kind of [Seaweed, Azurite, FakeGcs]) {
  describeWhere(`the bundled programs with ${Kind.name}`, await Kind.missing(), () => {
    let server: StoreServer;
    let cluster: LocalCluster;
    let port: number;
    const path = (name: string): string => join(cluster.directory, name);
    const downloads = () => readdirSync(path('tmp')).filter((name) => name.startsWith('env-cli-backup-'));
    const start = (...words: string[]): Program =>
      new User({ env: { ...server.env, TMPDIR: path('tmp') } }).spawn(['backup', ...words, '-o', 'json']);
    const cli = async (...words: string[]): Promise<Result> => (await start(...words).result()).expecting(0, words.join(' '));
    const listed = async (location = server.url('prod')) =>
      JSON.parse((await cli('list', location)).stdout) as { url: string; revision: number }[];

    async function runUntilDeletion(): Promise<void> {
      port = server.port;
      cluster.member(1).log = '';
      const member = cluster.startMember(1);
      await until(() => member.log.split('\n').some((line) => line.includes('were deleted') && line.includes('://')), waitMsMax);
      await cluster.end(1, 'SIGKILL');
    }

    beforeAll(async () => {
      server = stoppedAtEnd(await Kind.start());
      ({ processes: cluster } = await useCluster({
        starts: false,
        env: server.env,
        flags: ['--backup-interval=2s', '--backup-keep-count=1'],
        memberFlags: () => [`--backup-url=${server.url('prod', port)}`, `--backup-dir=${path('local')}`],
      }));
      for (const name of ['tmp', 'volume']) mkdirSync(path(name));
    });

    test('a hanging store delays neither calls, nor backups to the directory, nor the shutdown', async () => {
      // A new member starts only if it can see that the store has no backups.
      port = server.port;
      cluster.startMember(1);
      await cluster.ready();
      await cluster.end(1, 'SIGTERM');
      cluster.member(1).log = '';
      const proxy = await cuttingProxy(server.port, 0, 'hang');
      port = proxy.port;
      const member = cluster.startMember(1);
      const child = member.process!;
      await Promise.all([cluster.ready(), proxy.cut]);
      const client = await connect(member.apiAddress, { timeoutMs: waitMsMax });
      await client.environments.create('app', { variables: { KEY: { value: 'hush', secret: true } } });
      await client.close();
      await until(() => member.log.includes('were deleted'), waitMsMax);
      await cluster.end(1, 'SIGTERM');
      proxy.close();
      expect([child.exitCode, member.log.includes('backup failed')]).toEqual([0, false]);
      expect(await listed(path('local'))).not.toEqual([]);
    });

    test('the leader uploads backups and deletes old ones, and verify opens the secrets of the newest', async () => {
      await runUntilDeletion();
      const { stdout } = await cli('verify', server.url('prod'), '--master-key-file', cluster.masterKeyFile);
      const { file, openedValues } = JSON.parse(stdout);
      expect([await listed(), openedValues, downloads()]).toMatchObject([[{ url: file }], 1, []]);
    });

    test('the Job of the operator restores from a prefix, and the restored cluster continues the retention', async () => {
      const store = exampleStore({
        restoreFrom: { url: server.url('prod') },
        masterKey: { secretKeyRef: { name: 'keys', key: 'master.key' } },
      });
      const env = Object.entries(server.env).map(([name, value]) => ({
        name: /_KEY|_CLIENT_/.test(name) ? `ENV_CLI_BUCKET_${name}` : name,
        value: value.startsWith('/') ? relative('.', value) : value,
      }));
      const job = restoreJob({ ...store, spec: { ...store.spec, env } }, 1, { metadata: { ...store.metadata, name: 'volume' } });
      // The pod has the address of the local member, and paths outside its mounts are relative.
      const spec: unknown = JSON.parse(JSON.stringify(job['spec']).replace(/"1=[^"]+"/, `"1=${cluster.member(1).peerAddress}"`));
      const pod = await runJobPod(spec, path('pod'), { volume: path('volume'), keys: cluster.directory });
      expect(pod.expecting(0, 'the Job').stdout).toMatch(
        /^Restoring \w+:\/\/.*\.backup\?[^]*1 environment[^]*this member has it/,
      );
      cluster.member(1).dataDir = join(path('volume'), readdirSync(path('volume'))[0]!);
      await runUntilDeletion();
      expect((await listed()).map(({ revision }) => revision > 2 ** 32)).toEqual([true]);
    });

    if (Kind === Seaweed)
      test('an interrupted download leaves no temporary file', async () => {
        const proxy = await cuttingProxy(server.port, 0, 'hang');
        const running = start('verify', server.url('prod', proxy.port));
        await proxy.cut;
        expect(downloads()).toHaveLength(1);
        await running.stop('SIGINT');
        expect(running.process.signalCode).toBe('SIGINT');
        proxy.close();
        expect(downloads()).toEqual([]);
      });
  });
}
