import { renameSync, rmSync, writeFileSync } from 'node:fs';
import { basename } from 'node:path';

import { DirectoryStore, ObjectStore, parseStoreUrl } from '@env-cli/provider-registry';
import { shellWord } from '@env-cli/support';
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';

import { storeSettingsOf } from '../../apps/cli/src/backups/store-settings.ts';
import { expectNoAlarm, proposedRestores, refusalOf, Server } from '../operations/standalone/server.ts';
import { describeWhere } from '../support/capability.ts';
import { bundledMember } from '../support/cluster.ts';
import { Seaweed } from '../support/object-stores.ts';
import { blocksOf } from '../support/page-blocks.ts';
import { previousRelease, serverOf } from './packed-build.ts';

jest.setTimeout(600_000);

const [withNewVersion = '', withOldVersion = ''] = blocksOf('docs/guide/upgrading.md', 'Go back after the raise').map(
  ({ input }) => input.trim(),
);

describeWhere('the way back of one server, by docs/guide/upgrading.md', Seaweed.missing(), () => {
  let bucket: Seaweed;
  beforeAll(async () => void (bucket = await Seaweed.start()));
  afterAll(() => bucket.stop());

  test('the level waits while the folder fails, doctor says so, and the backup is known after a kill', async () => {
    const server = await Server.prepare();
    server.main = serverOf(previousRelease);
    const alice = await (await server.start()).firstAdmin();
    await server.program.stop();
    renameSync(server.backupDir, `${server.backupDir}-away`);
    writeFileSync(server.backupDir, '');
    server.main = bundledMember;
    await server.start('--level-raise-after=0s');
    await alice.waitFor('doctor', /The upgrade is not complete: the raise waits for a backup/);
    expect(await alice.output('cluster level')).toMatch(/level is 8[^]*cannot rise to 9 yet: .*ENOTDIR/);
    expect((await alice.attempt('cluster level --raise')).stderr).toContain('the feature level stays 8');

    rmSync(server.backupDir);
    renameSync(`${server.backupDir}-away`, server.backupDir);
    await alice.run('cluster level --raise');
    await server.program.stop('SIGKILL');
    await server.start();
    await alice.waitFor('cluster status', /feature level 9,[^]*keeps a backup of feature level 8/);
    expect((await alice.attempt('doctor')).output).not.toContain('The upgrade is not complete');
  });

  test.each([
    ['this version', 'a folder'],
    ['0.8.0', 'a folder'],
    ['this version', 'a bucket'],
    ['0.8.0', 'a bucket'],
  ])('%s restores the kept backup from %s, 0.8.0 serves and keeps it, and a second upgrade works', async (restorer, place) => {
    const server = await Server.prepare();
    const url = place === 'a bucket' ? bucket.url(`way-back-${restorer.length}`) : null;
    server.env = url === null ? {} : bucket.env;
    const start = (main: string, ...flags: string[]): Promise<Server> =>
      Object.assign(server, { main }).start('--backup-keep-count=1', ...(url === null ? [] : [`--backup-url=${url}`]), ...flags);
    const stop = async (): Promise<void> => expect(await server.program.stop()).toBe(0);
    const names = async (): Promise<string[]> => {
      const store =
        url === null
          ? new DirectoryStore(server.backupDir)
          : new ObjectStore(parseStoreUrl(url)!, storeSettingsOf(bucket.env, {}));
      return (await store.list('env-cli-', new AbortController().signal).finally(() => store.close())).map(({ name }) => name);
    };
    const released = serverOf(previousRelease);

    const alice = await (await start(released)).firstAdmin();
    await alice.run('set shop/prod TOKEN=sesame --secret --create');
    const service = await server.service(alice);
    const token = async (): Promise<string> => (await service.run('get shop/prod TOKEN --reveal')).stdout.trim();
    await stop();

    // Before the raise, the earlier version only needs to start.
    await start(bundledMember);
    await alice.runAll('cluster level --hold', 'set shop/prod TOKEN=before-the-raise');
    await stop();
    await start(released);
    expect(await token()).toBe('before-the-raise');
    await stop();

    await start(bundledMember);
    await alice.runAll('cluster level --raise', 'set shop/prod TOKEN=after-the-raise', 'backup --now');
    const status = await alice.output('cluster status');
    const [, day, kept = ''] = /keeps a backup of feature level 8 until (\S+): (\S+)/.exec(status)!;
    expect(Math.ceil((Date.parse(day!) - Date.now()) / 86_400_000)).toBeGreaterThanOrEqual(29);
    const filled = (line: string): string =>
      line.replaceAll('/var/lib/env-cli', server.dataDir).replace('BACKUP', shellWord(kept));
    expect(proposedRestores(status)).toEqual([filled(withNewVersion)]);
    await server.program.waitFor(JSON.stringify(filled(withNewVersion)));
    await stop();
    const ofLevel9 = (await names()).filter((name) => !name.includes('.level-'));

    server.main = released;
    expect((await refusalOf(server.spawn())).output).toContain('feature level 9');
    server.main = restorer === '0.8.0' ? released : bundledMember;
    (await server.runInShell(filled(restorer === '0.8.0' ? withOldVersion : withNewVersion))).expecting(0, 'the way back');
    // With this interval, each backup is a regular one, and displaces the others.
    await start(released, '--backup-interval=1s');
    expect(await token()).toBe('before-the-raise');
    await alice.runAll('set shop/prod TOKEN=back-again', 'backup --now', 'backup --now', 'backup --now');
    await stop();
    const left = await names();
    expect(left).toContain(basename(kept.split('?')[0]!));
    expect(left.filter((name) => ofLevel9.includes(name))).toEqual([]);

    await start(bundledMember, '--level-raise-after=0s');
    await alice.run('cluster level --release');
    await alice.waitFor('cluster level', 'The feature level is 9');
    await alice.run('backup --now');
    await expectNoAlarm(alice);
    expect(await token()).toBe('back-again');
    expect((await alice.output('cluster status')).match(/keeps a backup of feature level 8/g)).toHaveLength(2);
    await stop();
  });
});
