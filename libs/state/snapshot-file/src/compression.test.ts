import { randomBytes } from 'node:crypto';
import { brotliCompressSync } from 'node:zlib';
import { tableNames } from '@env-cli/keyspace';
import { expect, test } from '@jest/globals';

import { type CompressedRows, compressRows, decompressRows, frame, readBlock, trailerPayload } from './block.ts';

const rows = Uint8Array.of(2, 0, 1, 7, 2, 8, 9);
const headOf = (payload: Uint8Array): Uint8Array => frame(payload).subarray(0, 8);

test('a compressed block of format 2 stays readable', async () => {
  const block = frame(Uint8Array.of(4, ...headOf(rows), 0x0b, 0x03, 0x80, ...rows, 0x03));
  const read = readBlock(block.subarray(0, 8), block.subarray(8), tableNames) as CompressedRows;
  expect(await decompressRows(read, tableNames)).toEqual([
    { table: 'environments', key: Uint8Array.of(7), value: Uint8Array.of(8, 9) },
  ]);
});

test('rows that do not become smaller stay uncompressed', async () => {
  const payload = randomBytes(100_000);
  expect(await compressRows(payload)).toBe(payload);
});

const trailer = trailerPayload({ rows: 0, sum: 0 });

test.each([
  ['data that is not Brotli', headOf(rows), rows, 'cannot be decompressed'],
  ['more bytes than announced', headOf(rows), brotliCompressSync(new Uint8Array(100_000)), 'cannot be decompressed'],
  ['fewer bytes than announced', headOf(rows), brotliCompressSync(rows.subarray(1)), 'cannot be decompressed'],
  ['a length above the limit', new Uint8Array(8).fill(0xff), brotliCompressSync(rows), 'a block of 4294967295 bytes'],
  ['changed rows', headOf(rows), brotliCompressSync(rows.with(6, 0)), 'wrong checksum'],
  ['another kind of block', headOf(trailer), brotliCompressSync(trailer), 'without rows'],
])('a compressed block with %s is refused', async (_what, head, bytes, message) => {
  await expect(decompressRows({ kind: 'compressed', head, bytes }, tableNames)).rejects.toThrow(message);
});
