import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';

import { expect, test } from '@jest/globals';

import { serverOf } from '../../../../test/compat/packed-build.ts';
import { useCluster } from '../../../../test/kit/cluster.ts';
import { useFolder } from '../../../../test/kit/folder.ts';
import { attemptProgram } from '../../../../test/kit/program.ts';
import { bundledMember, type LocalCluster } from '../../../../test/support/cluster.ts';

/** The kit gives both confirmations to all its members. */
const unconfirmed = ['--insecure=false', '--access-off=false'];

/** Starts the member, and returns its message. Fails unless it refuses its options, and leaves no data directory. */
async function refusalOf(processes: LocalCluster): Promise<string> {
  const { dataDir } = processes.startMember(1);
  await expect(processes.ready()).rejects.toThrow('exited with code 2');
  expect(existsSync(dataDir)).toBe(false);
  return processes.member(1).log;
}

test('a member without TLS does not start on loopback, and names --standalone and --insecure', async () => {
  const { processes } = await useCluster({ flags: ['--insecure=false'], starts: false });
  expect(await refusalOf(processes)).toMatch(/cannot identify its callers.*--standalone.*--tls-ca.*--insecure/s);
});

const proxied = '--http-listen=127.0.0.1:1 --http-public-url=https://env.example.com --http-trusted-proxies=127.0.0.1';

test.each([proxied, `${proxied} --http-plain-from-proxy`, '--access-off', '--join --members=1=127.0.0.1:1,2=127.0.0.1:2'])(
  'the options %s do not replace --insecure',
  async (flags) => {
    const check = [process.execPath, bundledMember, '--check-config', `--data-dir=${useFolder()}`, ...flags.split(' ')];
    expect(await attemptProgram(check)).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('add --insecure') });
    expect(await attemptProgram([...check, '--insecure'])).toMatchObject({ exitCode: 0 });
  },
);

test('a new cluster with TLS does not start without a first administrator, also with --insecure', async () => {
  const { processes } = await useCluster({ tls: true, flags: ['--insecure', '--access-off=false'], starts: false });
  expect(await refusalOf(processes)).toMatch(/no first administrator.*--first-admin NAME.*--access-off/s);
});

test.each([
  ['--first-admin=admin', 'on'],
  ['--access-off', 'off'],
  ['--access-off --first-admin=admin', 'on'],
])('with %s, a new cluster starts with access control %s', async (flags, mode) => {
  const { client } = await useCluster({ tls: true, flags: [...unconfirmed, ...flags.split(' ')] });
  expect(await client.access.whoAmI()).toMatchObject({ mode });
});

test('a cluster of 0.8.0 with access control off keeps this mode after an upgrade and after a restore', async () => {
  let program = serverOf('level-8-0442d89');
  let flags: readonly string[] = [];
  const { processes, admin, folder, restore } = await useCluster({ tls: true, program: () => program, memberFlags: () => flags });
  const backup = join(folder, 'monday.backup');
  await admin.run(['backup', backup]);
  await processes.end(1, 'SIGTERM');

  [program, flags] = [bundledMember, unconfirmed];
  await processes.startStopped();
  expect(await (await admin.client()).access.whoAmI()).toMatchObject({ mode: 'off' });
  await restore(backup, `--master-key-file=${processes.masterKeyFile}`);
  expect(await (await admin.client()).access.whoAmI()).toMatchObject({ mode: 'off' });

  await processes.end(1);
  rmSync(processes.member(1).dataDir, { recursive: true });
  flags = [...unconfirmed, `--cluster-id=${'ab'.repeat(16)}`];
  await expect(processes.startStopped()).rejects.toThrow('The disk is lost');
});

test('doctor names --insecure before the upgrade of a member without TLS', async () => {
  const { admin } = await useCluster({ program: () => serverOf('level-8-0442d89') });
  expect((await admin.attempt('doctor')).stdout).toMatch(/only\s+with\s+--insecure/);
});
