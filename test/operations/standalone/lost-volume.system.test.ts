import { randomBytes } from 'node:crypto';
import { appendFileSync, existsSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';

import { until } from '@env-cli/support/testing';
import { expect, jest, test } from '@jest/globals';

import { freePorts } from '../../../apps/server/src/testing/free-ports.ts';
import { writeIn } from '../../kit/folder.ts';
import { describeWhere } from '../../support/capability.ts';
import { Server, useServer } from './server.ts';

jest.setTimeout(300_000);

const often = '--backup-change-pause=1s';

describeWhere('the volume of a standalone member', process.platform === 'win32' ? 'it needs a socket' : null, () => {
  test('after the loss of the volume, the printed command and the saved key bring back values, logins and connections', async () => {
    const server = await useServer(often);
    const alice = await server.firstAdmin();
    const key = (await server.run('key')).stdout;
    await alice.run('set shop/prod TOKEN=sesame --secret --create');
    const service = await server.service(alice);
    await alice.run('backup --now');
    // An invitation and a login change no revision.
    const link = (await alice.run('invite bob --grant viewer:shop/prod')).stdout.trim();
    await alice.run('backup --now');
    const bob = server.machine();
    await server.untilBackedUp(() => bob.run(['login', link, '--yes']));
    await server.program.kill();
    rmSync(server.dataDir, { recursive: true });

    const refusal = await server.spawn().result();
    expect(refusal).toMatchObject({ exitCode: 4, stderr: expect.stringContaining(server.backups().at(-1)!) });
    expect(existsSync(server.dataDir)).toBe(false);
    for (const [wrong, message] of [
      [randomBytes(32).toString('base64'), 'which the standard input does not have'],
      [key.slice(0, 32), 'does not contain a valid key'],
    ] as const) {
      writeIn(server.folder, 'env-cli-master.key', wrong);
      expect(await server.runProposedRestore(refusal)).toMatchObject({ exitCode: 5, stderr: expect.stringContaining(message) });
      expect(existsSync(server.dataDir)).toBe(false);
    }
    // As Windows PowerShell saves it, and readable by others.
    writeIn(server.folder, 'env-cli-master.key', Buffer.from(`\uFEFF${key.trim()} \r\n\r\n`, 'utf16le'), 0o644);
    (await server.runProposedRestore(refusal)).expecting(0, 'restore');

    await server.start();
    expect(await service.output('get shop/prod TOKEN --reveal')).toContain('sesame');
    expect(await bob.output('list')).toContain('shop/prod');
    expect((await alice.attempt('doctor -o json')).stdout).not.toContain('master-key-not-saved');
    for (const name of server.backups()) expect(readFileSync(join(server.backupDir, name)).includes('sesame')).toBe(false);
  });

  test('after a rotation of the master key, doctor asks only for a new copy, which restores the next backup', async () => {
    const server = await useServer('--backups-copied');
    const alice = await server.firstAdmin();
    await server.run('key');
    await alice.run('set shop/prod TOKEN=sesame --secret --create');
    await server.program.stop();
    appendFileSync(join(server.dataDir, 'master.key'), `${randomBytes(32).toString('base64')}\n`);
    await server.start('--backups-copied');
    await alice.run('cluster rotate-master-key');
    await alice.waitFor('doctor -o json', 'master-key-not-saved');
    writeIn(server.folder, 'env-cli-master.key', (await server.run('key')).stdout);
    expect((await alice.attempt('doctor -o json')).stdout).not.toContain('master-key-');
    await alice.run('backup --now');
    await server.program.kill();
    rmSync(server.dataDir, { recursive: true });
    (await server.runProposedRestore(await server.spawn().result())).expecting(0, 'restore');
  });

  test('the refusal of an empty volume names the variables that a shell or a service file needs', async () => {
    const server = await Server.prepare();
    server.env = { ENV_CLI_MASTER_KEY: randomBytes(32).toString('base64') };
    await (await server.start()).program.waitFor('backup is complete');
    await server.program.kill();
    rmSync(server.dataDir, { recursive: true });
    const { stderr } = await server.spawn().result();
    expect(stderr).toMatch(/--start-empty (\w+), or with the variable ENV_CLI_SERVER_START_EMPTY=\1\n/);
    expect(stderr).toContain('needs the same variables as the member: ENV_CLI_MASTER_KEY.');
    expect(stderr).not.toContain(server.env['ENV_CLI_MASTER_KEY']);
  });

  test('a stop backs up the changes that still wait for their pause', async () => {
    const server = await useServer('--backup-change-pause=1h');
    const alice = await server.firstAdmin();
    writeIn(server.folder, 'env-cli-master.key', (await server.run('key')).stdout);
    await alice.run('set shop/prod LEVEL=last --create');
    expect(await server.program.stop()).toBe(0);
    rmSync(server.dataDir, { recursive: true });

    (await server.runProposedRestore(await server.spawn().result())).expecting(0, 'restore');
    await server.start();
    expect(await alice.output('get shop/prod LEVEL')).toContain('last');
  });

  test('reads with a login and with a token cause no backup', async () => {
    const server = await useServer('--backup-change-pause=1h');
    const alice = await server.firstAdmin();
    await alice.run('set shop/prod TOKEN=sesame --secret --create');
    const service = await server.service(alice);
    await alice.run('backup --now');
    const before = server.backups();
    for (const user of [alice, service]) await user.run('get shop/prod TOKEN --reveal');
    // The stop stores each change that is in no backup.
    await server.program.stop();
    expect(server.backups()).toEqual(before);
  });

  test('--start-empty gives up the backups of one cluster, and has no effect after the next loss', async () => {
    const server = await useServer(often);
    await server.program.waitFor('backup is complete');
    await server.program.kill();
    rmSync(server.dataDir, { recursive: true });
    const [option] = /--start-empty \w+/.exec((await server.spawn().result()).stderr)!;
    const [first] = server.backups();

    const alice = await (await server.start(often, ...option.split(' '))).firstAdmin();
    await alice.run('backup --now');
    await server.program.kill();
    rmSync(server.dataDir, { recursive: true });
    expect((await server.spawn(...option.split(' ')).result()).exitCode).toBe(4);
    expect(server.backups()).toContain(first);
  });

  test('a new standalone member does not start while it cannot see its place for backups', async () => {
    const server = await Server.prepare();
    const unmounted = await server.spawn(`--backup-dir=${server.folder}/mount/backups`).result();
    expect(unmounted).toMatchObject({ exitCode: 4, stderr: expect.stringContaining('Create or mount it') });
    server.env = { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'secret', AWS_EC2_METADATA_DISABLED: 'true' };
    const [closed] = await freePorts(1);
    const away = await server.spawn(`--backup-url=s3://backups/a?endpoint=http://127.0.0.1:${closed}`).result();
    expect(away).toMatchObject({ exitCode: 1, output: expect.stringContaining('until it can see') });
    expect(existsSync(server.dataDir)).toBe(false);
  });

  test('while the folder of backups fails, writes continue, doctor and a stop report it, and the backup follows later', async () => {
    const server = await useServer(often);
    const alice = await server.firstAdmin();
    await alice.run('backup --now');
    renameSync(server.backupDir, `${server.backupDir}.away`);
    writeIn(server.folder, 'data-backups', 'no folder');
    await alice.run('set shop/prod LEVEL=info --create');
    await alice.waitFor('doctor -o json', 'backup-failed');

    expect(await server.program.stop()).toBe(1);
    expect(server.program.output).toContain('the last changes are in no backup');
    await server.start(often);
    await alice.waitFor('doctor -o json', 'backup-failed');

    rmSync(server.backupDir);
    await until(() => server.backups().length > 0);
    expect(server.backups()).toEqual([expect.stringMatching(/-r0+1\.backup$/)]);
  });
});
