import { expect, test } from '@jest/globals';

import { describeWhere, linuxMissing } from '../../../../test/support/capability.ts';
import { asPlatform } from '../../../../test/support/platform.ts';
import { syncDirectory, syncDirectoryAsync, syncDirectoryIfSupported } from './sync-directory.ts';

// fsync of a folder on procfs returns EINVAL, as on some network shares.
describeWhere('a share that cannot sync folders', linuxMissing, () => {
  test('a share that cannot sync folders is usable for backups, but not for data', async () => {
    await expect(syncDirectoryIfSupported('/proc')).resolves.toBeUndefined();
    await expect(syncDirectoryAsync('/proc')).rejects.toThrow('EINVAL');
  });
});

test.each([syncDirectory, syncDirectoryAsync, syncDirectoryIfSupported])(
  '%p opens the folder, except on Windows',
  async (sync) => {
    await expect(asPlatform('darwin', () => sync('/nowhere'))).rejects.toThrow('ENOENT');
    await expect(asPlatform('win32', () => sync('/nowhere'))).resolves.toBeUndefined();
  },
);
