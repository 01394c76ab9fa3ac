import { join } from 'node:path';

import { expect, test } from '@jest/globals';

import { useCluster } from '../../kit/cluster.ts';
import { fileDifferences, hashDifferences, settled } from '../../support/equality.ts';
import { Ledger } from '../../support/ledger.ts';

const waitMs = 90_000;
const ledger = new Ledger();
let firstLeaderId: number;

const { admin, client, folder, processes: cluster } = await useCluster({ members: 3, needs: 'disks' });
const directory = join(folder, 'mirrored');
await client.mirrors.create({ name: 'files', scope: '/', target: { provider: 'file', directory, format: 'dotenv' } });

/** Runs the built command line, and returns its standard output. */
const cli = async (line: string, stdin = ''): Promise<string> =>
  (await admin.spawn(line, { stdin }).result()).expecting(0, line).stdout;

async function writeAndRead(environment: string, afterWrite: (count: number) => Promise<unknown> | null): Promise<void> {
  for (let count = 1; count <= 20; count++) {
    const write = { environment, value: `${environment} ${count}`, revision: null };
    ledger.writes.push(write);
    await ledger.note(write, client.environments.set(environment, { X: write.value }, { createIfAbsent: true }));
    await afterWrite(count);
    await ledger.read(client, environment, 'strong');
  }
}

async function expectDelivered(): Promise<void> {
  expect((await client.mirrors.wait({ names: ['files'], timeoutMs: waitMs })).behind).toEqual([]);
  expect(await fileDifferences(client, directory)).toEqual([]);
}

test('three members deliver a secret from the command line to a mirror', async () => {
  await cli('set shop/prod KEY=- --secret --create', 'hush');
  expect(await cli('get shop/prod')).not.toContain('hush');
  await expectDelivered();
});

test('after kill -9 of the leader, no write is lost or duplicated, no read is stale, and the next leader delivers', async () => {
  firstLeaderId = (await client.cluster.status()).leaderId;
  await Promise.all([
    writeAndRead('load/a', (count) => (count === 10 ? cluster.end(firstLeaderId, 'SIGKILL') : null)),
    writeAndRead('load/b', () => null),
    writeAndRead('load/c', () => null),
  ]);
  expect(ledger.writes.filter(({ revision }) => revision === null)).toEqual([]);
  expect(await ledger.violations(client)).toEqual([]);
  expect([...ledger.staleReads, ...ledger.failures]).toEqual([]);
  expect((await client.cluster.status()).leaderId).not.toBe(firstLeaderId);
  expect(await cli('get shop/prod KEY --reveal')).toBe('hush\n');
  await expectDelivered();
});

test('the killed leader starts from its data, and reaches the state of the other members', async () => {
  cluster.startMember(firstLeaderId);
  await cluster.ready();
  const views = await settled(cluster, waitMs);
  expect(views).toHaveLength(3);
  expect(hashDifferences(views)).toEqual([]);
});
