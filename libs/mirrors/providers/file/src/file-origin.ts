import { dirname } from 'node:path';

import type { ObservedKey } from '@env-cli/mirroring';

import type { Disk } from './disk.ts';
import { fileFormats } from './format.ts';
import { folderNote, foldersOf, stampName } from './names.ts';
import type { Tree } from './tree.ts';

/** Longest time between the creation of a file and its confirmation in the manifest, in milliseconds. Both belong to one call. */
const confirmationMsMax = 3_000;

/** Whether the disk shows that a mirror created a file whose stamps have no origin. */
export async function wasCreated(disk: Disk, tree: Tree, { key, stamps }: ObservedKey, sinceMs: number): Promise<boolean> {
  if (stamps.length === 1) return isFirstWrite(disk, tree, key);
  // The first file is replaced. Such mirrors adopted only equal bytes, and the other formats start with a comment that only a mirror writes.
  if (!key.endsWith(fileFormats.json.extension)) return true;
  const folder = foldersOf(key).at(-1);
  if (folder !== undefined && (await disk.stat(tree.manifestPathOf(folderNote(folder)))) !== null) return true;
  const createdMs = (await disk.stat(dirname(tree.pathOf(key))))?.createdMs ?? null;
  return createdMs !== null && createdMs >= sinceMs;
}

/** A mirror creates the manifest, the file and the entry in this order, and gives the last two the same mode. */
async function isFirstWrite(disk: Disk, tree: Tree, key: string): Promise<boolean> {
  const manifest = await disk.stat(tree.manifestPathOf(''));
  const file = await disk.stat(tree.pathOf(key));
  const entry = await disk.stat(tree.manifestPathOf(stampName(key)));
  if (file === null || entry === null || file.access.mode !== entry.access.mode) return false;
  return file.modifiedMs >= (manifest?.createdMs ?? 0) && Math.abs(entry.modifiedMs - file.modifiedMs) <= confirmationMsMax;
}
