import { dirname } from 'node:path';

import { isOwn, type ObservedKey, type Stamp, type Step } from '@env-cli/mirroring';
import { TargetError } from '@env-cli/outbox';
import { changedMeanwhile, type StepOf } from '@env-cli/provider-common';
import { unreachable } from '@env-cli/support';

import { codeOf, type Disk, type FileStatus } from './disk.ts';
import type { Manifest, ManifestEntry } from './manifest.ts';
import type { Tree } from './tree.ts';

/**
 * Changes the files of a target. Each write consists of durable steps:
 *
 * - The manifest gets the stamp of the new value.
 * - The new file gets a temporary name.
 * - The file gets its final name.
 * - The manifest confirms the write.
 *
 * After a crash at any point, the mirror recognises its own files by their values.
 */
export class FileWriter {
  readonly #disk: Disk;
  readonly #tree: Tree;
  readonly #manifest: Manifest;
  #isPrepared = false;

  constructor(disk: Disk, tree: Tree, manifest: Manifest) {
    this.#disk = disk;
    this.#tree = tree;
    this.#manifest = manifest;
  }

  /** Returns the new version of the file. */
  async execute(step: Step, signal: AbortSignal): Promise<string> {
    const file = step.key;
    await this.#prepare();
    const entry = await this.#manifest.read(file);
    if (!isAsFound(entry, step.found)) throw changedMeanwhile(file);
    switch (step.kind) {
      case 'write':
        return this.#write(step, entry, signal);
      case 'mark':
        await this.#checkUnchanged(file, step.found);
        await this.#manifest.write(file, { landed: true, stamps: stampsWith(entry, step.stamp) });
        return step.found.version;
      case 'delete':
        await this.#delete(step, entry);
        return '';
      case 'release':
        await this.#manifest.remove(file);
        return '';
      default:
        return unreachable(step);
    }
  }

  async #write(step: StepOf<'write'>, entry: ManifestEntry | null, signal: AbortSignal): Promise<string> {
    const file = step.key;
    const path = this.#tree.pathOf(file);
    const landed = entry?.landed ?? false;
    const stamps = stampsWith(entry, step.stamp);
    await this.#tree.makeFoldersOf(file);
    await this.#manifest.write(file, { landed, stamps });
    const adopted = step.stamp.origin === 'adopted' ? await this.#checkUnchanged(file, step.found) : null;
    const temporary = await this.#manifest.temporary(step.bytes, adopted?.access);
    try {
      const status = await this.#checkUnchanged(file, step.found);
      if (signal.aborted) throw new TargetError('timed-out', `writing ${path} took too long`);
      if (status === null) await this.#place(temporary, path);
      else await this.#disk.rename(temporary, path);
    } catch (error) {
      await this.#disk.unlink(temporary).catch(() => {});
      throw error;
    }
    await this.#disk.syncFolder(dirname(path));
    if (!landed) await this.#manifest.write(file, { landed: true, stamps });
    return (await this.#disk.stat(path))?.version ?? '';
  }

  /** Moves a new file to its final name. A rename could replace a file that another program just created. */
  async #place(temporary: string, path: string): Promise<void> {
    try {
      await this.#disk.link(temporary, path);
    } catch (error) {
      // Some file systems have no hard links, such as exFAT and shared folders of virtual machines.
      if (!['EPERM', 'ENOTSUP', 'ENOSYS', 'EMLINK'].includes(codeOf(error))) throw error;
      return this.#disk.rename(temporary, path);
    }
    await this.#disk.unlink(temporary);
  }

  async #delete(step: StepOf<'delete'>, entry: ManifestEntry | null): Promise<void> {
    const file = step.key;
    if (step.found.valueHash !== null) {
      const path = this.#tree.pathOf(file);
      await this.#checkUnchanged(file, step.found);
      // Another program can create a file after the deletion. It must not count as a file of the mirror.
      await this.#manifest.write(file, { landed: false, stamps: entry?.stamps ?? [] });
      await this.#checkUnchanged(file, step.found);
      await this.#disk.unlink(path);
      await this.#disk.syncFolder(dirname(path));
    }
    await this.#manifest.remove(file);
    await this.#tree.removeFoldersOf(file);
  }

  /** Rejects as `conflict` if the file is no longer the one that was found. */
  async #checkUnchanged(file: string, found: ObservedKey | null): Promise<FileStatus | null> {
    const status = await this.#disk.stat(this.#tree.pathOf(file));
    if ((status?.version ?? '') !== (found?.version ?? '')) throw changedMeanwhile(file);
    return status;
  }

  /** Runs once, before the first change. */
  async #prepare(): Promise<void> {
    if (this.#isPrepared) return;
    await this.#tree.makeRoot();
    await this.#manifest.removeTemporaries();
    this.#isPrepared = true;
  }
}

function isAsFound(entry: ManifestEntry | null, found: ObservedKey | null): boolean {
  return (
    JSON.stringify(entry?.stamps ?? []) === JSON.stringify(found?.stamps ?? []) &&
    (entry?.landed ?? false) === (found?.landed ?? false)
  );
}

/** Adds a stamp, and drops those of a previous owner. */
function stampsWith(entry: ManifestEntry | null, stamp: Stamp): readonly Stamp[] {
  return [...(entry?.stamps ?? []).filter((each) => isOwn(each, stamp)), stamp];
}
