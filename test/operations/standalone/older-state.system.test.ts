import { existsSync, readdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';

import { until } from '@env-cli/support/testing';
import { expect, jest, test } from '@jest/globals';

import { writeIn } from '../../kit/folder.ts';
import { describeWhere } from '../../support/capability.ts';
import { expectNoAlarm, refusalOf, useServer } from './server.ts';

jest.setTimeout(300_000);

const seldom = '--backup-change-pause=1h';

/** A stopped server whose data directory is an old copy. Since the copy, a secret has changed, and bob was removed. */
async function rolledBack() {
  const server = await useServer(seldom);
  const alice = await server.firstAdmin();
  const mirrorDir = join(server.folder, 'mirror');
  await alice.runAll('set shop/prod TOKEN=old --secret --create', `mirror create files --file ${mirrorDir} --prefix shop/`);
  const bob = server.machine();
  await bob.run(['login', (await alice.run('invite bob --grant developer:shop/prod')).stdout.trim(), '--yes']);
  await server.program.stop();
  const putBack = server.copyData();
  await server.start(seldom);
  await alice.runAll('set shop/prod TOKEN=new --secret --wait mirrored', 'access remove bob --yes');
  await server.program.stop();
  putBack();
  const mirrored = (): string =>
    readFileSync(
      join(
        mirrorDir,
        'shop',
        readdirSync(join(mirrorDir, 'shop')).find((name) => name.startsWith('prod'))!,
      ),
      'utf8',
    );
  return { server, alice, bob, mirrored };
}

describeWhere('a standalone member beside newer backups', process.platform === 'win32' ? 'it needs a socket' : null, () => {
  test('an old copy of the data directory does not start, and the first printed command brings back the newest state', async () => {
    const { server, alice, bob } = await rolledBack();
    const refusal = await refusalOf(server.spawn());
    expect(refusal).toMatchObject({ exitCode: 4, stderr: expect.stringContaining(server.backups().at(-1)!) });

    const before = readdirSync(server.dataDir);
    const damaged = writeIn(
      server.folder,
      'cut.backup',
      readFileSync(join(server.backupDir, server.backups().at(-1)!)).subarray(0, -9),
    );
    expect((await server.attempt(['restore', '--standalone', '--from', damaged, '--access', 'keep', '--replace'])).exitCode).toBe(
      4,
    );
    expect(readdirSync(server.dataDir)).toEqual(before);

    const { stdout } = (await server.runProposedRestore(refusal)).expecting(0, 'restore');
    expect(stdout).toMatch(/^1\. Before the start[^]*^\d\. When you no longer need the replaced state, delete \S+replaced-/m);
    expect(readFileSync(/(\S+) lists who has access/.exec(stdout)![1]!, 'utf8')).toContain('the person alice');
    await server.start();
    expect(await alice.output('get shop/prod TOKEN --reveal')).toContain('new');
    expect((await bob.attempt('get shop/prod TOKEN --reveal')).exitCode).not.toBe(0);
    await alice.run('backup --now');
    await expectNoAlarm(alice);
    const whileRunning = await server.runProposedRestore(refusal);
    expect(whileRunning).toMatchObject({ exitCode: 4, stderr: expect.stringContaining('another process') });
  });

  test('the second printed command continues from the older state with new revisions, and mirrors keep their newer values', async () => {
    const { server, alice, mirrored } = await rolledBack();
    (await server.runProposedRestore(await refusalOf(server.spawn()), 1)).expecting(0, 'restore');
    const [search] = /awk .*/.exec(readFileSync(join(server.dataDir, 'restored-access.txt'), 'utf8'))!;
    expect((await server.runInShell(search)).stdout).toContain('remove bob');
    await server.start();
    expect(await alice.output('get shop/prod TOKEN --reveal')).toContain('old');
    expect(await alice.output('backup --now')).toMatch(/revision 42949672\d\d /);
    await expectNoAlarm(alice);
    expect(await alice.output('audit search --verb grant')).toContain('remove bob');
    await alice.waitFor('doctor -o json', 'mirror-newer');
    expect(mirrored()).toContain('new');
  });

  test('an old copy that started without its place holds mirrors and backups when the place returns, until it is overruled', async () => {
    const { server, alice, bob, mirrored } = await rolledBack();
    const backups = server.backups();
    renameSync(server.backupDir, `${server.backupDir}.away`);
    writeIn(server.folder, 'data-backups', 'no folder');
    await server.start(seldom, '--backup-keep-count=1');
    // Its revision and its log index pass those of the newest backup.
    for (let at = 0; at < 18; at++) await alice.run(`set shop/prod COUNT=${at}`);
    await until(() => /COUNT\W+17/.test(mirrored()));
    rmSync(server.backupDir);
    renameSync(`${server.backupDir}.away`, server.backupDir);

    const { stdout } = await alice.waitFor('doctor', backups.at(-1)!);
    expect(await alice.attempt('backup --now')).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('a newer state') });
    await alice.run('set shop/prod COUNT=held');
    expect(await alice.output('mirror status files')).toContain('mirrors and backups wait');
    await alice.run('cluster alarms --clear backup-newer:1');
    await alice.run('backup --now', { exitCode: 1 });
    expect([server.backups(), mirrored().includes('held')]).toEqual([backups, false]);

    const [, overrule] = /env-cli (backup --now --overrule)/.exec(stdout.replaceAll(/\s+/g, ' '))!;
    expect((await bob.attempt(overrule!)).stderr).toContain('admin');
    await alice.run(overrule!);
    await expectNoAlarm(alice);
    await until(() => mirrored().includes('held'));
    expect(await server.program.stop()).toBe(0);
    await server.start();
  });

  test('the old machine does not start after a restore, and its late backup is not chosen after the next loss', async () => {
    const server = await useServer(seldom);
    const alice = await server.firstAdmin();
    writeIn(server.folder, 'env-cli-master.key', (await server.run('key')).stdout);
    await alice.run('set shop/prod LEVEL=old --create');
    await server.program.stop();
    const bootOldMachine = server.copyData();
    const old = server.backups().at(-1)!;
    const restore = async (): Promise<void> => {
      rmSync(server.dataDir, { recursive: true });
      (await server.runProposedRestore(await server.spawn().result())).expecting(0, 'restore');
      await server.start(seldom);
    };
    await restore();
    await alice.run('set shop/prod LEVEL=new');
    await server.program.stop();

    bootOldMachine();
    expect((await refusalOf(server.spawn())).stderr).toContain('A restore has replaced this server');
    // As if the old machine had stored it after the last backup of the new one.
    const [time, later] = [/\d{8}T\d{6}/, new Date(Date.now() + 3_600_000).toISOString().replaceAll(/[-:]|\.\d+Z/g, '')];
    for (const name of readdirSync(server.backupDir).filter((file) => file.includes(old)))
      renameSync(join(server.backupDir, name), join(server.backupDir, name.replace(time, later)));
    await restore();
    expect(await alice.output('get shop/prod LEVEL')).toContain('new');
  });

  test('a restored directory that has waited as a spare does not start beside the later backups of the server', async () => {
    const server = await useServer(seldom);
    const alice = await server.firstAdmin();
    const key = writeIn(server.folder, 'env-cli-master.key', (await server.run('key')).stdout);
    await alice.runAll('set shop/prod LEVEL=old --create', 'backup --now');
    server.dataDir = join(server.folder, 'spare');
    await server.run('restore', '--standalone', '--from', server.backupDir, '--access', 'keep', '--key', key);
    // The time in a name has no milliseconds, and backups are a second apart.
    await alice.runAll('backup --now', 'backup --now', 'set shop/prod LEVEL=new');
    await server.program.stop();
    const place = `--backup-dir=${server.backupDir}`;
    (await server.runProposedRestore(await refusalOf(server.spawn(place)))).expecting(0, 'restore');
    await server.start(place);
    expect(await alice.output('get shop/prod LEVEL')).toContain('new');
  });

  test('a drill of an earlier backup starts beside newer ones, and causes no refusal and no alarm', async () => {
    const server = await useServer(seldom);
    const alice = await server.firstAdmin();
    const key = writeIn(server.folder, 'env-cli-master.key', (await server.run('key')).stdout);
    await alice.run('backup --now');
    const earlier = join(server.backupDir, server.backups().at(-1)!);
    await alice.run('set shop/prod LEVEL=new --create');
    await server.program.stop();
    const putBack = server.copyData();
    const backups = server.backups();
    await server.run('restore', '--standalone', '--from', earlier, '--access', 'keep', '--key', key, '--drill', '--replace');
    for (let start = 1; start <= 2; start++) {
      await server.start();
      await expectNoAlarm(alice);
      await server.program.stop();
    }
    expect([server.backups(), existsSync(join(server.dataDir, 'restored-access.txt'))]).toEqual([backups, false]);
    putBack();
    await server.start();
    await alice.run('backup --now');
    await expectNoAlarm(alice);
  });
});
