import { randomBytes } from 'node:crypto';
import type { Stats } from 'node:fs';
import { lchown, lstat, mkdir, open, readdir, readFile, rm, stat, type FileHandle } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';

import { renameOver } from '@env-cli/system';

import type { CodeVariableRule } from '../../consuming/code-variables.ts';
import { CliError, refusedError } from '../../errors/cli-error.ts';
import { copyFoldersOf, discardCopy, keepCopy, missingDockerPattern } from '../../settings/kept-copy.ts';
import { contentOf, type FileContent, type FileValues, isVariableGone } from './file-content.ts';
import type { FileOptions } from './file-options.ts';
import type { Owner } from './file-owner.ts';
import { FileRecord, type Origins } from './file-record.ts';

/** Limits the copies of one file that another program changes again and again. */
const copiesMax = 20;

/** `kept`: nothing shows that an agent wrote the file. */
export type Removal = 'removed' | 'absent' | 'kept';

export function describeRemoval({ path, environment }: FileOptions, removal: Exclude<Removal, 'absent'>): string {
  if (removal === 'removed') return `${path}: removed${remainingCopies(path)}`;
  return `${path}: not removed, because nothing shows that an agent wrote it for ${environment}. Remove it if it contains values of that environment`;
}

/** Continues the message for a removed file. The copy of an edited file contains the values of the cluster too. */
function remainingCopies(path: string): string {
  const folders = copyFoldersOf(path);
  if (folders.length === 0) return '';
  const more = folders.length > copiesMax ? ` and ${folders.length - copiesMax} more` : '';
  return `. Copies of it remain, and can contain secrets. Remove ${folders.slice(0, copiesMax).join(', ')}${more}`;
}

/** Where the values of an environment in these files came from. The files must be prepared. */
export function originsOf(files: readonly OutputFile[], environment: string): string[] {
  return files.flatMap(({ earlierOrigins }) =>
    Object.hasOwn(earlierOrigins, environment) ? [earlierOrigins[environment]!] : [],
  );
}

/** A file that the agent keeps up to date. Methods throw a refusal if the file system fails. */
export class OutputFile {
  readonly options: FileOptions;
  /** Those of the file that `prepare` has found. */
  earlierOrigins: Origins = {};
  readonly #record: FileRecord;
  readonly #onChanged: () => void;
  readonly #temporaryPrefix: string;
  /** Outlasts a removal of the file. */
  #previousOwner: Owner | null = null;
  #ownerWarning: string | null = null;

  /** `onChanged` is called after each write and each removal. */
  constructor(options: FileOptions, onChanged: () => void = () => undefined) {
    this.#onChanged = onChanged;
    this.options = options;
    this.#record = new FileRecord(options);
    this.#temporaryPrefix = `.${basename(options.path)}.env-cli-`;
  }

  /** Creates the directory, and removes the temporary files of an agent that was killed. */
  prepare(): Promise<void> {
    const { path } = this.options;
    return this.#withPath(async () => {
      // A rename would replace a link or a device such as /dev/stdout.
      const stats = await this.#stats();
      if (stats?.isFile() === false) throw new Error('it is not a regular file. Use another path');
      if (stats !== null) this.earlierOrigins = await this.#record.origins();
      await this.#makeDirectory();
      for (const name of await readdir(dirname(path))) {
        if (name.startsWith(this.#temporaryPrefix)) await rm(join(dirname(path), name), { force: true });
      }
    });
  }

  /** Like {@link contentOf}, but removes the file of a variable that is gone. */
  async contentFrom(values: FileValues, rule: CodeVariableRule): Promise<FileContent> {
    try {
      return await contentOf(this.options, values, rule);
    } catch (error) {
      if (!isVariableGone(this.options, error) || (await this.remove()) !== 'removed') throw error;
      throw new CliError(
        error.exitCode,
        `${error.message}. ${this.options.path} was removed${remainingCopies(this.options.path)}`,
      );
    }
  }

  /**
   * Replaces the file atomically, and returns warnings. An equal file stays, so that a program that watches it does not reload.
   *
   * Keeps a copy of a file that no agent wrote. `isExport` is asked if the record does not show that.
   */
  replace(
    text: FileContent['text'],
    origins: Origins = {},
    isExport: () => Promise<boolean> = never,
  ): Promise<readonly string[]> {
    const { owner } = this.options;
    return this.#withPath(async () => {
      const before = await this.#stats();
      if (before?.isFile() === true && this.#ownerWarning === null) this.#previousOwner = before;
      const isEqual = before !== null && (owner === null || isSameOwner(before, owner)) && (await this.contains(text));
      const { stats, copyNotice } = isEqual ? { stats: before, copyNotice: null } : await this.#write(text, isExport);
      const isRecorded = await this.#record.save(stats, origins);
      const recordWarning = isRecorded
        ? null
        : 'its record cannot be written, so a later agent will not remove it after a revocation';
      return [copyNotice, this.#ownerWarning, recordWarning].filter((warning) => warning !== null);
    });
  }

  /** Whether the file has this content and the requested mode. */
  async contains(text: FileContent['text']): Promise<boolean> {
    const stats = await this.#stats();
    return stats !== null && this.#hasMode(stats) && (await this.#hasText(stats, text));
  }

  /** Removes the file only if an agent wrote it for this environment. `isUnrecorded` decides that for a file without a record. */
  remove(isUnrecorded: () => Promise<boolean> = never): Promise<Removal> {
    return this.#withPath(async () => {
      const stats = await this.#stats();
      if (stats === null) return 'absent';
      const writer = await this.#record.writerOf(stats);
      if (writer === 'other' || (writer === 'unknown' && !(this.#hasMode(stats) && (await isUnrecorded())))) return 'kept';
      this.#previousOwner ??= stats;
      await rm(this.options.path, { force: true });
      this.#onChanged();
      await this.#record.remove();
      return 'removed';
    });
  }

  async #write(
    text: FileContent['text'],
    isExport: () => Promise<boolean>,
  ): Promise<{ stats: Stats; copyNotice: string | null }> {
    const { path, mode } = this.options;
    // systemd removes a RuntimeDirectory= when its service stops.
    await this.#makeDirectory();
    const temporaryPath = join(dirname(path), this.#temporaryPrefix + randomBytes(8).toString('hex'));
    const file = await open(temporaryPath, 'wx', 0o600);
    try {
      await file.writeFile(text);
      // A process that may change owners may still be unable to change the mode of a file of another user.
      if (hasModes()) await file.chmod(mode);
      this.#ownerWarning = await this.#setOwner(file);
      await file.sync();
      // Some file systems set the time when the file is closed.
      await file.close();
      const stats = await lstat(temporaryPath);
      const copyNotice = await this.#keepIfForeign(text, isExport, () => renameOver(temporaryPath, path));
      this.#onChanged();
      return { stats, copyNotice };
    } finally {
      await file.close();
      await rm(temporaryPath, { force: true });
    }
  }

  /** Calls `replace`. Returns a notice if the present file has content that no agent wrote. */
  async #keepIfForeign(
    text: FileContent['text'],
    isExport: () => Promise<boolean>,
    replace: () => Promise<void>,
  ): Promise<string | null> {
    const { path } = this.options;
    const stats = await this.#stats();
    if (
      stats?.isFile() !== true ||
      stats.size === 0 ||
      (await this.#record.isUntouched(stats)) ||
      (await this.#hasText(stats, text)) ||
      (this.#hasMode(stats) && (await isExport()))
    )
      return await replace().then(() => null);
    const isEdited = (await this.#record.writerOf(stats)) !== 'unknown';
    if (isEdited && copyFoldersOf(path).length >= copiesMax) {
      await replace();
      return `it was changed again, and no copy was kept, because ${copiesMax} exist. Stop the program that changes it, and remove the copies`;
    }
    const copy = keepCopy(path);
    await replace().catch((error: unknown) => {
      discardCopy(path, copy);
      throw error;
    });
    const cause = isEdited ? 'it was changed after an agent wrote it' : 'nothing shows that an agent wrote it';
    const pattern = missingDockerPattern(path);
    const forDocker = pattern === null ? '' : `. To keep copies out of images, add the line ${pattern} to .dockerignore`;
    return `${cause}, so its earlier content is kept in ${copy}. Take what you need from it, and remove that folder${forDocker}`;
  }

  /** Returns a warning if the file does not get the owner of the previous one. */
  async #setOwner(file: FileHandle): Promise<string | null> {
    const { owner, path } = this.options;
    const wanted = owner ?? this.#previousOwner;
    if (wanted === null || isSameOwner(await file.stat(), wanted)) return null;
    const { uid, gid } = wanted;
    const succeeds = (newUid: number): Promise<boolean> =>
      file.chown(newUid, gid).then(
        () => true,
        () => false,
      );
    if (owner !== null) {
      if (await succeeds(uid)) return null;
      throw new Error(`the agent may not give it to ${uid}:${gid}. Run the agent as root or change --file-owner`);
    }
    // Any user could have created the previous file in order to receive the secrets.
    if (uid !== process.geteuid?.() && ((await stat(dirname(path))).mode & 0o002) !== 0)
      return `its owner ${uid}:${gid} was not kept, because all users can write to its directory. To set it, add --file-owner ${uid}:${gid}`;
    if (await succeeds(uid)) return null;
    const lost = (await succeeds(-1)) ? `owner ${uid}` : `owner and group ${uid}:${gid}`;
    return `its ${lost} could not be kept. Run the agent as that user or as root`;
  }

  async #makeDirectory(): Promise<void> {
    const { path, mode, owner } = this.options;
    const directory = resolve(dirname(path));
    // Users who may read the file may enter the directory.
    const first = await mkdir(directory, { recursive: true, mode: 0o700 | (mode & 0o044) | ((mode & 0o044) >> 2) });
    const wanted = owner ?? (this.#ownerWarning === null ? this.#previousOwner : null);
    if (first === undefined || wanted === null) return;
    // The file has the same owner, so its write reports a missing permission.
    for (let made = directory; made.length >= first.length; made = dirname(made))
      await lchown(made, wanted.uid, wanted.gid).catch(() => undefined);
  }

  #stats(): Promise<Stats | null> {
    return lstat(this.options.path).catch(() => null);
  }

  async #hasText({ size }: Stats, text: FileContent['text']): Promise<boolean> {
    if (size !== Buffer.byteLength(text)) return false;
    return (await readFile(this.options.path).catch(() => null))?.equals(Buffer.from(text)) === true;
  }

  #hasMode(stats: Stats): boolean {
    return stats.isFile() && (!hasModes() || (stats.mode & 0o777) === this.options.mode);
  }

  async #withPath<T>(work: () => Promise<T>): Promise<T> {
    try {
      return await work();
    } catch (error) {
      // The rest of a system error names the temporary file, which differs with each attempt.
      throw refusedError(`cannot write ${this.options.path}: ${(error as Error).message.split(',')[0]}`);
    }
  }
}

function never(): Promise<boolean> {
  return Promise.resolve(false);
}

/** Windows keeps only the permission to write, and cannot replace a file without it. */
function hasModes(): boolean {
  return process.platform !== 'win32';
}

function isSameOwner(a: Owner, b: Owner): boolean {
  return a.uid === b.uid && a.gid === b.gid;
}
