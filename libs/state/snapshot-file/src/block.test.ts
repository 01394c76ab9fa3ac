import { tableNames } from '@env-cli/keyspace';
import { describe, expect, test } from '@jest/globals';
import { crc32 } from 'node:zlib';

import { frame, headerPayload, readBlock, RowsPayload, trailerPayload } from './block.ts';

const clusterId = new Uint8Array(16).fill(0xc1);
const position = { appliedIndex: 300, appliedTerm: 4, revision: 70_000, stateHashes: Uint8Array.of(1, 2, 3) };
const backup = { takenAtMs: 1_795_000_000_000, memberId: 3, version: '0.1.0' };

function rows(): Uint8Array {
  const payload = new RowsPayload();
  payload.add('environments', Uint8Array.of(7), Uint8Array.of(8, 9));
  payload.add('meta', Uint8Array.of(1), new Uint8Array());
  return payload.take();
}

const tablesHex =
  '070c656e7669726f6e6d656e7473076368616e676573076d6972726f7273066f7574626f780a64656c697665726965730873657373696f6e73046d657461';
/** The tables of a state without access rules. */
const tables = tableNames.slice(0, 7);
const positionHex = `${'c1'.repeat(16)}000000000000012c0000000000000004000000000001117003010203`;
const written = {
  'header of a snapshot': [
    headerPayload({ clusterId, position, backup: null }, tables),
    `0108656e76636c69534e0001${positionHex}${tablesHex}`,
  ],
  'header of a backup': [
    headerPayload({ clusterId, position, backup }, tables),
    `0108656e76636c69424b0001${positionHex}000001a1ee565e000000000305302e312e30${tablesHex}`,
  ],
  rows: [rows(), '0200010702080906010100'],
  trailer: [trailerPayload({ rows: 2, sum: 0xdead_beef }), '030000000000000002deadbeef'],
} as const;

describe('snapshots and backups have format 1', () => {
  // Backups are kept for years. If this test fails, the format has changed: increase its number and keep support for this one.
  test.each(Object.entries(written))('the encoding is unchanged: %s', (_what, [payload, hex]) => {
    expect(Buffer.from(payload).toString('hex')).toBe(hex);
  });

  test('a block has a length and a checksum, and is readable', () => {
    for (const [payload] of Object.values(written)) {
      const framed = frame(payload);
      const view = new DataView(framed.buffer);
      expect([view.getUint32(0), view.getUint32(4)]).toEqual([payload.length, crc32(payload)]);
    }
    const header = frame(written['header of a backup'][0]);
    const read = readBlock(header.subarray(0, 8), header.subarray(8), []);
    expect(read).toMatchObject({ kind: 'header', header: { clusterId, position, backup } });
    // A version with fewer tables numbered them differently.
    const block = frame(rows());
    expect(
      readBlock(block.subarray(0, 8), block.subarray(8), [
        'meta',
        'changes',
        'mirrors',
        'outbox',
        'deliveries',
        'sessions',
        'environments',
      ]),
    ).toMatchObject({
      rows: [{ table: 'meta' }, { table: 'environments' }],
    });
    expect(() => readBlock(block.subarray(0, 8), block.subarray(8), ['environments'])).toThrow('a row of an unknown table');
  });
});
