import { randomBytes } from 'node:crypto';

import { connect } from '@env-cli/client';
import { until } from '@env-cli/support/testing';
import { expect, test } from '@jest/globals';

import { filesContaining, useFolder, writeIn } from '../../kit/folder.ts';
import { userAt } from '../../kit/user.ts';
import { describeKms, keyIdOf } from './key-service.ts';

/** Writes a new value of a secret. Returns whether the cluster returns it. */
async function storesSecrets(address: string): Promise<boolean> {
  const client = await userAt(address).client();
  const value = `secret ${Math.random()}`;
  const { header } = await client.environments.set('shop/prod', { KEY: { value, secret: true } }, { createIfAbsent: true });
  const { environment } = await client.environments.get('shop/prod', { view: 'full', token: header.token });
  return environment.variables[0]?.value === value;
}

describeKms(({ createKey, startCluster }) => {
  test('a cluster of three members starts without its key service, and uses it later', async () => {
    const { addresses, processes, kms, restart, waits } = await startCluster(3, `--master-key-kms=${await createKey()}`);
    kms.isDown = true;
    await restart([1, 2]);
    await until(() => waits(1) && waits(2), 30_000);
    // Only member 3 has the master key. It needs the votes of the others, and takes over leadership from them.
    expect(await storesSecrets(processes.member(3).apiAddress)).toBe(true);
    const client = await connect(processes.member(3).apiAddress, { followLeader: false });
    await until(async () => (await client.cluster.status()).leaderId === 3, 30_000);
    await client.close();
    expect(await processes.isReady(1)).toBe(false);
    await restart([3]);
    await until(() => waits(3), 30_000);
    kms.isDown = false;
    await processes.ready();
    expect(await storesSecrets(addresses)).toBe(true);
  }, 180_000);

  test('the master key moves from a file to a key service and back', async () => {
    const holder = await createKey();
    const file = writeIn(useFolder(), 'master.key', `${randomBytes(32).toString('base64')}\n`);
    const { admin, addresses, restartWith } = await startCluster(1, `--master-key-file=${file}`);
    expect(await storesSecrets(addresses)).toBe(true);
    // The member may call only key services in its own options.
    await expect(admin.run(`cluster rotate-master-key --to ${holder}`)).rejects.toThrow('does not contain aws:arn');
    await restartWith(`--master-key-file=${file}`, `--master-key-kms=${holder}`);
    expect((await admin.run(`cluster rotate-master-key --to ${holder}`)).stderr).toMatch(
      /encrypted with the master key [0-9a-f]{16}/,
    );
    expect((await admin.run('cluster keys')).stderr).toContain(holder);
    await restartWith(`--master-key-kms=${holder}`);
    expect(await storesSecrets(addresses)).toBe(true);
    await restartWith(`--master-key-file=${file}`, `--master-key-kms=${holder}`);
    await admin.run('cluster rotate-master-key --to file');
    await restartWith(`--master-key-file=${file}`);
    expect(await storesSecrets(addresses)).toBe(true);
  });

  test('secrets stay readable if the member is killed at any step of a rotation, and no master key reaches its disk or log', async () => {
    const { addresses, folder, processes, kms, restart } = await startCluster(1, `--master-key-kms=${await createKey()}`);
    for (const moment of ['encrypted', 'stored'] as const) {
      const client = await connect(addresses, { timeoutMs: 10_000 });
      const encrypted = new Promise<void>((resolve) => (kms.onEncrypt = resolve));
      const rotation = client.cluster.rotateMasterKey().catch(() => null);
      await (moment === 'stored' ? rotation : encrypted);
      await restart();
      await processes.ready();
      expect(await storesSecrets(addresses)).toBe(true);
      await rotation;
      await client.close();
    }
    expect(kms.masterKeys.size).toBeGreaterThan(2);
    const forms = [...kms.masterKeys].flatMap((masterKey) => {
      const raw = Buffer.from(masterKey, 'base64');
      return [raw, masterKey, raw.toString('hex')];
    });
    expect(filesContaining(folder, ...forms)).toEqual([]);
    expect(forms.some((form) => Buffer.from(processes.member(1).log).includes(form))).toBe(false);
  });

  test('a recovery key replaces a lost key service', async () => {
    const [lost, next] = [await createKey(), await createKey()];
    const { admin, addresses, folder, kms, restartWith } = await startCluster(1, `--master-key-kms=${lost}`);
    const file = writeIn(folder, 'recovery.key', (await admin.run('cluster keys add recovery:safe')).stdout);
    await kms.administer('ScheduleKeyDeletion', { KeyId: keyIdOf(lost), PendingWindowInDays: 7 });
    await restartWith(`--master-key-kms=${next}`, `--recovery-key-file=${file}`);
    await admin.run(`cluster keys add ${next}`);
    await admin.run(`cluster keys remove ${lost}`);
    await restartWith(`--master-key-kms=${next}`);
    expect(await storesSecrets(addresses)).toBe(true);
  });
});
