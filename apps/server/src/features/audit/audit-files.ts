import { createHash } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, rmSync, statSync, truncateSync } from 'node:fs';
import { type FileHandle, open, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';

import {
  type AuditBatch,
  type ChainPosition,
  chainStart,
  checkFile,
  headerLineOf,
  lastBatchIn,
  mergeMs,
  type TextHash,
} from '@env-cli/audit';
import { syncDirectory, syncDirectoryAsync } from '@env-cli/system';

import { RetentionClock, systemClocks } from '../../base/clocks/retention-clock.ts';
import type { Log } from '../../base/observability/log.ts';
import type { FileIdentity } from './audit-copy.ts';
import { earlierFilesIn, type IdentifiedFile } from './earlier-files.ts';

/** Size in bytes after which the next batch starts a new file. */
const fileBytesMax = 16 * 2 ** 20;
/** Age in milliseconds after which the next batch starts a new file, so that old records can be deleted in time. */
const fileAgeMsMax = 86_400_000;

/** The latest time at which a member can have written to a file. */
export function latestWriteMsOf({ createdMs }: FileIdentity): number {
  return createdMs + fileAgeMsMax;
}

export function auditFolderOf(dataDir: string): string {
  return join(dataDir, 'audit');
}

/** The numbers of the files of the chain in a folder, oldest first. */
export function fileNumbersIn(folder: string): number[] {
  return readdirSync(folder)
    .map((name) => Number(/^([1-9]\d{0,14})\.jsonl$/.exec(name)?.[1] ?? 0))
    .filter((number) => number > 0)
    .toSorted((a, b) => a - b);
}

export interface AuditRetention {
  /** Maximum age of a file in milliseconds. */
  readonly keepMs: number;
  /** Maximum size of all files in bytes. */
  readonly keepBytes: number;
}

export interface AuditFilesOptions extends AuditRetention {
  readonly folder: string;
  readonly clusterId: string;
  readonly memberId: number;
  readonly nowMs: () => number;
  /** Tests replace it to let days pass. */
  readonly monotonicMs?: () => number;
  readonly log: Pick<Log, 'info' | 'warn'>;
  /** Opens a file. Tests replace it to let a write fail. */
  readonly open?: typeof open;
}

export const sha256Of: TextHash = (...parts) => {
  const hash = createHash('sha256');
  for (const part of parts) hash.update(part);
  return hash.digest('hex');
};

/** The file that receives the next batch. */
interface CurrentFile {
  readonly number: number;
  /** Null until the file exists, and after a failed write. */
  handle: FileHandle | null;
  /** Length of the synced part in bytes. 0 if the file does not exist. */
  bytes: number;
  createdMs: number;
}

/** The audit files of a member: `1.jsonl`, `2.jsonl` and so on. */
export class AuditFiles {
  readonly #options: AuditFilesOptions;
  readonly #clock: RetentionClock;
  /** The place after the last batch on disk. */
  #end: ChainPosition;
  #current: CurrentFile;
  /** The length of the current file and its end, if it has batches that are not synced. */
  #unsynced: { readonly bytes: number; readonly end: ChainPosition } | null = null;
  /** Number of files that were deleted before their time, because all files together were too large. */
  #deletedEarly = 0;
  #isPruning = false;

  /** Opens the folder, and removes the unfinished batch of a crash. Throws an error of the file system. */
  constructor(options: AuditFilesOptions) {
    this.#options = options;
    mkdirSync(options.folder, { recursive: true, mode: 0o700 });
    syncDirectory(dirname(options.folder));
    const { nowMs: wallMs, monotonicMs = systemClocks.monotonicMs } = options;
    const newest = this.numbers().at(-1);
    // The recovery can change the time of the file.
    const startMs =
      newest === undefined ? (this.earlier().at(-1)?.createdMs ?? wallMs()) : sizeAndTimeOf(this.pathOf(newest)).lastMs;
    this.#clock = new RetentionClock({ wallMs, monotonicMs }, startMs);
    const { end, current } = this.#recover();
    this.#end = end;
    this.#current = current;
    try {
      for (const path of this.#expiredPaths()) rmSync(path, { force: true });
    } catch (error) {
      this.#reportUndeleted(error);
    }
  }

  get end(): ChainPosition {
    return this.#end;
  }

  get deletedEarly(): number {
    return this.#deletedEarly;
  }

  pathOf(number: number): string {
    return join(this.#options.folder, `${number}.jsonl`);
  }

  /** The numbers of all files, oldest first. */
  numbers(): number[] {
    return fileNumbersIn(this.#options.folder);
  }

  /** The files from before a restore, oldest first. */
  earlier(): IdentifiedFile[] {
    return earlierFilesIn(this.#options.folder);
  }

  /** Whether records of this time are older than the retention allows. A jump of the clock does not make them so. */
  isExpired(timeMs: number): boolean {
    return this.#clock.advance() - timeMs > this.#options.keepMs;
  }

  /** Hands a batch to the operating system. After an error, append all batches since the last {@link sync} again. */
  async append(batch: AuditBatch): Promise<void> {
    const nowMs = this.#options.nowMs();
    const { bytes, createdMs, number, handle } = this.#current;
    // A search expects no record that is much older than its file.
    const isOfOtherTime = nowMs - createdMs >= fileAgeMsMax || nowMs < createdMs - mergeMs;
    if (this.#unsynced === null && (bytes >= fileBytesMax || (bytes > 0 && isOfOtherTime))) {
      await handle?.close().catch(() => undefined);
      this.#current = newFile(number + 1);
      await this.prune();
    }
    const current = this.#current;
    try {
      current.handle ??= await this.#reopen(current);
      const offset = this.#unsynced?.bytes ?? current.bytes;
      if (offset === 0) current.createdMs = nowMs;
      const data = offset === 0 ? Buffer.concat([Buffer.from(this.#headerOf(current, batch, nowMs)), batch.bytes]) : batch.bytes;
      for (let at = 0; at < data.length;) {
        const { bytesWritten } = await current.handle.write(data, at, data.length - at, offset + at);
        at += bytesWritten;
      }
      this.#unsynced = { bytes: offset + data.length, end: batch.end };
    } catch (error) {
      await this.#discardUnsynced();
      throw error;
    }
  }

  /** Stores the appended batches on the disk. After an error, append them again. */
  async sync(): Promise<void> {
    const [current, unsynced] = [this.#current, this.#unsynced];
    if (unsynced === null) return;
    try {
      await current.handle!.datasync();
      if (current.bytes === 0) await syncDirectoryAsync(this.#options.folder);
    } catch (error) {
      await this.#discardUnsynced();
      throw error;
    }
    current.bytes = unsynced.bytes;
    this.#end = unsynced.end;
    this.#unsynced = null;
  }

  /** After a failure, the pages in memory may differ from the disk. */
  async #discardUnsynced(): Promise<void> {
    const { handle } = this.#current;
    this.#current.handle = null;
    this.#unsynced = null;
    await handle?.close().catch(() => undefined);
  }

  /** Deletes the oldest files that are too old or too large. After an error, the next call tries again. */
  async prune(): Promise<void> {
    if (this.#isPruning) return;
    this.#isPruning = true;
    try {
      // A hanging disk must neither block the API thread nor fill the thread pool.
      for (const path of this.#expiredPaths()) await rm(path, { force: true });
    } catch (error) {
      this.#reportUndeleted(error);
    } finally {
      this.#isPruning = false;
    }
  }

  #reportUndeleted(error: unknown): void {
    const problem = error instanceof Error ? error.message : String(error);
    this.#options.log.warn({ problem }, 'old audit files cannot be deleted, and the member tries again within an hour');
  }

  /** The files to delete, oldest first. */
  *#expiredPaths(): Iterable<string> {
    const { keepBytes, log } = this.#options;
    // The clock limits a jump only if it is read regularly.
    this.#clock.advance();
    const earlier = this.earlier().map((file) => ({
      path: file.path,
      bytes: sizeAndTimeOf(file.path).bytes,
      lastMs: latestWriteMsOf(file),
    }));
    const own = this.numbers()
      .filter((number) => number < this.#current.number)
      .map((number) => this.pathOf(number))
      .map((path) => Object.assign(sizeAndTimeOf(path), { path }));
    let bytes = [...earlier, ...own].reduce((sum, file) => sum + file.bytes, this.#current.bytes);
    for (const files of [earlier, own])
      for (const file of files) {
        const isOld = this.isExpired(file.lastMs);
        if (!isOld && bytes <= keepBytes) break;
        if (!isOld) {
          this.#deletedEarly++;
          log.warn(
            { file: file.path, keepBytes },
            'audit records were deleted before audit.keep_time, because they exceed audit.keep_size',
          );
        }
        yield file.path;
        bytes -= file.bytes;
      }
  }

  async close(): Promise<void> {
    await this.#current.handle?.close();
    this.#current.handle = null;
  }

  /** Continues the last file, or starts a new one if the last one is damaged, so that the damage remains visible. */
  #recover(): { readonly end: ChainPosition; readonly current: CurrentFile } {
    const number = this.numbers().at(-1);
    if (number === undefined) return { end: chainStart, current: newFile(1) };
    const path = this.pathOf(number);
    const bytes = readFileSync(path);
    const { header, end, endOffset, gap } = checkFile(bytes, sha256Of);
    if (header === null && gap?.atEnd === true) {
      // The member crashed before it had written the first batch.
      rmSync(path);
      return this.#recover();
    }
    if (gap?.atEnd === false) {
      this.#options.log.warn(
        { path, line: gap.line, problem: gap.problem },
        'an audit file is damaged, and the member continues in a new one',
      );
      return { end: lastBatchIn(bytes) ?? end, current: newFile(number + 1) };
    }
    if (endOffset < bytes.length) truncateSync(path, endOffset);
    return { end, current: { number, handle: null, bytes: endOffset, createdMs: header?.timeMs ?? 0 } };
  }

  /** Opens the file for the next batch and removes the rest of a failed one. */
  async #reopen({ number, bytes }: CurrentFile): Promise<FileHandle> {
    const openFile = this.#options.open ?? open;
    const handle = await openFile(this.pathOf(number), bytes === 0 ? 'w' : 'r+', 0o600);
    try {
      await handle.truncate(bytes);
      return handle;
    } catch (error) {
      await handle.close();
      throw error;
    }
  }

  #headerOf({ number }: CurrentFile, { after }: AuditBatch, timeMs: number): string {
    const { clusterId, memberId } = this.#options;
    return headerLineOf({ clusterId, member: memberId, file: number, timeMs, after });
  }
}

function newFile(number: number): CurrentFile {
  return { number, handle: null, bytes: 0, createdMs: 0 };
}

function sizeAndTimeOf(path: string): { readonly bytes: number; readonly lastMs: number } {
  const stats = statSync(path, { throwIfNoEntry: false });
  return { bytes: stats?.size ?? 0, lastMs: stats?.mtimeMs ?? 0 };
}
