import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, test } from '@jest/globals';

import { describeWhere, linuxMissing, rootMissing } from '../../../../../test/support/capability.ts';
import { nodeDisk } from './disk.ts';

// On procfs, fsync of a folder returns EINVAL, as on some network shares.
describeWhere('a target on a share that cannot sync folders', linuxMissing, () => {
  test('a mirror can write to a share that cannot sync folders', async () => {
    await expect(nodeDisk.syncFolder('/proc')).resolves.toBeUndefined();
  });
});

test('the sync of a folder that does not exist fails', async () => {
  await expect(nodeDisk.syncFolder('/nowhere')).rejects.toThrow(/ENOENT/);
});

describeWhere('a member that cannot give a file to another user', rootMissing, () => {
  test('the owner of an adopted file changes only if all users can read the file', async () => {
    process.seteuid!(65_534);
    const folder = mkdtempSync(join(tmpdir(), 'env-cli-owner-'));
    try {
      const create = (name: string, mode: number) =>
        nodeDisk.create(join(folder, name), Uint8Array.of(1), { mode, uid: 1_234, gid: 5_678 });
      await expect(create('private', 0o640)).rejects.toThrow('cannot keep the owner 1234:5678');
      await create('public', 0o644);
      expect(readdirSync(folder)).toEqual(['public']);
    } finally {
      process.seteuid!(0);
      rmSync(folder, { recursive: true });
    }
  });
});
