import type { ClusterFolder } from '../../../cluster-folder/cluster-folder.ts';
import { refusedError } from '../../../errors/cli-error.ts';
import { readOwnPackage, writeMemberPackages } from '../upgrade/folder-packages.ts';
import { unitEdits, unitOf } from '../upgrade/unit-merge.ts';
import { levelOf } from '../upgrade/way-back.ts';
import { type Package, packagePathOf, readPackage } from '../wanted-state.ts';

/** Gives the package of this program to a folder whose own one is too old for the data. */
export interface PackageUpdate {
  readonly package: Package;
  /** For the plan. */
  readonly line: string;
  /** Can be repeated. */
  readonly write: () => void;
}

/**
 * Null if the folder can install members for this feature level. It cannot after an upgrade by hand, or with another copy of the
 * folder. `cluster upgrade` is no remedy then, because it needs all machines.
 */
export function packageUpdateFor(folder: ClusterFolder, level: number): PackageUpdate | null {
  const outdated = folder.members
    .map((member) => readPackage(packagePathOf(folder, member)))
    .find(({ version }) => levelOf(version) < level);
  if (outdated === undefined) return null;
  const own = readOwnPackage();
  if (levelOf(own.version) < level)
    throw refusedError(
      `the data has feature level ${level}, which version ${own.version} cannot read. Nothing was changed. Install version 0.${level}.0 or a newer one on this machine`,
    );
  return {
    package: own,
    line: `The folder gets version ${own.version}, because its version ${outdated.version} cannot read feature level ${level}.`,
    write: () => {
      folder.write(unitEdits(folder, unitOf(outdated), own).edits);
      writeMemberPackages(folder, own);
    },
  };
}
