import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { type FileHandle, link, open, unlink } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';

import { renameOver, syncDirectoryIfSupported } from '@env-cli/system';

import { refusedError } from '../errors/cli-error.ts';

/**
 * Creates a file that only its owner can read. The file appears under its name when all data is on disk, or not at all. An existing file is
 * replaced only with `replace`.
 */
export async function createFile(
  path: string,
  { replace }: { readonly replace: boolean },
  write: (append: (bytes: Uint8Array) => Promise<void>) => Promise<void>,
): Promise<void> {
  if (!replace && existsSync(path)) throw fileExistsError(path);
  const temporary = join(dirname(path), `.new-${basename(path)}-${randomBytes(6).toString('hex')}`);
  const file = await withDiskErrors(path, () => open(temporary, 'wx', 0o600));
  try {
    try {
      await write((bytes) => withDiskErrors(path, () => appendAll(file, bytes)));
      await withDiskErrors(path, () => file.sync());
    } finally {
      await file.close();
    }
    await withDiskErrors(path, () => moveIntoPlace(temporary, path, replace));
  } catch (error) {
    await unlink(temporary).catch(() => undefined);
    throw error;
  }
}

async function appendAll(file: FileHandle, bytes: Uint8Array): Promise<void> {
  for (let at = 0; at < bytes.length;) at += (await file.write(bytes, at, bytes.length - at)).bytesWritten;
}

async function moveIntoPlace(temporary: string, path: string, replace: boolean): Promise<void> {
  if (replace) {
    await renameOver(temporary, path);
  } else {
    try {
      // Unlike a rename, a link never replaces a file that another process has created in the meantime.
      await link(temporary, path);
      await unlink(temporary);
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      if (code === 'EEXIST') throw fileExistsError(path);
      // The file system does not support links.
      if (code !== 'EPERM' && code !== 'ENOTSUP' && code !== 'ENOSYS') throw error;
      await renameOver(temporary, path);
    }
  }
  await syncDirectoryIfSupported(dirname(path));
}

function fileExistsError(path: string): Error {
  return refusedError(`${path} already exists and was not changed. Choose another name, or replace the file with --force.`);
}

async function withDiskErrors<T>(path: string, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    const { code, errno } = error as NodeJS.ErrnoException;
    if (errno === undefined) throw error;
    throw refusedError(
      `cannot write ${path} (${String(code)}). The incomplete file was removed. Check the directory, its permissions and its free space.`,
    );
  }
}
