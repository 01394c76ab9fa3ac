import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { crc32 } from 'node:zlib';

import { installSnapshot } from './install-snapshot.ts';
import { StoreReader } from './store-reader.ts';
import { newSpoolPath, spool, SpoolReader, SpoolReceiver } from './spool.ts';
import { buildState } from './state-directory.ts';
import type { Store } from './store.ts';
import { applyEntry, differenceAfter, openTestState, owner, readPosition } from './testing/fixture.ts';
import { temporaryDirectory } from './testing/temporary.ts';

let leader: string;
let follower: string;
let source: Store;
let target: Store;
beforeEach(async () => {
  [leader, follower] = [temporaryDirectory(), temporaryDirectory()];
  [source, target] = [await openTestState(leader), await openTestState(follower)];
});
afterEach(async () => {
  await source.abandon();
  await target.abandon();
});

function apply(store: Store, from: number, to: number): void {
  for (let index = from; index <= to; index++) store.transact((tables) => applyEntry(tables, index));
}

/** Writes the newest transaction of the source to a spool. */
async function spoolSource(isCompressed = false): Promise<string> {
  const path = newSpoolPath(leader);
  const pin = source.pin();
  try {
    await spool(path, pin.tables, { clusterId: owner.clusterId, position: readPosition(pin.tables), backup: null, isCompressed });
  } finally {
    pin.release();
  }
  return path;
}

describe('a snapshot copies the state to another member', () => {
  test('the copy equals the pinned state, whatever is written during the transfer', async () => {
    apply(source, 1, 4_000);
    apply(target, 1, 10);
    const path = newSpoolPath(leader);
    const pin = source.pin();
    const spooling = spool(path, pin.tables, { clusterId: owner.clusterId, position: readPosition(pin.tables), backup: null });
    apply(source, 4_001, 5_000);
    const { rows, bytes } = await spooling;
    pin.release();
    expect(rows).toBeGreaterThan(4_000);
    expect(bytes).toBeGreaterThan(2 ** 20);

    // Simulates a stream whose chunks do not match the blocks.
    const reader = await SpoolReader.open(path);
    const receiver = await SpoolReceiver.create(newSpoolPath(follower));
    while (receiver.receivedBytes < reader.size) await receiver.append(await reader.readAt(receiver.receivedBytes, 100_000));
    expect((await reader.readAt(reader.size, 10)).length).toBe(0);
    await reader.close();
    await receiver.close();
    expect(readFileSync(receiver.path).equals(readFileSync(path))).toBe(true);

    // Readers of the old state can continue until they are closed.
    const old = new StoreReader(target.path);
    const position = await installSnapshot(follower, receiver.path, { owner, readPosition });
    expect(position.appliedIndex).toBe(4_000);
    expect(old.snapshot((tables) => differenceAfter(tables, 10))).toBeNull();
    await old.close();
    await target.abandon();

    target = await openTestState(follower);
    expect([target.opened.appliedIndex, target.recovered]).toEqual([4_000, false]);
    expect(target.snapshot((tables) => differenceAfter(tables, 4_000))).toBeNull();
    apply(target, 4_001, 4_300);
    expect(target.snapshot((tables) => differenceAfter(tables, 4_300))).toBeNull();
    // The old state is deleted. The caller owns the spool.
    expect(readdirSync(follower).toSorted()).toEqual(['CURRENT', basename(receiver.path), 'state-000002']);
  });

  test('a compressed copy of many blocks is smaller and has the same rows', async () => {
    apply(source, 1, 500);
    const values = Array.from({ length: 12 }, (_, at) => (at % 4 === 0 ? randomBytes(700_000) : Buffer.alloc(at * 200_000, at)));
    source.transact((tables) => values.forEach((value, at) => tables.put('policies', Uint8Array.of(at), value)));
    const path = await spoolSource(true);
    expect(readFileSync(path).length).toBeLessThan(3_000_000);
    await installSnapshot(follower, path, { owner, readPosition });
    await target.abandon();
    target = await openTestState(follower);
    expect(target.snapshot((tables) => differenceAfter(tables, 500))).toBeNull();
    const rows = target.snapshot((tables) => tables.range('policies', { limit: 99 }));
    expect(values.map((value, at) => value.equals(rows[at]!.value))).not.toContain(false);
  });

  test('a copy fails if its store is closed', async () => {
    apply(source, 1, 4_000);
    const pin = source.pin();
    const spooling = spool(newSpoolPath(leader), pin.tables, {
      clusterId: owner.clusterId,
      position: readPosition(pin.tables),
      backup: null,
    });
    await Promise.all([expect(spooling).rejects.toThrow('the pin was released, or its store was closed'), source.abandon()]);
    pin.release();
    expect(source.checkpointDue(1e6)).toBe(false);
  });

  test('a copy fails if it would use disk space that must remain free', async () => {
    apply(source, 1, 10);
    const pin = source.pin();
    const header = { clusterId: owner.clusterId, position: readPosition(pin.tables), backup: null };
    await expect(spool(newSpoolPath(leader), pin.tables, header, Number.MAX_SAFE_INTEGER)).rejects.toThrow(
      /must leave 9007199254740991 bytes of the disk free, but after 0 bytes.*Free space in/,
    );
    pin.release();
  });

  test('an empty state can be copied, and a state with a row larger than a block', async () => {
    const empty = await installSnapshot(follower, await spoolSource(), { owner, readPosition });
    expect(empty.appliedIndex).toBe(0);
    source.transact((tables) => {
      tables.put('sessions', Uint8Array.of(1), new Uint8Array(3_000_000).fill(7));
      tables.put('sessions', Uint8Array.of(2), new Uint8Array());
    });
    await installSnapshot(follower, await spoolSource(), { owner, readPosition });
    await target.abandon();
    target = await openTestState(follower);
    expect(target.snapshot((tables) => tables.range('sessions', { limit: 9 }).map(({ value }) => value.length))).toEqual([
      3_000_000, 0,
    ]);
  });
});

describe('a damaged snapshot is refused, and the old state stays valid', () => {
  test.each([false, true])(
    'a snapshot that was changed, truncated or extended is refused (compressed: %s)',
    async (isCompressed) => {
      apply(source, 1, 60);
      apply(target, 1, 10);
      const whole = readFileSync(await spoolSource(isCompressed));
      const path = newSpoolPath(follower);
      const steps = Array.from({ length: 120 }, (_, i) => Math.floor((i * whole.length) / 120));
      const damages = [
        ...steps.map((at) => Buffer.from(whole).fill(whole.readUInt8(at) ^ 4, at, at + 1)),
        ...steps.map((at) => whole.subarray(0, at)),
        Buffer.concat([whole.subarray(0, whole.length - 21), whole]),
      ];
      for (const damaged of damages) {
        writeFileSync(path, damaged);
        await expect(installSnapshot(follower, path, { owner, readPosition, mapBytes: 2 ** 26 })).rejects.toMatchObject({
          code: 'snapshot-damaged',
        });
      }
      expect(readdirSync(follower).filter((name) => name.startsWith('state-'))).toEqual(['state-000001']);
      apply(target, 11, 20);
      await target.stop();
      target = await openTestState(follower);
      expect(target.snapshot((tables) => differenceAfter(tables, 20))).toBeNull();
    },
  );

  test('a snapshot with a missing row is refused, even if all blocks are intact', async () => {
    apply(source, 1, 60);
    const whole = readFileSync(await spoolSource());
    // Removes the last byte of the second block, which contains the rows, and corrects its length and checksum.
    const first = 8 + whole.readUInt32BE(0);
    const second = whole.readUInt32BE(first);
    const payload = whole.subarray(first + 8, first + 8 + second - 1);
    const head = Buffer.alloc(8);
    head.writeUInt32BE(payload.length, 0);
    head.writeUInt32BE(crc32(payload), 4);
    const path = newSpoolPath(follower);
    writeFileSync(path, Buffer.concat([whole.subarray(0, first), head, payload, whole.subarray(first + 8 + second)]));
    await expect(installSnapshot(follower, path, { owner, readPosition })).rejects.toMatchObject({ code: 'snapshot-damaged' });
  });

  test('a snapshot of another cluster is refused', async () => {
    const other = { ...owner, clusterId: new Uint8Array(16) };
    await expect(installSnapshot(follower, await spoolSource(), { owner: other, readPosition })).rejects.toMatchObject({
      code: 'other-cluster',
    });
  });
});

describe('after a crash during an installation either the old or the new state is valid', () => {
  test('after a crash before the switch the old state is valid, and the new one is removed', async () => {
    apply(target, 1, 10);
    await target.stop();
    await buildState(follower, { owner, readPosition }, async (transact) => transact((tables) => applyEntry(tables, 1)));
    mkdirSync(join(follower, 'state-000003'));
    writeFileSync(join(follower, 'state-000003', 'data.mdb'), 'half');
    writeFileSync(join(target.path, '.new-0123'), 'never renamed');
    target = await openTestState(follower);
    expect(target.opened.appliedIndex).toBe(10);
    expect(readdirSync(follower).toSorted()).toEqual(['CURRENT', 'state-000001']);
    expect(readdirSync(target.path).toSorted()).toEqual(['CHECKPOINT', 'data.mdb', 'lock.mdb']);
  });

  test('after a crash after the switch the new state is valid, and the old one is removed', async () => {
    apply(source, 1, 500);
    apply(target, 1, 10);
    await target.abandon();
    const path = await spoolSource();
    await installSnapshot(follower, path, { owner, readPosition });
    expect(existsSync(join(follower, 'state-000001'))).toBe(true);
    target = await openTestState(follower);
    expect(target.opened.appliedIndex).toBe(500);
    expect(existsSync(join(follower, 'state-000001'))).toBe(false);
  });
});

describe('a state without CURRENT', () => {
  test('a state with applied entries but without CURRENT is refused, and accepted after its name was written', async () => {
    apply(target, 1, 10);
    await target.stop();
    rmSync(join(follower, 'CURRENT'));
    await expect(openTestState(follower)).rejects.toMatchObject({ code: 'current-missing' });
    writeFileSync(join(follower, 'CURRENT'), 'state-000009\n');
    await expect(openTestState(follower)).rejects.toThrow('If one of state-000001 is intact, write its name into this file.');
    writeFileSync(join(follower, 'CURRENT'), 'state-000001');
    target = await openTestState(follower);
    expect(target.opened.appliedIndex).toBe(10);
  });

  test('an empty state that a crash left behind is created again', async () => {
    await target.stop();
    rmSync(join(follower, 'CURRENT'));
    mkdirSync(join(follower, 'state-000002'));
    target = await openTestState(follower);
    expect(target.opened.appliedIndex).toBe(0);
    expect(readdirSync(follower).toSorted()).toEqual(['CURRENT', 'state-000003']);
  });
});
