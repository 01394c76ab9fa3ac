import { closeSync, fsyncSync, openSync } from 'node:fs';
import { open } from 'node:fs/promises';

/** Windows refuses the call with EPERM. NTFS journals the names itself. */
const syncsDirectories = (): boolean => process.platform !== 'win32';

/** Makes creations, renames and removals in a directory durable. */
export function syncDirectory(path: string): void {
  if (!syncsDirectories()) return;
  const directory = openSync(path, 'r');
  try {
    fsyncSync(directory);
  } finally {
    closeSync(directory);
  }
}

/** {@link syncDirectory} without blocking the event loop. */
export async function syncDirectoryAsync(path: string): Promise<void> {
  if (!syncsDirectories()) return;
  const directory = await open(path, 'r');
  try {
    await directory.sync();
  } finally {
    await directory.close();
  }
}

/**
 * Also accepts network shares and shared folders of virtual machines that cannot sync a directory. A crash can lose the newest
 * names there. Do not use this for a data directory: a member must stop if its file names are not durable.
 */
export async function syncDirectoryIfSupported(path: string): Promise<void> {
  try {
    await syncDirectoryAsync(path);
  } catch (error) {
    if (!['EINVAL', 'ENOTSUP'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error;
  }
}
