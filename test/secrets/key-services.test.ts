import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { connect } from '@env-cli/client';
import { until } from '@env-cli/support/testing';
import { afterAll, afterEach, beforeAll, describe, expect, test } from '@jest/globals';

import { isFullRun } from '../support/full-run.ts';
import { emulatorOrSkip, RunningEmulator } from '../support/aws-emulators.ts';
import { LocalCluster } from '../support/cluster.ts';
import { KmsProxy } from '../support/kms-proxy.ts';

const run = promisify(execFile);
const moto = emulatorOrSkip('moto');

let emulator: RunningEmulator;
let kms: KmsProxy;
let cluster: LocalCluster;
/** The holder in AWS KMS. */
let holder: string;
/** The flags for the master key at the next start of a member. */
let flags: readonly string[];

async function createKey(): Promise<string> {
  const { KeyMetadata } = await kms.administer<{ KeyMetadata: { Arn: string } }>('CreateKey', {});
  return `aws:${KeyMetadata.Arn}`;
}

/** The emulator finds keys only by their id in some calls. */
function keyIdOf(name: string): string {
  return name.slice(name.lastIndexOf('/') + 1);
}

/** Runs `env-cli cluster …` and returns its output. */
async function cli(...args: readonly string[]): Promise<{ readonly stdout: string; readonly stderr: string }> {
  return run(process.execPath, ['dist/lib/env-cli.js', 'cluster', ...args, '-e', cluster.addresses]);
}

async function startCluster(memberCount: number): Promise<void> {
  cluster = await LocalCluster.create({
    memberCount,
    env: { ...emulator.clientEnv, AWS_ENDPOINT_URL: kms.endpoint },
    masterKeyFlags: () => flags,
    flags: ['--log-segment-size=1MiB', '--reserve-size=1MiB'],
  });
  for (const { id } of cluster.members) cluster.startMember(id);
  await cluster.ready();
}

async function restart(ids: readonly number[] = cluster.members.map(({ id }) => id)): Promise<void> {
  for (const id of ids) await cluster.end(id, 'SIGKILL');
  for (const id of ids) {
    cluster.member(id).log = '';
    cluster.startMember(id);
  }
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

function waits(id: number): boolean {
  return cluster.member(id).log.includes('waiting for the master key');
}

(moto === null ? describe.skip : describe)('a master key in AWS KMS', () => {
  beforeAll(async () => {
    emulator = await RunningEmulator.start(moto!);
    kms = await KmsProxy.to(emulator.endpoint);
    holder = await createKey();
  }, 60_000);
  afterEach(async () => cluster.close());
  afterAll(async () => {
    await kms?.close();
    await emulator?.stop();
  });

  if (isFullRun)
    test('a cluster of three members starts without its key service, and uses it later', async () => {
      flags = [`--master-key-kms=${holder}`];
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

  if (isFullRun)
    test('the master key moves from a file to a key service and back', async () => {
      const folder = mkdtempSync(join(tmpdir(), 'env-cli-key-'));
      const file = join(folder, 'master.key');
      writeFileSync(file, `${randomBytes(32).toString('base64')}\n`, { mode: 0o600 });
      flags = [`--master-key-file=${file}`];
      await startCluster(1);
      expect(await storesSecrets()).toBe(true);
      // The member may call only key services in its own options.
      await expect(cli('rotate-master-key', '--to', holder)).rejects.toThrow('does not contain aws:arn');
      flags = [`--master-key-file=${file}`, `--master-key-kms=${holder}`];
      await restart();
      await cluster.ready();
      expect((await cli('rotate-master-key', '--to', holder)).stderr).toMatch(/encrypted with the master key [0-9a-f]{16}/);
      expect((await cli('keys')).stderr).toContain(holder);
      flags = [`--master-key-kms=${holder}`];
      await restart();
      await cluster.ready();
      expect(await storesSecrets()).toBe(true);
      flags = [`--master-key-file=${file}`, `--master-key-kms=${holder}`];
      await restart();
      await cluster.ready();
      await cli('rotate-master-key', '--to', 'file');
      flags = [`--master-key-file=${file}`];
      await restart();
      await cluster.ready();
      expect(await storesSecrets()).toBe(true);
      rmSync(folder, { recursive: true });
    }, 120_000);

  test('a member waits for a disabled key, and stops with exit code 5 if it receives another master key', async () => {
    flags = [`--master-key-kms=${holder}`];
    await startCluster(1);
    await kms.administer('DisableKey', { KeyId: keyIdOf(holder) });
    await restart();
    await until(() => waits(1), 30_000);
    expect(cluster.member(1).log).toMatch(/DisabledException: the key is disabled/);
    await kms.administer('EnableKey', { KeyId: keyIdOf(holder) });
    await cluster.ready();
    kms.returnsOtherKey = true;
    await restart();
    expect(await cluster.exited(1)).toBe(5);
    kms.returnsOtherKey = false;
  }, 90_000);

  if (isFullRun)
    test('secrets stay readable if the member is killed at any step of a rotation, and no master key reaches its disk or log', async () => {
      flags = [`--master-key-kms=${holder}`];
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
    }, 120_000);

  if (isFullRun)
    test('a recovery key replaces a lost key service', async () => {
      const [lost, next] = [await createKey(), await createKey()];
      flags = [`--master-key-kms=${lost}`];
      await startCluster(1);
      const file = join(cluster.directory, 'recovery.key');
      writeFileSync(file, (await cli('keys', 'add', 'recovery:safe')).stdout, { mode: 0o600 });
      await kms.administer('ScheduleKeyDeletion', { KeyId: keyIdOf(lost), PendingWindowInDays: 7 });
      flags = [`--master-key-kms=${next}`, `--recovery-key-file=${file}`];
      await restart();
      await cluster.ready();
      await cli('keys', 'add', next);
      await cli('keys', 'remove', lost);
      flags = [`--master-key-kms=${next}`];
      await restart();
      await cluster.ready();
      expect(await storesSecrets()).toBe(true);
    }, 120_000);
});
