import { createHash } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { type AuditRecord, FilesCheck, recordOf } from '@env-cli/audit';
import type { Client } from '@env-cli/client';
import { until } from '@env-cli/support/testing';
import { beforeEach, expect, test } from '@jest/globals';

import { SmallDisk, smallDiskMissing } from '../../consensus/faults/small-disk.ts';
import { useCluster } from '../../kit/cluster.ts';
import { describeWhere } from '../../support/capability.ts';
import type { LocalCluster } from '../../support/cluster.ts';

let cluster: LocalCluster;
let client: Client;

const folder = (): string => join(cluster.member(1).dataDir, 'audit');
const contentOf = (name: string): Buffer => readFileSync(join(folder(), name));
const fileNames = (): string[] => readdirSync(folder()).filter((name) => name.endsWith('.jsonl'));
const records = (): AuditRecord[] =>
  fileNames()
    .flatMap((name) => contentOf(name).toString().split('\n'))
    .map(recordOf)
    .filter((record) => record !== null);
const revealed = (): (string | undefined)[] =>
  records()
    .filter(({ verb }) => verb === 'reveal')
    .map(({ environments }) => environments[0]);

function firstGap(): unknown {
  const check = new FilesCheck((...parts) => {
    const hash = createHash('sha256');
    for (const part of parts) hash.update(part);
    return hash.digest('hex');
  });
  return fileNames()
    .map((name) => check.add(name, contentOf(name)))
    .find((gap) => gap !== null);
}

const reveal = (name: string): Promise<unknown> => client.environments.get(name, { view: 'full', timeoutMs: 3_000 });

beforeEach(async () => {
  ({ processes: cluster, client } = await useCluster({ needs: 'signals', starts: false }));
});

async function startAndWrite(): Promise<void> {
  await cluster.startStopped();
  for (const name of ['a', 'b', 'c'])
    await client.environments.create(name, { variables: { KEY: { value: 'hunter2', secret: true } } });
}

test('after kill -9, the records of all earlier seconds are there, and the chain continues', async () => {
  await startAndWrite();
  for (const name of ['a', 'b']) {
    await reveal(name);
    await until(() => revealed().includes(name), 10_000);
    await cluster.end(1, 'SIGKILL');
    await cluster.startStopped();
  }
  expect(revealed()).toEqual(['a', 'b']);
  expect(firstGap()).toBeUndefined();
  for (const name of fileNames()) expect(contentOf(name).includes('hunter2')).toBe(false);
});

describeWhere('a full disk', smallDiskMissing(), () => {
  test('the member is not ready and reveals no secrets until there is free space, and loses no record', async () => {
    mkdirSync(folder(), { recursive: true, mode: 0o700 });
    const disk = new SmallDisk(folder(), 1);
    try {
      await startAndWrite();
      const filler = join(folder(), 'filler');
      expect(() => writeFileSync(filler, Buffer.alloc(2 ** 21))).toThrow('ENOSPC');
      await reveal('a');
      await until(async () => !(await cluster.isReady(1)), 60_000);
      await expect(reveal('b')).rejects.toMatchObject({ reason: 'AUDIT_UNAVAILABLE' });
      expect((await client.environments.get('b')).environment.name).toBe('b');
      rmSync(filler);
      await cluster.ready();
      await reveal('c');
      await until(() => revealed().includes('c'), 10_000);
      expect(revealed()).toEqual(['a', 'c']);
      expect(firstGap()).toBeUndefined();
    } finally {
      await cluster.end(1);
      disk.unmount();
    }
  });
});
