import { dirname, join } from 'node:path';

import { TargetError } from '@env-cli/outbox';

import type { Disk } from './disk.ts';
import { folderNote, foldersOf, manifestFolder } from './names.ts';

/** The folder of a target and its subfolders. Symbolic links inside it are never followed, so nothing outside can be changed. */
export class Tree {
  readonly #root: string;
  readonly #disk: Disk;

  constructor(root: string, disk: Disk) {
    this.#root = root;
    this.#disk = disk;
  }

  /** The absolute path of a file in the target. */
  pathOf(file: string): string {
    return join(this.#root, file);
  }

  /** The absolute path of a name in the manifest folder. */
  manifestPathOf(name: string): string {
    return join(this.#root, manifestFolder, name);
  }

  /**
   * Whether all parent folders of a file exist. Throws {@link TargetError} (`refused`) if one of them is not a folder, because
   * the content behind a link does not belong to the mirror.
   */
  async reaches(file: string): Promise<boolean> {
    for (const folder of foldersOf(file)) {
      if (!(await this.#isFolder(this.pathOf(folder)))) return false;
    }
    return true;
  }

  /** Creates the folder of the target and the manifest folder with mode 0700. */
  async makeRoot(): Promise<void> {
    // The folder itself can be a symbolic link, because the operator named it.
    await this.#disk.makeRoot(this.#root);
    if (await this.#disk.makeFolder(this.manifestPathOf(''))) await this.#disk.syncFolder(this.#root);
    await this.hasManifest();
  }

  /** Whether the manifest folder exists. Throws {@link TargetError} (`refused`) if another file has its name. */
  hasManifest(): Promise<boolean> {
    return this.#isFolder(this.manifestPathOf(''));
  }

  /** Creates the parent folders of a file, and notes which of them the mirror created. */
  async makeFoldersOf(file: string): Promise<void> {
    for (const folder of foldersOf(file)) {
      const path = this.pathOf(folder);
      if (await this.#disk.makeFolder(path)) {
        await this.#disk.syncFolder(dirname(path));
        // The note must follow the folder. Otherwise it could refer to a folder that another program creates later.
        const note = this.manifestPathOf(folderNote(folder));
        if ((await this.#disk.stat(note)) === null) await this.#disk.create(note, new Uint8Array());
      }
      // Checked before anything is created inside, because a link would lead out of the target.
      if (!(await this.#isFolder(path))) throw new TargetError('conflict', `another program removed ${path}`);
    }
  }

  /** Removes empty parent folders of a file that the mirror created. */
  async removeFoldersOf(file: string): Promise<void> {
    for (const folder of foldersOf(file).toReversed()) {
      const note = this.manifestPathOf(folderNote(folder));
      if ((await this.#disk.stat(note)) === null) return;
      if (!(await this.#disk.removeFolder(this.pathOf(folder)))) return;
      await this.#disk.syncFolder(dirname(this.pathOf(folder)));
      await this.#disk.unlink(note);
    }
  }

  /** Returns false if the path does not exist. */
  async #isFolder(path: string): Promise<boolean> {
    const status = await this.#disk.stat(path);
    if (status === null || status.kind === 'folder') return status !== null;
    const what = status.kind === 'file' ? 'a file' : 'a symbolic link or a special file';
    throw new TargetError('refused', `${path} is ${what}, but it must be a folder: move it to another place`);
  }
}
