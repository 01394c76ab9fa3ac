import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { env } from 'node:process';

import { describe, expect, test } from '@jest/globals';
import { incarnationsMax, type PeerDisk, type DiskClaims } from '@env-cli/replica';
import { ByteWriter } from '@env-cli/support';

import { encodeIdentity, readIdentity } from './directory-identity.ts';
import { encodeRepaired, forgetRepaired, readRepaired, repairedFileName, writeRepaired } from './repaired-file.ts';
import { encodeSeenDisks, readSeenDisks, seenDisksFileName, writeSeenDisks } from './seen-disks-file.ts';
import { LmdbEnvironment } from './lmdb-environment.ts';
import { openTestState, owner } from './testing/fixture.ts';
import { temporaryDirectory } from './testing/temporary.ts';

const claims = (n: number): DiskClaims => ({ term: n + 2, votedFor: n % 4, entryTerm: n, entryIndex: 100 * n });
const disks: readonly PeerDisk[] = [
  { diskId: new Uint8Array(16).fill(2), earlier: claims(1), incarnations: [{ startNonce: 7, claimed: claims(2) }] },
  { diskId: new Uint8Array(16).fill(3), earlier: claims(0), incarnations: [] },
];

const keyOf = (n: number): Uint8Array => new ByteWriter().ascii(`default\0shop/${n}`).take();

/** The keys and values of the table `buffer` with two runs, of which the second contains a marker. */
async function writeBufferSample(): Promise<Uint8Array> {
  const store = await openTestState(temporaryDirectory());
  store.transact((tables) => {
    for (const n of [1, 2, 3]) tables.put('environments', keyOf(n), new Uint8Array(4 * n).fill(n));
  });
  store.transact((tables) => tables.remove('environments', keyOf(2)));
  const environment = new LmdbEnvironment(store.path, { mapBytes: 2 ** 30 });
  const rows = new ByteWriter();
  for (const { key, value } of environment.tables.buffer.getRange({ start: Uint8Array.of(0) })) rows.bytes(key).bytes(value);
  await environment.close();
  await store.abandon();
  return rows.take();
}

/** One file for each format version. Add files for new formats; never change an existing one. */
const samples = {
  'identity-2-forming.bin': encodeIdentity({ ...owner, clusterId: null }),
  'identity-2-founded.bin': encodeIdentity(owner),
  'seen-disks-1.bin': encodeSeenDisks(disks),
  'repaired-1.bin': encodeRepaired(1_234),
} as const;

function golden(name: string): URL {
  return new URL(`./golden/${name}`, import.meta.url);
}

if (env['GOLDEN'] === 'write') for (const [name, bytes] of Object.entries(samples)) writeFileSync(golden(name), bytes);

describe('the encoding of small files never changes', () => {
  test.each(Object.entries(samples))('the encoding is unchanged: %s', (name, bytes) => {
    expect(Buffer.from(bytes).toString('hex')).toBe(readFileSync(golden(name)).toString('hex'));
  });
});

test('the encoding of the write buffer never changes, including the hashes in its filters', async () => {
  const bytes = await writeBufferSample();
  if (env['GOLDEN'] === 'write') writeFileSync(golden('write-buffer-1.bin'), bytes);
  expect(Buffer.from(bytes).toString('hex')).toBe(readFileSync(golden('write-buffer-1.bin')).toString('hex'));
});

describe('small files of every earlier format are readable', () => {
  test('an identity is readable, with and without a cluster id', () => {
    const directory = temporaryDirectory();
    for (const [name, clusterId] of [
      ['identity-2-forming.bin', null],
      ['identity-2-founded.bin', owner.clusterId],
    ] as const) {
      writeFileSync(join(directory, 'identity'), readFileSync(golden(name)));
      expect(readIdentity(directory)).toEqual({ ...owner, clusterId });
    }
  });

  test('the recorded disk claims are readable', () => {
    const directory = temporaryDirectory();
    writeFileSync(join(directory, seenDisksFileName), readFileSync(golden('seen-disks-1.bin')));
    expect(readSeenDisks(directory)).toEqual({ disks, problem: null });
  });

  test('the record of a repair is readable', () => {
    const directory = temporaryDirectory();
    writeFileSync(join(directory, repairedFileName), readFileSync(golden('repaired-1.bin')));
    expect(readRepaired(directory)).toBe(1_234);
  });
});

describe('the record of a repair', () => {
  test('the record of a repair exists until it is deleted, and a damaged one is ignored', () => {
    const directory = temporaryDirectory();
    expect(readRepaired(directory)).toBe(0);
    writeRepaired(directory, 77);
    expect(readRepaired(directory)).toBe(77);
    const bytes = encodeRepaired(77);
    for (let at = 0; at < bytes.length; at++) {
      const changed = Uint8Array.from(bytes);
      changed[at]! ^= 0x10;
      for (const damaged of [changed, bytes.subarray(0, at)]) {
        writeFileSync(join(directory, repairedFileName), damaged);
        expect(readRepaired(directory)).toBe(0);
      }
    }
    writeRepaired(directory, 77);
    forgetRepaired(directory);
    expect(readRepaired(directory)).toBe(0);
  });
});

describe('the recorded disk claims', () => {
  test('the recorded disk claims are empty without a file, and else equal the saved ones', async () => {
    const directory = temporaryDirectory();
    expect(readSeenDisks(directory)).toEqual({ disks: [], problem: null });
    await writeSeenDisks(directory, disks);
    expect(readSeenDisks(directory).disks).toEqual(disks);
  });

  test('a damaged file of disk claims is ignored and reported', () => {
    const directory = temporaryDirectory();
    const bytes = Buffer.from(encodeSeenDisks(disks));
    for (let at = 0; at < bytes.length; at++) {
      const changed = Uint8Array.from(bytes).fill(bytes.readUInt8(at) ^ 0x10, at, at + 1);
      for (const damaged of [changed, bytes.subarray(0, at)]) {
        writeFileSync(join(directory, seenDisksFileName), damaged);
        expect(readSeenDisks(directory)).toEqual({ disks: [], problem: expect.stringContaining('it cannot be read') });
      }
    }
    const tooMany = { ...disks[0]!, incarnations: Array.from({ length: incarnationsMax + 1 }, () => disks[0]!.incarnations[0]!) };
    writeFileSync(join(directory, seenDisksFileName), encodeSeenDisks([tooMany]));
    expect(readSeenDisks(directory).problem).toContain(
      `it contains ${incarnationsMax + 1} elements, but the maximum is ${incarnationsMax}`,
    );
  });
});
