import { randomBytes } from 'node:crypto';
import { dirname } from 'node:path';

import type { Stamp } from '@env-cli/mirroring';
import { TargetError } from '@env-cli/outbox';
import { decodeUtf8, encodeUtf8 } from '@env-cli/support';

import type { Disk, FileAccess } from './disk.ts';
import { fileOfStamp, stampName } from './names.ts';
import type { Tree } from './tree.ts';

/** The manifest entry of one file. */
export interface ManifestEntry {
  /**
   * Whether the latest write is complete. False during the first write and during a deletion. Then the mirror owns the file only
   * if its value matches a stamp.
   */
  readonly landed: boolean;
  /** The stamps of the file, oldest first. A stamp is added before the file is written. */
  readonly stamps: readonly Stamp[];
}

const format = 1;

/** Maximum size of an entry in bytes. */
const entryBytesMax = 64 * 1024;

/**
 * Maximum number of stamps per file. Several are necessary during a write, and if previous leaders can still write. This number
 * is enough for all leaders that can follow each other within the time limit of one call.
 */
const stampsMax = 8;

/** The open manifests that have written to a disk. A mirror and its test use one folder at the same time. */
const writersByDisk = new WeakMap<Disk, Set<string>>();

/** The owners of the files of a target. Each file has an entry in a separate folder. */
export class Manifest {
  readonly #tree: Tree;
  readonly #disk: Disk;
  /** Distinguishes the temporary files of this manifest from those before a crash. */
  readonly #incarnation = randomBytes(6).toString('hex');
  readonly #writers: Set<string>;
  #temporaries = 0;

  constructor(tree: Tree, disk: Disk) {
    this.#tree = tree;
    this.#disk = disk;
    this.#writers = writersByDisk.get(disk) ?? new Set();
    writersByDisk.set(disk, this.#writers);
  }

  close(): void {
    this.#writers.delete(this.#incarnation);
  }

  /** Null: no mirror owns the file. */
  async read(file: string): Promise<ManifestEntry | null> {
    const path = this.#tree.manifestPathOf(stampName(file));
    const found = await this.#disk.read(path, entryBytesMax);
    if (found === null) return null;
    const entry = found.bytes === null ? null : parseEntry(found.bytes, path);
    return entry?.file === file ? entry : null;
  }

  /** Replaces the entry of a file durably. */
  async write(file: string, { landed, stamps }: ManifestEntry): Promise<void> {
    const entry = { format, file, landed, stamps: stamps.slice(-stampsMax) };
    const path = this.#tree.manifestPathOf(stampName(file));
    const temporary = await this.temporary(encodeUtf8(`${JSON.stringify(entry, null, 2)}\n`));
    await this.#disk.rename(temporary, path);
    await this.#disk.syncFolder(dirname(path));
  }

  async remove(file: string): Promise<void> {
    const path = this.#tree.manifestPathOf(stampName(file));
    if ((await this.#disk.stat(path)) === null) return;
    await this.#disk.unlink(path);
    await this.#disk.syncFolder(dirname(path));
  }

  /** The files with an entry, sorted. */
  async files(): Promise<string[]> {
    const names = await this.#disk.list(this.#tree.manifestPathOf(''));
    return names.flatMap((name) => fileOfStamp(name) ?? []).toSorted();
  }

  /** Writes a file with a temporary name durably, and returns its path. */
  async temporary(bytes: Uint8Array, access?: FileAccess): Promise<string> {
    const path = this.#tree.manifestPathOf(`${this.#incarnation}-${this.#temporaries++}.tmp`);
    this.#writers.add(this.#incarnation);
    await this.#disk.create(path, bytes, access);
    return path;
  }

  /** Removes incomplete files after a crash, because they can contain values. */
  async removeTemporaries(): Promise<void> {
    // Behind a symbolic link, the files would belong to another program.
    if (!(await this.#tree.hasManifest())) return;
    for (const name of await this.#disk.list(this.#tree.manifestPathOf(''))) {
      if (name.endsWith('.tmp') && !this.#writers.has(name.split('-')[0]!))
        await this.#disk.unlink(this.#tree.manifestPathOf(name));
    }
  }
}

/** Null: the file is not an entry. */
function parseEntry(bytes: Uint8Array, path: string): (ManifestEntry & { readonly file: string }) | null {
  let entry: unknown;
  try {
    entry = JSON.parse(decodeUtf8(bytes));
  } catch {
    return null;
  }
  if (!isRecord(entry)) return null;
  if (typeof entry['format'] === 'number' && entry['format'] > format) {
    throw new TargetError('refused', `a later version of env-cli wrote ${path}: upgrade this member`);
  }
  const { file, landed, stamps } = entry;
  if (typeof file !== 'string' || typeof landed !== 'boolean' || !Array.isArray(stamps) || !stamps.every(isStamp)) return null;
  return { file, landed, stamps };
}

function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null;
}

const stampStrings = ['clusterId', 'mirror', 'environment', 'valueHash'] as const;

function isStamp(value: unknown): value is Stamp {
  if (!isRecord(value)) return false;
  return (
    stampStrings.every((name) => typeof value[name] === 'string') &&
    Number.isSafeInteger(value['epoch']) &&
    Number.isSafeInteger(value['revision'])
  );
}
