import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import { decodeReadToken, encodeReadToken } from '../../calls/cursors/read-token.ts';
import { Refused } from '../../calls/errors/refusal.ts';
import { PeerRegistry } from '../peers/peer-registry.ts';
import { composeRestoreEntry, epochRandomRange, epochOfRestore, readFirstEntry } from './first-entry.ts';

const id = (byte: number): Uint8Array => new Uint8Array(16).fill(byte);
const members = [
  { memberId: 1, diskId: id(1), address: 'a:7381' },
  { memberId: 2, diskId: id(2), address: 'b:7381' },
];
const wallMs = 1_795_000_000_000;

/** The first entry of a cluster that was restored from a backup. All restores happen in the same millisecond. */
function restoredCluster(backupEpoch = 1) {
  const mark = { clusterId: id(7), epoch: backupEpoch, backupDigest: new Uint8Array(32), members };
  return readFirstEntry(composeRestoreEntry({ ...mark, isDrill: false }, { memberId: 1, startNonce: 1, wallMs }, members));
}

/** Returns the refusal of a token, or its content if it is accepted. */
function refusalOf(take: () => unknown): unknown {
  try {
    return take();
  } catch (error) {
    return (error as Refused).refusal;
  }
}

describe('two restores of one backup in the same moment', () => {
  const far = Number.MAX_SAFE_INTEGER - 4 * epochRandomRange;

  test.each([
    ['with correct clocks', 1],
    ['with clocks that lag behind the epoch of the backup', far],
  ])('two restores of one backup have different epochs, %s', (_why, backupEpoch) => {
    const [one, other] = [restoredCluster(backupEpoch), restoredCluster(backupEpoch)];
    expect(one.clusterId).toEqual(other.clusterId);
    expect(one.epoch).not.toBe(other.epoch);
    expect(Math.min(one.epoch, other.epoch)).toBeGreaterThan(backupEpoch);
  });

  test('two restores of one backup refuse each other’s tokens', () => {
    const [one, other] = [restoredCluster(), restoredCluster()];
    expect(decodeReadToken(one, encodeReadToken(one, 5, 6), 'token').revision).toBe(6);
    expect(refusalOf(() => decodeReadToken(one, encodeReadToken(other, 5, 6), 'token'))).toMatchObject({
      code: 'epoch-changed',
      epoch: other.epoch,
      current: one.epoch,
    });
  });

  test('two restores of one backup refuse each other’s members, even with equal numbers and disks', () => {
    const hello = ({ clusterId, epoch }: ReturnType<typeof restoredCluster>, memberId: number) => ({
      bootstrapId: id(9),
      clusterId,
      epoch,
      memberId,
      diskId: id(memberId),
      apiAddress: '',
      featureLevelMax: 8,
      startNonce: 1,
      firstEntry: new Uint8Array(),
    });
    const [one, other] = [restoredCluster(), restoredCluster()];
    const registry = new PeerRegistry(hello(one, 2));
    registry.update({ members, memberIdLast: 2, featureLevel: 1, replacements: new Map() });
    const found = { term: 0, votedFor: 0, entryTerm: 0, entryIndex: 0 };
    expect(registry.refuse(new PeerRegistry(hello(one, 1)).hello(2, found))).toBeNull();
    expect(registry.refuse(new PeerRegistry(hello(other, 1)).hello(2, found))).toMatchObject({
      // The refused member does not stop, because either cluster may be the wanted one.
      code: 'other-cluster',
      message: expect.stringContaining('One of the two clusters was restored'),
    });
  });
});

test('the epoch of a restore is higher than the one of the backup and of a restore 1.1 seconds earlier', () => {
  const draw = fc.nat(epochRandomRange - 1);
  fc.assert(
    fc.property(
      fc.nat(wallMs),
      fc.nat(2 ** 52),
      fc.integer({ min: 1_100, max: 10 ** 9 }),
      draw,
      draw,
      (ms, high, laterMs, a, b) => {
        expect(epochOfRestore(high, ms, a)).toBeGreaterThan(high);
        // The clocks do not lag behind the epoch of the backup.
        const backup = Math.min(high, ms * 2 ** 11);
        expect(epochOfRestore(backup, ms + laterMs, b)).toBeGreaterThan(epochOfRestore(backup, ms, a));
      },
    ),
  );
  // Epochs of earlier versions were seconds.
  expect(epochOfRestore(1, wallMs, 0)).toBeGreaterThan(wallMs / 1_000);
});
