import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { mkdtempSync, readdirSync, rmSync, watch, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import { checkBackup } from '@env-cli/snapshot-file';
import {
  Cluster,
  type ClusterBackupResponse,
  type ClusterBackupResponseSchema,
  type ClusterBackupRequestSchema,
  Environments,
} from '@env-cli/wire';

import { factory, STOPPING } from '../../../base/providers.ts';
import { Reads } from '../../../calls/reads/reads.ts';
import { FakeMember } from '../../../testing/fake-member.ts';
import { setOperation } from '../../../testing/operations.ts';
import { type CallFailed, TestServer, TestClient, type TestStream } from '../../../testing/test-server.ts';
import { type BackupOptions, Backups } from './backups.ts';

type Stream = TestStream<typeof ClusterBackupRequestSchema, typeof ClusterBackupResponseSchema>;

let dataDir: string;
let leader: FakeMember;
let serving: TestServer;
let client: TestClient;

async function serve(options: Partial<BackupOptions> = {}, member: FakeMember = leader): Promise<void> {
  const backups = factory(
    Backups,
    [Reads, STOPPING],
    (reads, draining) => new Backups({ member, reads, draining, dataDir, storageBytes: () => 1_000, ...options }),
  );
  serving = await TestServer.of(member, { providers: [backups] });
  client = new TestClient(serving.address);
}

beforeEach(() => {
  dataDir = mkdtempSync(join(tmpdir(), 'env-cli-backups-'));
  leader = FakeMember.alone();
});
afterEach(async () => {
  client.close();
  await serving.close();
  assert.equal(readdirSync(dataDir).join(), '');
  rmSync(dataDir, { recursive: true });
  assert.deepEqual(serving.faults, []);
});

function begin(): Stream {
  const stream = client.stream(Cluster, 'backup');
  stream.send({});
  stream.call.end();
  return stream;
}

async function rest(stream: Stream): Promise<ClusterBackupResponse[]> {
  const messages: ClusterBackupResponse[] = [];
  for (let next = await stream.next(); next !== null; next = await stream.next()) messages.push(next);
  return messages;
}

/** Writes more data than all buffers on the way to a client can hold. */
async function load(): Promise<void> {
  for (let i = 0; i < 8; i++) {
    const values = Object.fromEntries(['A', 'B', 'C', 'D'].map((name) => [name, name.repeat(250_000)]));
    await client.call(Environments, 'write', { operations: [setOperation(`big/${i}`, values)] });
  }
}

/** Returns the reason why a backup was refused. */
function reasonOf(stream: Stream): Promise<string> {
  return stream.next().then(
    () => 'begun',
    (error: CallFailed) => error.reason,
  );
}

/** Resolves once the data directory contains no temporary copy. */
async function waitUntilCopiesRemoved(): Promise<void> {
  const changes = watch(dataDir);
  try {
    while (readdirSync(dataDir).length > 0) await new Promise((resolve) => changes.once('change', resolve));
  } finally {
    changes.close();
  }
}

describe('backups for clients', () => {
  test('a backup contains the state of the contacted member at one revision, in chunks of at most 256 KiB, with a checksum', async () => {
    await serve();
    await load();
    const messages = await rest(begin());
    const parts = messages.map(({ part }) => part);
    const chunks = parts.flatMap((part) => (part.case === 'chunk' ? [part.value] : []));
    const bytes = Buffer.concat(chunks);
    expect(parts.map((part) => part.case)).toEqual(['start', ...chunks.map(() => 'chunk'), 'end']);
    expect(Math.max(...chunks.map(({ length }) => length))).toBeLessThanOrEqual(262_144);
    expect(parts[0]?.value).toMatchObject({
      clusterId: 'c1'.repeat(16),
      epoch: 1n,
      revision: 8n,
      sizeBytes: BigInt(bytes.length),
    });
    expect(parts.at(-1)?.value).toMatchObject({ sha256: new Uint8Array(createHash('sha256').update(bytes).digest()) });
    expect(messages.map(({ header }) => header?.revision)).toEqual([8n, ...messages.slice(1).map(() => undefined)]);

    const path = join(dataDir, 'came');
    writeFileSync(path, bytes);
    expect(await checkBackup(path)).toMatchObject({ revision: 8, environments: 8, bytes: bytes.length, memberId: 1 });
    rmSync(path);
  });

  test('a backup of a follower is as fresh as a strong read', async () => {
    await serve();
    await client.call(Environments, 'write', { operations: [setOperation('a', { A: '1' })] });
    const follower = leader.follower(2);
    await client.call(Environments, 'write', { operations: [setOperation('a', { A: '2' })] });
    client.close();
    await serving.close();
    await serve({}, follower);
    const stream = begin();
    setImmediate(() => follower.catchUp());
    const [first] = await rest(stream);
    expect(first?.part.value).toMatchObject({ revision: 2n });
  });
});

describe('limits of backups for clients', () => {
  test('a member creates at most two backups at the same time', async () => {
    await serve();
    await load();
    const streams = [begin(), begin()];
    for (const stream of streams) {
      await stream.next();
      stream.call.pause();
    }
    expect(await reasonOf(begin())).toBe('TOO_MANY_BACKUPS');
    streams[0]!.call.resume();
    await rest(streams[0]!);
    expect(await reasonOf(streams[0]!)).toBe('begun');
    await rest(begin());
    streams[1]!.call.cancel();
    await waitUntilCopiesRemoved();
  });

  test('a cancelled backup and a stopped member leave no temporary copy', async () => {
    await serve();
    await load();
    const cancelled = begin();
    await cancelled.next();
    cancelled.call.pause();
    cancelled.call.cancel();
    await waitUntilCopiesRemoved();
    const cut = begin();
    await cut.next();
    cut.call.pause();
    serving.modules.drain();
    await waitUntilCopiesRemoved();
    cut.call.resume();
    await expect(rest(cut)).rejects.toMatchObject({ reason: 'STOPPING' });
  });

  test('a backup is cancelled and its copy deleted if the client reads nothing for too long', async () => {
    await serve({ stallMs: 20 });
    await load();
    const stream = begin();
    await stream.next();
    stream.call.pause();
    await waitUntilCopiesRemoved();
    stream.call.resume();
    await expect(rest(stream)).rejects.toMatchObject({ reason: 'BACKUP_STALLED' });
    expect(await serving.modules.get(Backups).figures()).toMatchObject({
      backup_streams: 0,
      'backup_streams_total{outcome="failed"}': 1,
    });
  });

  test('a backup is refused if the disk has no space for a copy', async () => {
    await serve({ storageBytes: () => 2 ** 60 });
    await expect(rest(begin())).rejects.toMatchObject({ code: 'RESOURCE_EXHAUSTED', reason: 'BACKUP_NO_ROOM' });
  });

  test('a failed copy is reported as a temporary error', async () => {
    await serve({ dataDir: join(dataDir, 'gone'), storageBytes: () => 0 });
    await expect(rest(begin())).rejects.toMatchObject({ code: 'UNAVAILABLE', reason: 'BACKUP_FAILED' });
  });
});
