import { randomBytes } from 'node:crypto';
import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { backupName, ObjectStore, parseStoreUrl, withStoredBackup } from '@env-cli/provider-registry';
import { afterAll, afterEach, beforeAll, expect, test } from '@jest/globals';

import { storeSettingsOf } from '../../../apps/cli/src/backups/store-settings.ts';
import { describeWhere } from '../../support/capability.ts';
import { Azurite, FakeGcs, Seaweed, type StoreServer } from '../../support/object-stores.ts';
import { cuttingProxy, responseLosingProxy } from './cutting-proxy.ts';
import { onOldestNode } from './oldest-command-line.ts';

const { signal } = new AbortController();
const inSecondPartBytes = 9 * 2 ** 20;

export async function describeObjectStore(Kind: typeof Seaweed | typeof Azurite | typeof FakeGcs): Promise<void> {
  describeWhere(`backups in ${Kind.name}`, await Kind.missing(), () => {
    const opened: { close(): void }[] = [];
    let folder: string;
    let small: string;
    let large: string;
    let server: StoreServer;
    beforeAll(async () => {
      folder = mkdtempSync(join(tmpdir(), 'env-cli-stores-'));
      [small, large] = [join(folder, 'small'), join(folder, 'large')];
      writeFileSync(small, 'small');
      writeFileSync(large, randomBytes(10 * 2 ** 20 + 1));
      server = await Kind.start();
    });
    afterEach(() => opened.splice(0).forEach((one) => one.close()));
    afterAll(() => rmSync(folder, { recursive: true }));
    afterAll(() => server.stop());

    function open(url: string, env = server.env, timeoutMs = 60_000, retryDelaysMs = [0]): ObjectStore {
      const store = new ObjectStore(parseStoreUrl(url)!, storeSettingsOf(env, {}), { timeoutMs, retryDelaysMs });
      opened.push(store);
      return store;
    }
    async function proxy(bytesMax: number, fault: Parameters<typeof cuttingProxy>[2]) {
      const started = await cuttingProxy(server.port, bytesMax, fault);
      opened.push(started);
      return started;
    }
    const fetched = (path: string, clusterId = '') =>
      withStoredBackup(
        { location: server.url(path), clusterId, settings: storeSettingsOf(server.env, {}), signal },
        async (file, origin) => ({ file, origin, content: readFileSync(file), mode: statSync(file).mode & 0o777 }),
      );

    test('an upload repeats a lost part, and a private temporary download has the same bytes', async () => {
      const { port, cut } = await proxy(inSecondPartBytes, 'reset once');
      await open(server.url('a/b=c+d', port)).add('x.backup', large, signal);
      await cut;
      const { content, mode, file } = await fetched('a/b=c+d/x.backup');
      expect([content.equals(readFileSync(large)), mode, existsSync(file)]).toEqual([true, 0o600, false]);
    });

    test.each([
      ['repeated', [0]],
      ['last', []],
    ])('an upload succeeds if the response to its completion is lost in a %s attempt', async (prefix, retryDelaysMs) => {
      const direct = open(server.url(prefix));
      const losing = await responseLosingProxy(server.port, async () => (await direct.find('x', signal)) !== undefined);
      opened.push(losing);
      await open(server.url(prefix, losing.port), server.env, 60_000, retryDelaysMs).add('x', small, signal);
      expect([losing.hasLost(), await direct.list('', signal)]).toEqual([true, [{ name: 'x', bytes: 5 }]]);
    });

    test('a list and a deletion concern only the objects directly below the prefix', async () => {
      const stores = ['prod', 'prod-2', 'prod/deeper'].map((prefix) => open(server.url(prefix)));
      for (const store of stores) await store.add('x', small, signal);
      await stores[0]!.remove('x', signal);
      await stores[0]!.remove('x', signal);
      const kept = [{ name: 'x', bytes: 5 }];
      expect(await Promise.all(stores.map((store) => store.list('', signal)))).toEqual([[], kept, kept]);
    });

    test('the command line lists and downloads backups on Node.js 20', async () => {
      const name = backupName('aaaaaaaa', 2_000, 1);
      await open(server.url('oldest')).add(name, large, signal);
      expect(await onOldestNode(['backup', 'list', server.url('oldest')], server.env)).toContain(name);
      await expect(onOldestNode(['backup', 'verify', server.url('oldest')], server.env)).rejects.toThrow('not a backup');
    });

    test('a prefix selects its newest backup, but never chooses between clusters', async () => {
      const store = open(server.url('newest'));
      await expect(fetched('newest')).rejects.toThrow('contains no scheduled backup');
      // A restore can lower the revision.
      const newest = backupName('aaaaaaaa', 2_000, 1);
      for (const name of [newest, backupName('aaaaaaaa', 1_000, 9), 'z.backup.old']) await store.add(name, small, signal);
      expect((await fetched('newest/')).origin).toBe(server.url(`newest/${newest}`));
      await expect(fetched('newest/z.backup')).rejects.toThrow('does not exist');
      await store.add(backupName('bbbbbbbb', 3_000, 1), small, signal);
      await expect(fetched('newest')).rejects.toThrow('several clusters, such as bbbbbbbb and aaaaaaaa');
      expect((await fetched('newest', 'a'.repeat(32))).origin).toContain(newest);
    });

    test('an upload that loses the store after its first part leaves no object', async () => {
      const { port } = await proxy(inSecondPartBytes, 'reset');
      await expect(open(server.url('lost', port)).add('x', large, signal)).rejects.toMatchObject({ code: 'unavailable' });
      expect(await open(server.url('lost')).list('', signal)).toEqual([]);
    });

    test('calls to a hanging store end at their signal or time limit, and leave no object', async () => {
      const { port, cut } = await proxy(inSecondPartBytes, 'hang');
      const stop = new AbortController();
      void cut.then(() => stop.abort(new Error('stopping')));
      await expect(open(server.url('hang', port)).add('x', large, stop.signal)).rejects.toThrow('stopping');
      await expect(open(server.url('hang', port), server.env, 800).list('', signal)).rejects.toThrow('no response in 0.1 s');
      expect(await open(server.url('hang')).list('', signal)).toEqual([]);
    });

    test('a missing bucket is an error and not an empty list', async () => {
      await expect(open(server.url('x').replace('backups', 'absent')).list('', signal)).rejects.toThrow(
        /HTTP 404.*create the bucket/,
      );
    });

    if (Kind !== FakeGcs)
      test('the error for a wrong secret names the cause', async () => {
        const env = { ...server.env, AWS_SECRET_ACCESS_KEY: 'wrong', AZURE_CLIENT_SECRET: 'wrong' };
        await expect(open(server.url('x'), env).list('', signal)).rejects.toThrow(/SignatureDoesNotMatch|AADSTS7000215/);
      });

    if (Kind !== FakeGcs)
      test('the variables of the bucket have precedence over those of mirrors, and half a pair is refused', async () => {
        const own = Object.entries(server.env).map(([name, value]) => [`ENV_CLI_BUCKET_${name}`, value]);
        const ofMirrors = { AWS_SECRET_ACCESS_KEY: 'other', AWS_SESSION_TOKEN: 'other', AZURE_CLIENT_SECRET: 'other' };
        const env = { ...server.env, ...Object.fromEntries(own), ...ofMirrors, AZURE_TENANT_ID: 'other' };
        await open(server.url('own'), env).add('x', small, signal);
        const half = { ...env, ENV_CLI_BUCKET_AWS_ACCESS_KEY_ID: '', ENV_CLI_BUCKET_AZURE_CLIENT_ID: '' };
        await expect(open(server.url('own'), half).list('', signal)).rejects.toThrow(/ENV_CLI_BUCKET_\w+_ID is not set/);
      });

    if (Kind === Seaweed)
      test('the error for a missing permission names it', async () => {
        const store = open(server.url('x'), (server as Seaweed).readerEnv);
        await expect(store.add('x', small, signal)).rejects.toThrow('s3:PutObject: HTTP 403 AccessDenied');
        await expect(store.remove('x', signal)).rejects.toThrow('s3:DeleteObject: HTTP 403 AccessDenied');
      });
  });
}
