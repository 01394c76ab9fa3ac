import { readFile, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';

import type { StoredFile } from './backup-store.ts';
import { DirectoryStore } from './directory-store.ts';
import { ObjectStore } from './object-store.ts';
import type { StoreSettings } from './open-bucket.ts';
import { parseStoreUrl } from './store-url.ts';
import { temporaryFolder } from './temporary-folder.ts';

interface FileSelection {
  /** The path or URL of one backup. */
  readonly backup: string;
  /** Selects the files by the start of their names. */
  readonly start: string;
  readonly settings: StoreSettings;
}

/** Calls `work` with the files in the directory or prefix of a backup. `read` returns a whole file, so check its size first. */
export async function withFilesBeside(
  { backup, start, settings }: FileSelection,
  work: (files: readonly StoredFile[], read: (file: StoredFile) => Promise<Buffer>) => Promise<void>,
): Promise<void> {
  const url = parseStoreUrl(backup);
  if (url === null) {
    const directory = new DirectoryStore(dirname(backup));
    return work(await directory.list(start), ({ name }) => readFile(directory.locationOf(name)));
  }
  const { signal } = new AbortController();
  const store = new ObjectStore({ ...url, path: url.path.slice(0, -1) }, settings);
  const folder = await temporaryFolder();
  const path = join(folder.path, 'download');
  try {
    await work(await store.list(start, signal), async (file) => {
      await rm(path, { force: true });
      await store.download(file, path, signal);
      return readFile(path);
    });
  } finally {
    store.close();
    folder.remove();
  }
}
