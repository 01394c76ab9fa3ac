import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';

import {
  BackupReader,
  BackupRefused,
  checkBackup,
  frame,
  RowsPayload,
  type SnapshotRow,
  trailerPayload,
} from '@env-cli/snapshot-file';
import { metaKeys } from '@env-cli/keyspace';
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import { useFolder } from '../../../../../test/kit/folder.ts';
import { fuzz, mutated } from '../../../../../test/support/fuzz.ts';
import { setProposal, testDeadline } from '../../member/testing/test-members.ts';
import { FakeMember } from '../../testing/fake-member.ts';
import { restoreMember } from './restore-member.ts';

const folder = useFolder();
const path = join(folder, 'backup');
const dataDir = join(folder, 'data');

const member = FakeMember.alone();
for (let at = 0; at < 3; at++) await member.propose(setProposal(`shop/${at % 2}`, `V${at}`, 'value'), testDeadline());
await member.backUp(path);
const intact = readFileSync(path);
const header = intact.subarray(8, 8 + intact.readUInt32BE(0));
const reader = await BackupReader.open(path);
const rows: SnapshotRow[] = [];
for await (const block of reader.rows()) rows.push(...block);
await reader.close();

const payload = new RowsPayload();

function blockOf(some: readonly SnapshotRow[]): Uint8Array {
  for (const { table, key, value } of some) payload.add(table, key, value);
  return payload.take().slice();
}

/** A file with correct checksums, so that the reader gets to the damaged content. */
function fileOf(headerBlock: Uint8Array, rowsBlock: Uint8Array): Buffer {
  const body = Buffer.concat([frame(headerBlock), frame(rowsBlock)]);
  return Buffer.concat([body, frame(trailerPayload({ rows: rows.length, sum: crc32(body) }))]);
}

const withDamagedRow = rows.flatMap((row, at) =>
  (['key', 'value'] as const).map((part) =>
    mutated(fc.constant(row[part])).map((bytes) => fileOf(header, blockOf(rows.with(at, { ...row, [part]: bytes })))),
  ),
);
/** Damaged backups. */
const files = fc.oneof(
  mutated(fc.constant(intact)),
  mutated(fc.constant(header)).map((bytes) => fileOf(bytes, blockOf(rows))),
  mutated(fc.constant(blockOf(rows))).map((bytes) => fileOf(header, bytes)),
  { arbitrary: fc.oneof(...withDamagedRow), weight: 5 },
);

/** Rejects with any other error than a refusal. */
async function isAccepted(work: Promise<unknown>): Promise<boolean> {
  try {
    await work;
    return true;
  } catch (error) {
    if (error instanceof BackupRefused) return false;
    throw error;
  }
}

fuzz(
  'the verification of any file returns the environments of the backup, or a refusal',
  files,
  async (file) => {
    writeFileSync(path, file);
    const checked = checkBackup(path);
    expect((await isAccepted(checked)) ? (await checked).environments : 2).toBe(2);
  },
  300,
);

fuzz(
  'a restore refuses each file that the verification refuses, and then leaves no files',
  files,
  async (file) => {
    writeFileSync(path, file);
    rmSync(dataDir, { recursive: true, force: true });
    const members = [{ memberId: 1, address: '127.0.0.1:1' }];
    const isRestored = await isAccepted(restoreMember({ from: path, dataDir, memberId: 1, members, mapBytes: 2 ** 24 }));
    expect(existsSync(dataDir)).toBe(isRestored);
    expect(isRestored && !(await isAccepted(checkBackup(path)))).toBe(false);
  },
  20,
);

test('a backup with a row in an unknown format is refused, and breaks no invariant', async () => {
  const at = rows.findIndex(({ table, key }) => table === 'meta' && Buffer.from(key).equals(metaKeys.progress));
  writeFileSync(path, fileOf(header, blockOf(rows.with(at, { ...rows[at]!, value: rows[at]!.value.with(0, 99) }))));
  await expect(checkBackup(path)).rejects.toMatchObject({ code: 'backup-foreign' });
});
