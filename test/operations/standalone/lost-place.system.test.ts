import { once } from 'node:events';
import { mkdirSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';

import { until } from '@env-cli/support/testing';
import { expect, jest, test } from '@jest/globals';

import { freePorts } from '../../../apps/server/src/testing/free-ports.ts';
import { writeIn } from '../../kit/folder.ts';
import { closedAtEnd } from '../../kit/lifetime.ts';
import { Program } from '../../kit/program.ts';
import { userAt } from '../../kit/user.ts';
import { describeWhere } from '../../support/capability.ts';
import { bundledMember } from '../../support/cluster.ts';
import { expectNoAlarm, proposedRestores, refusalOf, Server, useServer } from './server.ts';

jest.setTimeout(300_000);

const flags = ['--backups-copied', '--backup-change-pause=1h'];

async function serverInUse() {
  const server = await useServer(...flags);
  const alice = await server.firstAdmin();
  writeIn(server.folder, 'env-cli-master.key', (await server.run('key')).stdout);
  await alice.runAll('set shop/prod LEVEL=info --create', 'backup --now', 'doctor');
  const unmount = (): void => {
    renameSync(server.backupDir, `${server.backupDir}.disk`);
    mkdirSync(server.backupDir);
  };
  return { server, alice, unmount };
}

describeWhere('the place for backups of a lone member', process.platform === 'win32' ? 'it needs a socket' : null, () => {
  test('doctor finds an emptied folder, which gets a backup at once, and the alarm stays until it is cleared', async () => {
    const { server, alice, unmount } = await serverInUse();
    unmount();
    const doctor = await alice.attempt('doctor');
    expect([doctor.exitCode > 0, doctor.stdout]).toEqual([true, expect.stringContaining('backups-lost')]);
    await until(() => server.backups().length === 1);
    await server.program.stop();
    await server.start(...flags);
    const [, clear] = /env-cli (cluster alarms --clear [\w:-]+)/.exec((await alice.attempt('cluster alarms')).output)!;
    await alice.runAll(clear!, 'backup --now', 'doctor');
  });

  test('a stop without a change stores a backup in an emptied folder, and leaves the alarm', async () => {
    const { server, alice, unmount } = await serverInUse();
    unmount();
    expect([await server.program.stop(), server.backups().length]).toEqual([0, 1]);
    await server.start(...flags);
    expect((await alice.attempt('cluster alarms')).stdout).toContain('backups-lost');
  });

  test('with backups of several clusters, the refusal lists each, and an empty cluster comes last', async () => {
    const { server, alice, unmount } = await serverInUse();
    await server.program.kill();
    unmount();
    rmSync(server.dataDir, { recursive: true });
    await (await server.start()).program.stop();
    rmSync(server.dataDir, { recursive: true });
    for (const name of readdirSync(`${server.backupDir}.disk`))
      renameSync(join(`${server.backupDir}.disk`, name), join(server.backupDir, name));

    const refusal = await server.spawn().result();
    expect(refusal.stderr).toMatch(/backups of 2 clusters[^]*at revision 1,[^]*which never had an environment/);
    // The reader of the output ends early.
    const restore = await server.runInShell(`${proposedRestores(refusal.stderr)[0]} | true`);
    expect(restore.stderr).toBe('');
    await server.start();
    expect(await alice.output('get shop/prod LEVEL')).toContain('info');
  });

  test('doctor reports a bucket that accepts connections and never responds', async () => {
    const { server, alice } = await serverInUse();
    await server.program.stop();
    const silent = closedAtEnd(createServer((socket) => socket.on('error', () => undefined).resume()));
    await once(silent.listen(0, '127.0.0.1'), 'listening');
    server.env = { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'secret', AWS_EC2_METADATA_DISABLED: 'true' };
    await server.start(`--backup-url=s3://backups/a?endpoint=http://127.0.0.1:${(silent.address() as AddressInfo).port}`);
    await alice.run('set shop/prod LEVEL=debug');
    expect((await alice.attempt('doctor -o json')).stdout).toMatch(/has not responded for|no response in 15 s/);
    await server.program.kill();
  });

  test('a member that was set up with --bootstrap does not start empty beside its backups, and the printed command restores it', async () => {
    const server = await Server.prepare();
    const [api, peers] = await freePorts(2);
    const own = [
      `--data-dir=${server.dataDir}`,
      `--backup-dir=${server.backupDir}`,
      '--bootstrap',
      '--insecure',
      '--observability=false',
    ];
    const start = (): Program =>
      new Program([process.execPath, bundledMember, ...own, `--listen=127.0.0.1:${api}`, `--peer-listen=127.0.0.1:${peers}`]);
    const user = userAt(`127.0.0.1:${api}`);
    const first = start();
    await first.waitFor('the member listens');
    await user.runAll('set shop/prod LEVEL=info --create', 'backup --now');
    await first.kill();
    rmSync(server.dataDir, { recursive: true });

    const refusal = await refusalOf(start());
    expect(refusal.exitCode).toBe(4);
    (await server.runProposedRestore(refusal)).expecting(0, 'restore');
    await start().waitFor('the member listens');
    expect(await user.output('get shop/prod LEVEL')).toContain('info');
    await user.run('backup --now');
    await expectNoAlarm(user);
  });
});
