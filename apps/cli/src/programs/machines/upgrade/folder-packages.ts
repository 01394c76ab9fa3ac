import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

import { renameOverSync } from '@env-cli/system';

import type { ClusterFolder } from '../../../cluster-folder/cluster-folder.ts';
import { refusedError } from '../../../errors/cli-error.ts';
import { OwnPackage } from '../init/own-package.ts';
import { type Package, readPackage } from '../wanted-state.ts';

export function readOwnPackage(): Package {
  const copy = mkdtempSync(join(tmpdir(), 'env-cli-package-'));
  try {
    new OwnPackage().copyTo(copy);
    return readPackage(copy);
  } finally {
    rmSync(copy, { recursive: true, force: true });
  }
}

/** After a kill, the directory has a whole package or is absent. */
export function writePackage(folder: ClusterFolder, directory: string, { files }: Package): void {
  const work = folder.pathOf('.package');
  try {
    rmSync(work, { recursive: true, force: true });
    for (const [file, bytes] of Object.entries(files)) {
      const path = join(work, 'new', file);
      mkdirSync(dirname(path), { recursive: true });
      writeFileSync(path, bytes);
    }
    if (folder.has(directory)) renameOverSync(folder.pathOf(directory), join(work, 'old'));
    renameOverSync(join(work, 'new'), folder.pathOf(directory));
    rmSync(work, { recursive: true });
  } catch (error) {
    throw refusedError(
      `cannot write ${folder.pathOf(directory)} (${(error as Error).message}). Check the disk, and run the command again`,
    );
  }
}

/** The scripts belong to their package. */
export function writeMemberPackages(folder: ClusterFolder, wanted: Package): void {
  for (const { name } of folder.members) {
    writePackage(folder, `${name}/package`, wanted);
    writeFileSync(folder.pathOf(`${name}/install`), wanted.files['deploy/machine/install']!, { mode: 0o700 });
  }
}
