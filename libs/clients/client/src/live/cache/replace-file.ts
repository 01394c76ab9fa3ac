import { randomBytes } from 'node:crypto';
import { mkdir, open, readdir, rm, stat, truncate, type FileHandle } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';

import { renameOver, syncDirectoryIfSupported } from '@env-cli/system';

/** Minimum age in milliseconds of temporary files that the client removes. Interrupted writes leave them behind. */
const leftoverAgeMsMin = 10 * 60_000;

/** Replaces a file atomically, with mode 0600. After a power failure, it has either the old or the new content. */
export async function replaceFile(path: string, write: (file: FileHandle) => Promise<void>): Promise<void> {
  try {
    await mkdir(dirname(path), { mode: 0o700 });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    await removeLeftovers(path, leftoverAgeMsMin);
  }
  const temporary = `${path}.${randomBytes(8).toString('hex')}.tmp`;
  try {
    const file = await open(temporary, 'wx', 0o600);
    try {
      await write(file);
      await file.sync();
    } finally {
      await file.close();
    }
    await renameOver(temporary, path);
  } catch (error) {
    await rm(temporary, { force: true });
    throw error;
  }
  await syncDirectoryIfSupported(dirname(path));
}

/** Removes a file with the temporary files of its interrupted writes. It does not return after a power failure. */
export async function removeFile(path: string): Promise<void> {
  try {
    await removeLeftovers(path, 0);
    await rm(path);
    await syncDirectoryIfSupported(dirname(path));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
  }
}

/** Describes a failed write. `isOutdated`: the file has older values than the client, so that the next start must not use it. */
export async function afterFailedWrite(path: string, error: unknown, isOutdated: boolean): Promise<string> {
  const problem = `the cache file ${path} could not be written (${(error as NodeJS.ErrnoException).code ?? 'unknown'})`;
  if (!isOutdated) return problem;
  try {
    // A file in a directory without the right to write can still be emptied.
    await removeFile(path).catch(() => truncate(path));
    return `${problem}, so the next start needs the cluster`;
  } catch {
    return `${problem}. Remove it, because the next start could use its older values`;
  }
}

async function removeLeftovers(of: string, ageMsMin: number): Promise<void> {
  const names = await readdir(dirname(of));
  for (const name of names.filter((each) => each.startsWith(basename(of)) && each.endsWith('.tmp'))) {
    const path = join(dirname(of), name);
    // Another process can rename or remove the file in the meantime.
    const leftover = await stat(path).catch(() => null);
    if (leftover !== null && Math.abs(Date.now() - leftover.mtimeMs) >= ageMsMin) await rm(path, { force: true });
  }
}
