import { readdir, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';

import type { Removal } from '@env-cli/provider-common';
import { renameOver, syncDirectoryIfSupported } from '@env-cli/system';

import type { BackupStore, StoredFile } from './backup-store.ts';

/** Backups in a directory. A new file must already be synced, and on the same file system. */
export class DirectoryStore implements BackupStore {
  readonly location: string;

  constructor(path: string) {
    this.location = path;
  }

  locationOf(name: string): string {
    return join(this.location, name);
  }

  async list(start: string): Promise<StoredFile[]> {
    const files: StoredFile[] = [];
    for (const name of await readdir(this.location)) {
      if (!name.startsWith(start)) continue;
      try {
        const stats = await stat(this.locationOf(name));
        if (stats.isFile()) files.push({ name, bytes: stats.size });
      } catch (error) {
        // Another member can delete a file of a shared directory.
        if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
      }
    }
    return files;
  }

  async add(name: string, path: string): Promise<void> {
    await renameOver(path, this.locationOf(name));
    await syncDirectoryIfSupported(this.location);
  }

  async remove(name: string): Promise<Removal> {
    await rm(this.locationOf(name), { force: true });
    return 'deleted';
  }

  listHidden(): Promise<StoredFile[]> {
    return Promise.resolve([]);
  }

  expiresHidden(): Promise<boolean> {
    return Promise.resolve(false);
  }

  close(): void {}
}
