import { existsSync } from 'node:fs';
import { open, stat } from 'node:fs/promises';
import { type Row, type StateCheckResult, StateCheck } from '@env-cli/keyspace';
import { BrokenInvariant, equalBytes, hexOf, MalformedBytes, shellWord } from '@env-cli/support';

import type { BackupMark, SnapshotRow } from './block.ts';
import { SnapshotDamaged, SnapshotReader } from './snapshot-reader.ts';

/** Why a backup cannot be used. The codes are stable, because scripts and documentation refer to them. */
export type BackupRefusalCode =
  /** The file is missing or unreadable. */
  | 'backup-unreadable'
  /** The file is not a backup, or has a version that this program does not support. */
  | 'backup-foreign'
  /** Access control was on, and the restore does not state which rules apply. */
  | 'access-unstated'
  /** The backup is of a region, and the certificate of the member does not allow its content. */
  | 'region-certificate'
  /** The given master key is not that of the backup. */
  | 'master-key-wrong'
  /** The file is truncated or corrupted. */
  | 'backup-damaged'
  /**
   * The file is intact, but its rows do not match the state hashes of the cluster: the disk of the member that made the backup
   * was corrupted.
   */
  | 'backup-state-differs';

/** The backup cannot be used. The message says what is wrong, where, and what to do next. */
export class BackupRefused extends Error {
  override readonly name = 'BackupRefused';
  readonly code: BackupRefusalCode;
  readonly path: string;

  constructor(code: BackupRefusalCode, path: string, what: string, next: string, cause?: unknown) {
    super(`${path}: ${what}. ${next}`, { cause });
    this.code = code;
    this.path = path;
  }
}

const takeAnother = 'Nothing was changed. Use another backup.';

/** The properties of a backup that was checked completely. */
export interface BackupFacts extends BackupMark {
  /** In hexadecimal digits. */
  readonly clusterId: string;
  readonly epoch: number;
  readonly revision: number;
  /** The oldest readable revision. */
  readonly compactedRevision: number;
  readonly featureLevel: number;
  /** The number of existing environments. */
  readonly environments: number;
  /** The number of rows in all tables. */
  readonly rows: number;
  readonly bytes: number;
  /** SHA-256 of the file, in hexadecimal digits. */
  readonly digest: string;
}

/** Reads a backup file sequentially. All methods reject with {@link BackupRefused}. */
export class BackupReader {
  readonly path: string;
  readonly mark: BackupMark;
  readonly #source: SnapshotReader;

  private constructor(path: string, source: SnapshotReader, mark: BackupMark) {
    this.path = path;
    this.#source = source;
    this.mark = mark;
  }

  static async open(path: string): Promise<BackupReader> {
    await refuseIfDamaged(path, () => requirePlainFile(path));
    const source = await refuseIfDamaged(path, () => SnapshotReader.open(path));
    const { backup } = source.header;
    if (backup !== null) return new BackupReader(path, source, backup);
    await source.close();
    const what = 'it is a snapshot for another member and not a backup';
    throw new BackupRefused('backup-foreign', path, what, "Make a backup with 'env-cli backup FILE'.");
  }

  /** The id of the backed-up cluster, 16 bytes. */
  get clusterId(): Uint8Array {
    return this.#source.header.clusterId;
  }

  /** The last log entry in the backup. */
  get lastEntry(): { readonly term: number; readonly index: number } {
    const { appliedTerm, appliedIndex } = this.#source.header.position;
    return { term: appliedTerm, index: appliedIndex };
  }

  get sizeBytes(): number {
    return this.#source.sizeBytes;
  }

  get readBytes(): number {
    return this.#source.readBytes;
  }

  /** Yields all rows in batches, ordered by table and key. Completes only if the file is intact. Can be called once. */
  async *rows(): AsyncGenerator<readonly SnapshotRow[], void, void> {
    const blocks = this.#source.blocks();
    for (;;) {
      const next = await refuseIfDamaged(this.path, () => blocks.next());
      if (next.done === true) return;
      yield next.value;
    }
  }

  /** Runs `work` on data from the backup, for example {@link StateCheck.add}. Reports malformed data as a damaged backup. */
  decodeRows<T>(work: () => T): T {
    try {
      return work();
    } catch (error) {
      // The decoders of rows assert what holds for the state of this member. A backup is input, and can contain anything.
      if (error instanceof BrokenInvariant) {
        const what = `it has a row in a format that this version does not know, and was made by version ${JSON.stringify(this.mark.version)}`;
        throw new BackupRefused(
          'backup-foreign',
          this.path,
          what,
          'Nothing was changed. Use that version, or another backup.',
          error,
        );
      }
      if (!(error instanceof MalformedBytes)) throw error;
      const what = `its rows cannot be read (${error.message})`;
      throw new BackupRefused('backup-damaged', this.path, what, takeAnother, error);
    }
  }

  /** Compares the rows with the header and the state hashes. */
  factsOf({ identity, progress, environments, broken }: StateCheckResult): BackupFacts {
    const { clusterId, position } = this.#source.header;
    const matches =
      equalBytes(clusterId, identity.clusterId) &&
      position.appliedIndex === progress.appliedIndex &&
      position.appliedTerm === progress.appliedTerm &&
      position.revision === progress.revision;
    if (!matches) {
      const what = 'its header and its rows belong to different states';
      throw new BackupRefused('backup-damaged', this.path, what, takeAnother);
    }
    if (broken.length > 0) {
      const what = `the rows of ${broken.join(', ')} do not match the state hashes of member ${this.mark.memberId}`;
      const next = `${takeAnother} Check the disk of that member: docs/operate/operating.md, "Alarms".`;
      throw new BackupRefused('backup-state-differs', this.path, what, next);
    }
    return {
      ...this.mark,
      clusterId: hexOf(identity.clusterId),
      epoch: identity.epoch,
      revision: progress.revision,
      compactedRevision: progress.floor,
      featureLevel: identity.featureLevel,
      environments,
      rows: this.#source.rows,
      bytes: this.#source.sizeBytes,
      digest: hexOf(this.#source.digest()),
    };
  }

  close(): Promise<void> {
    return this.#source.close();
  }
}

/** Checks a backup completely: all checksums, and the state hashes of its rows. Changes nothing. `onMeta` receives the rows of `meta`. */
export async function checkBackup(
  path: string,
  progress: (readBytes: number, sizeBytes: number) => void = () => undefined,
  onMeta?: (rows: readonly Row[]) => void,
): Promise<BackupFacts> {
  const reader = await BackupReader.open(path);
  try {
    const whole = new StateCheck();
    for await (const rows of reader.rows()) {
      reader.decodeRows(() => {
        for (const { table, key, value } of rows) whole.add(table, key, value);
      });
      progress(reader.readBytes, reader.sizeBytes);
    }
    progress(reader.readBytes, reader.sizeBytes);
    reader.decodeRows(() => onMeta?.(whole.meta));
    return reader.factsOf(reader.decodeRows(() => whole.end()));
  } finally {
    await reader.close();
  }
}

/** The first bytes of compressed files in hexadecimal digits. No backup starts with them. */
const compressions = { gzip: '1f8b08', zstd: '28b52ffd', xz: 'fd377a58', bzip2: '425a68', lz4: '04224d18' } as const;

/** Refuses what the reader would report as a damaged or a foreign file, although it can contain a valid backup. */
async function requirePlainFile(path: string): Promise<void> {
  const stats = path === '-' && !existsSync(path) ? null : await stat(path);
  if (stats === null || stats.isFIFO() || stats.isSocket() || stats.isCharacterDevice()) {
    const what = 'it is a pipe or a device, and a backup can be read only from a file';
    throw new BackupRefused('backup-unreadable', path, what, 'Write the backup to a file, and name that file.');
  }
  const buffer = Buffer.alloc(4);
  const file = await open(path, 'r');
  try {
    await file.read(buffer, 0, buffer.length, 0);
  } finally {
    await file.close();
  }
  const [program] = Object.entries(compressions).find(([, start]) => hexOf(buffer).startsWith(start)) ?? [];
  if (program === undefined) return;
  const next = `Decompress it, and name the new file: (umask 077; ${program} -dc < ${shellWord(path)} > decompressed.backup)`;
  throw new BackupRefused('backup-foreign', path, `it is compressed with ${program}`, next);
}

/** Converts errors of the reader into a refusal that names the file. */
async function refuseIfDamaged<T>(path: string, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    if (error instanceof SnapshotDamaged) {
      if (error.foreign) {
        const next = "Nothing was changed. Use a file that 'env-cli backup' made, or the version that made this file.";
        throw new BackupRefused(
          'backup-foreign',
          path,
          `it is not a backup that this version can read: ${error.message}`,
          next,
          error,
        );
      }
      throw new BackupRefused('backup-damaged', path, error.message, takeAnother, error);
    }
    const { code, errno, message } = error as { readonly code?: string; readonly errno?: unknown; readonly message?: string };
    if (errno === undefined) throw error;
    const what = `it cannot be read (${code ?? message ?? 'unknown'})`;
    throw new BackupRefused('backup-unreadable', path, what, 'Check the path and the permissions of the file.', error);
  }
}
