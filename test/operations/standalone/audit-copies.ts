import { readdirSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';

import { DirectoryStore, ObjectStore, parseStoreUrl } from '@env-cli/provider-registry';
import { until } from '@env-cli/support/testing';
import { expect, test } from '@jest/globals';

import { storeSettingsOf } from '../../../apps/cli/src/backups/store-settings.ts';
import { writeIn } from '../../kit/folder.ts';
import type { User } from '../../kit/user.ts';
import type { StoreServer } from '../../support/object-stores.ts';
import { Server } from './server.ts';

/** A standalone member with the secrets `shop/prod` and `shop/dev`, which bob may reveal. All changes are in a backup. */
export async function useShop(pause: string, bucket?: { readonly server: StoreServer; readonly prefix: string }) {
  const server = await Server.prepare();
  const url = bucket?.server.url(bucket.prefix);
  const flags = [`--backup-change-pause=${pause}`, ...(url === undefined ? [] : [`--backup-url=${url}`])];
  server.env = bucket?.server.env ?? {};
  const alice = await (await server.start(...flags)).firstAdmin();
  writeIn(server.folder, 'env-cli-master.key', (await server.run('key')).stdout);
  await alice.runAll('set shop/prod TOKEN=sesame --secret --create', 'set shop/dev PASSWORD=swordfish --secret --create');
  const bob = server.machine();
  await bob.run(['login', (await alice.run('invite bob --grant developer:shop/')).stdout.trim(), '--yes']);
  await alice.run('backup --now');

  const namesAt = async (start: string): Promise<string[]> => {
    const store =
      url === undefined
        ? new DirectoryStore(server.backupDir)
        : new ObjectStore(parseStoreUrl(url)!, storeSettingsOf(server.env, {}));
    const files = await store.list(start, new AbortController().signal).finally(() => store.close());
    return files.map(({ name }) => name);
  };
  const restore = async (): Promise<string> => {
    rmSync(server.dataDir, { recursive: true });
    const { output } = (await server.runProposedRestore(await server.spawn(...flags).result())).expecting(0, 'restore');
    await server.start(...flags);
    return output;
  };
  return { server, flags, alice, bob, namesAt, restore };
}

/** The environments in the records of bob's reveals, oldest first. */
export async function revealsOfBob(admin: User): Promise<string[]> {
  const { stdout } = await admin.run('audit export --who bob --verb reveal');
  return stdout.split('\n').flatMap((line) => (line === '' ? [] : (JSON.parse(line) as { environments: string[] }).environments));
}

/** The tests that a folder and a bucket share. */
export function testAuditCopies(bucketOf: () => StoreServer | undefined): void {
  const shopAt = (prefix: string, pause: string) => {
    const server = bucketOf();
    return useShop(pause, server && { server, prefix });
  };

  test('a reveal reaches the backup place without a backup, and access remove lists it after a crash and a restore', async () => {
    const { server, alice, bob, namesAt, restore } = await shopAt('crash', '1s');
    await bob.run('get shop/prod TOKEN --reveal');
    // The search waits until the record is in the file.
    expect(await revealsOfBob(alice)).toEqual(['shop/prod']);
    const { size } = statSync(join(server.dataDir, 'audit', '1.jsonl'));
    const copiedBytes = async () => (await namesAt('audit-')).map((name) => Number(name.split('-')[4]));
    await until(async () => (await copiedBytes()).some((bytes) => bytes >= size));
    await until(async () => (await copiedBytes()).length === 1);
    await server.program.kill();

    expect(await restore()).toContain('1 earlier audit file');
    expect(await alice.output('audit search --who bob')).toMatch(/reveal +shop\/prod[^]*come from copies/);
    expect(await alice.output('access remove bob --yes')).toContain('replace shop/prod: TOKEN');
    const folder = join(server.dataDir, 'audit');
    const [earlier] = readdirSync(join(folder, 'earlier'));
    for (const file of ['1.jsonl', `earlier/${earlier}`])
      expect(await alice.output(['audit', 'verify', join(folder, file)])).toContain('records 1 to');
  });

  test('a stop copies the last audit records, and each is found once after two losses', async () => {
    const { server, alice, bob, namesAt, restore } = await shopAt('stops', '1h');
    const backups = await namesAt('env-cli-');
    // The repetition is only in memory until its minute ends.
    await bob.runAll('get shop/prod TOKEN --reveal', 'get shop/prod TOKEN --reveal');
    expect(await server.program.stop()).toBe(0);
    expect(await namesAt('env-cli-')).toEqual(backups);
    await restore();
    await bob.run('get shop/dev PASSWORD --reveal');
    expect(await server.program.stop()).toBe(0);
    await restore();
    expect(await revealsOfBob(alice)).toEqual(['shop/prod', 'shop/prod', 'shop/dev']);
  });
}
