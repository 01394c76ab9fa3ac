import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync, zstdCompressSync } from 'node:zlib';

import { expect, test } from '@jest/globals';

import { useFolder } from '../../../../test/kit/folder.ts';
import { checkBackup } from './backup-reader.ts';

const folder = useFolder();

test.each([
  ['gzip', gzipSync],
  ['zstd', zstdCompressSync],
])('a backup that is compressed with %s is refused with the command that decompresses it', async (program, compress) => {
  const path = join(folder, 'my backup');
  writeFileSync(path, compress('content'));
  await expect(checkBackup(path)).rejects.toMatchObject({
    code: 'backup-foreign',
    message: expect.stringMatching(`it is compressed with ${program}. .* ${program} -dc < "${path}" > decompressed.backup`),
  });
});

test('a backup in a pipe or on standard input is refused with the advice to write it to a file', async () => {
  const pipe = join(folder, 'pipe');
  execFileSync('mkfifo', [pipe]);
  for (const path of [pipe, '-'])
    await expect(checkBackup(path)).rejects.toThrow(/it is a pipe or a device.*Write the backup to a file/);
});
