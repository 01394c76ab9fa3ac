import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { connect } from '@env-cli/client';
import { until } from '@env-cli/support/testing';
import { expect, test } from '@jest/globals';

import {
  cluster,
  createKey,
  describeKms,
  holder,
  keyIdOf,
  kms,
  restart,
  setKeyFlags,
  startCluster,
  waits,
} from './kms-cluster.ts';

const run = promisify(execFile);

/** Runs `env-cli cluster …` and returns its output. */
async function cli(...args: readonly string[]): Promise<{ readonly stdout: string; readonly stderr: string }> {
  return run(process.execPath, ['dist/lib/env-cli.js', 'cluster', ...args, '-e', cluster.addresses]);
}

/** Writes a new value of a secret. Returns whether the cluster returns it. */
async function storesSecrets(address = cluster.addresses): Promise<boolean> {
  const client = await connect(address, { timeoutMs: 30_000 });
  try {
    const value = `secret ${Math.random()}`;
    const { header } = await client.environments.set('shop/prod', { KEY: { value, secret: true } }, { createIfAbsent: true });
    const { environment } = await client.environments.get('shop/prod', { view: 'full', token: header.token });
    return environment.variables[0]?.value === value;
  } finally {
    await client.close();
  }
}

describeKms(() => {
  test('a cluster of three members starts without its key service, and uses it later', async () => {
    setKeyFlags(`--master-key-kms=${holder}`);
    await startCluster(3);
    kms.isDown = true;
    await restart([1, 2]);
    await until(() => waits(1) && waits(2), 30_000);
    // Only member 3 has the master key. It needs the votes of the others, and takes over leadership from them.
    expect(await storesSecrets(cluster.member(3).apiAddress)).toBe(true);
    const client = await connect(cluster.member(3).apiAddress, { followLeader: false });
    await until(async () => (await client.cluster.status()).leaderId === 3, 30_000);
    await client.close();
    expect(await cluster.isReady(1)).toBe(false);
    await restart([3]);
    await until(() => waits(3), 30_000);
    kms.isDown = false;
    await cluster.ready();
    expect(await storesSecrets()).toBe(true);
  }, 180_000);

  test('the master key moves from a file to a key service and back', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'env-cli-key-'));
    const file = join(folder, 'master.key');
    writeFileSync(file, `${randomBytes(32).toString('base64')}\n`, { mode: 0o600 });
    setKeyFlags(`--master-key-file=${file}`);
    await startCluster(1);
    expect(await storesSecrets()).toBe(true);
    // The member may call only key services in its own options.
    await expect(cli('rotate-master-key', '--to', holder)).rejects.toThrow('does not contain aws:arn');
    setKeyFlags(`--master-key-file=${file}`, `--master-key-kms=${holder}`);
    await restart();
    await cluster.ready();
    expect((await cli('rotate-master-key', '--to', holder)).stderr).toMatch(/encrypted with the master key [0-9a-f]{16}/);
    expect((await cli('keys')).stderr).toContain(holder);
    setKeyFlags(`--master-key-kms=${holder}`);
    await restart();
    await cluster.ready();
    expect(await storesSecrets()).toBe(true);
    setKeyFlags(`--master-key-file=${file}`, `--master-key-kms=${holder}`);
    await restart();
    await cluster.ready();
    await cli('rotate-master-key', '--to', 'file');
    setKeyFlags(`--master-key-file=${file}`);
    await restart();
    await cluster.ready();
    expect(await storesSecrets()).toBe(true);
    rmSync(folder, { recursive: true });
  });

  test('secrets stay readable if the member is killed at any step of a rotation, and no master key reaches its disk or log', async () => {
    setKeyFlags(`--master-key-kms=${holder}`);
    await startCluster(1);
    for (const moment of ['encrypted', 'stored'] as const) {
      const client = await connect(cluster.addresses, { timeoutMs: 10_000 });
      const encrypted = new Promise<void>((resolve) => (kms.onEncrypt = resolve));
      const rotation = client.cluster.rotateMasterKey().catch(() => null);
      await (moment === 'stored' ? rotation : encrypted);
      await restart();
      await cluster.ready();
      expect(await storesSecrets()).toBe(true);
      await rotation;
      await client.close();
    }
    expect(kms.masterKeys.size).toBeGreaterThan(2);
    const files = readdirSync(cluster.directory, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
    const contents = files.map(({ parentPath, name }) => readFileSync(join(parentPath, name)));
    for (const masterKey of kms.masterKeys) {
      const raw = Buffer.from(masterKey, 'base64');
      for (const form of [raw, Buffer.from(masterKey), Buffer.from(raw.toString('hex'))])
        expect([...contents, Buffer.from(cluster.member(1).log)].some((bytes) => bytes.includes(form))).toBe(false);
    }
  });

  test('a recovery key replaces a lost key service', async () => {
    const [lost, next] = [await createKey(), await createKey()];
    setKeyFlags(`--master-key-kms=${lost}`);
    await startCluster(1);
    const file = join(cluster.directory, 'recovery.key');
    writeFileSync(file, (await cli('keys', 'add', 'recovery:safe')).stdout, { mode: 0o600 });
    await kms.administer('ScheduleKeyDeletion', { KeyId: keyIdOf(lost), PendingWindowInDays: 7 });
    setKeyFlags(`--master-key-kms=${next}`, `--recovery-key-file=${file}`);
    await restart();
    await cluster.ready();
    await cli('keys', 'add', next);
    await cli('keys', 'remove', lost);
    setKeyFlags(`--master-key-kms=${next}`);
    await restart();
    await cluster.ready();
    expect(await storesSecrets()).toBe(true);
  });
});
