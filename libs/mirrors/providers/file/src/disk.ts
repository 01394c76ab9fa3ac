import { type BigIntStats, constants } from 'node:fs';
import { type FileHandle, link, lstat, mkdir, open, readdir, readlink, realpath, rmdir, stat, unlink } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';

import { TargetError } from '@env-cli/outbox';
import { renameOver, syncDirectoryIfSupported } from '@env-cli/system';

/** The type and version of a path. A symbolic link is `other` and is never followed. */
export interface FileStatus {
  readonly kind: 'file' | 'folder' | 'other';
  /** Changes if the file is written, replaced, or gets another mode. */
  readonly version: string;
  readonly sizeBytes: number;
  /** The time of the last write in milliseconds since 1970. */
  readonly modifiedMs: number;
  /** The time of the creation in milliseconds since 1970. Null: it is unknown. */
  readonly createdMs: number | null;
  readonly access: FileAccess;
}

/** The permission bits, owner and group of a file. */
export interface FileAccess {
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
}

/** The file system calls of the provider. A crash can happen between any two of them. They throw the errors of Node.js. */
export interface Disk {
  /** Null: the path does not exist. */
  stat(path: string): Promise<FileStatus | null>;
  /**
   * Reads a regular file and its status; null if the path does not exist. `bytes` is null for other types and for files larger
   * than `bytesMax`. Does not follow links.
   */
  read(path: string, bytesMax: number): Promise<{ readonly bytes: Uint8Array | null; readonly status: FileStatus } | null>;
  /** The names in a folder; empty if the folder does not exist. */
  list(path: string): Promise<string[]>;
  /** Writes and syncs a new file, by default with mode 0600. Fails with `EEXIST` if the path exists. */
  create(path: string, bytes: Uint8Array, access?: FileAccess): Promise<void>;
  /** Creates a folder with mode 0700. Returns false if the path exists. */
  makeFolder(path: string): Promise<boolean>;
  /** Creates the folder of the target and missing parent folders with mode 0700. Fails with `ENOTDIR` if that is not possible. */
  makeRoot(path: string): Promise<void>;
  /** Resolves all symbolic links. Segments that do not exist stay as they are. */
  realPath(path: string): Promise<string>;
  rename(from: string, to: string): Promise<void>;
  /** Creates a hard link. Fails with `EEXIST` if the path exists. */
  link(from: string, to: string): Promise<void>;
  unlink(path: string): Promise<void>;
  /** Returns false if the folder is not empty or does not exist. */
  removeFolder(path: string): Promise<boolean>;
  /** Makes changed names in a folder durable, if the file system can sync folders. */
  syncFolder(path: string): Promise<void>;
}

/** The file system of this machine. */
export const nodeDisk: Disk = {
  stat: (path) => nullIfMissing(async () => fileStatusOf(await lstat(path, { bigint: true }))),

  read: (path, bytesMax) =>
    nullIfMissing(async () => {
      const before = fileStatusOf(await lstat(path, { bigint: true }));
      if (before.kind !== 'file' || before.sizeBytes > bytesMax) return { bytes: null, status: before };
      // Without O_NONBLOCK, opening a named pipe would wait forever for a writer.
      const file = await open(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
      try {
        const status = fileStatusOf(await file.stat({ bigint: true }));
        const readable = status.kind === 'file' && status.sizeBytes <= bytesMax;
        return { bytes: readable ? await file.readFile() : null, status };
      } finally {
        await file.close();
      }
    }),

  list: async (path) => (await nullIfMissing(() => readdir(path))) ?? [],

  async create(path, bytes, access) {
    const file = await open(path, 'wx', 0o600);
    try {
      if (access !== undefined) await changeOwner(file, access);
      // The umask of the process can have removed permissions of the owner.
      await file.chmod(access?.mode ?? 0o600);
      await file.writeFile(bytes);
      await file.sync();
    } catch (error) {
      await unlink(path).catch(() => {});
      throw error;
    } finally {
      await file.close();
    }
  },

  async makeFolder(path) {
    try {
      await mkdir(path, { mode: 0o700 });
      return true;
    } catch (error) {
      if (codeOf(error) === 'EEXIST') return false;
      throw error;
    }
  },

  async makeRoot(path) {
    // The option `recursive` of mkdir never returns if a folder exists in which nothing can be created, such as /proc, and uses a
    // whole processor (Node.js 24.21).
    try {
      await mkdir(path, { mode: 0o700 });
    } catch (error) {
      const code = codeOf(error);
      if (code === 'EEXIST' && (await stat(path)).isDirectory()) return;
      if (code !== 'ENOENT') throw code === 'EEXIST' ? cannotCreateFolder(path) : error;
      // A drive of Windows that does not exist is its own parent.
      if (dirname(path) === path) throw cannotCreateFolder(path);
      await nodeDisk.makeRoot(dirname(path));
      await mkdir(path, { mode: 0o700 }).catch((again: unknown) => {
        if (codeOf(again) === 'ENOENT') throw cannotCreateFolder(path);
        // Another delivery can have created it.
        if (codeOf(again) !== 'EEXIST') throw again;
      });
    }
  },

  async realPath(path) {
    try {
      return await realpath(path);
    } catch (error) {
      if (codeOf(error) !== 'ENOENT' || dirname(path) === path) throw error;
      // A link to a missing path counts too: files below it would be created at its destination.
      const led = await readlink(path).catch(() => null);
      if (led !== null) return nodeDisk.realPath(resolve(dirname(path), led));
      return join(await nodeDisk.realPath(dirname(path)), basename(path));
    }
  },

  rename: renameOver,
  link,
  unlink,

  async removeFolder(path) {
    try {
      await rmdir(path);
      return true;
    } catch (error) {
      if (['ENOTEMPTY', 'EEXIST', 'ENOENT'].includes(codeOf(error))) return false;
      throw error;
    }
  },

  // The next scan repairs names that a crash has lost.
  syncFolder: syncDirectoryIfSupported,
};

/** Rejects if readers of the previous file could lose their access, or if another group could gain it. */
async function changeOwner(file: FileHandle, { mode, uid, gid }: FileAccess): Promise<void> {
  const current = await file.stat();
  if (current.uid === uid && current.gid === gid) return;
  await file.chown(uid, gid).catch((error: unknown) => {
    if (codeOf(error) !== 'EPERM') throw error;
    if ((mode & constants.S_IROTH) !== 0) return;
    throw new TargetError(
      'refused',
      `the member cannot keep the owner ${uid}:${gid} of the adopted file: give the file to the member's user and one of its groups`,
    );
  });
}

function cannotCreateFolder(path: string): Error {
  return Object.assign(new Error(`cannot create a folder at ${path}`), { code: 'ENOTDIR' });
}

function fileStatusOf(stats: BigIntStats): FileStatus {
  const kind = stats.isFile() ? 'file' : stats.isDirectory() ? 'folder' : 'other';
  const version = [stats.dev, stats.ino, stats.size, stats.mtimeNs, stats.ctimeNs].map((part) => part.toString(36)).join('.');
  // Without a time of creation, Node.js reports 0 or the time of the last change.
  const createdMs = stats.birthtimeNs === 0n || stats.birthtimeNs === stats.ctimeNs ? null : Number(stats.birthtimeMs);
  const access = { mode: Number(stats.mode) & 0o777, uid: Number(stats.uid), gid: Number(stats.gid) };
  return { kind, version, sizeBytes: Number(stats.size), modifiedMs: Number(stats.mtimeMs), createdMs, access };
}

async function nullIfMissing<T>(call: () => Promise<T>): Promise<T | null> {
  try {
    return await call();
  } catch (error) {
    // A file in the place of a parent folder means that the path does not exist.
    if (['ENOENT', 'ENOTDIR'].includes(codeOf(error))) return null;
    throw error;
  }
}

/** The code of a file system error; empty for other errors. */
export function codeOf(error: unknown): string {
  return typeof error === 'object' && error !== null && 'code' in error && typeof error.code === 'string' ? error.code : '';
}
