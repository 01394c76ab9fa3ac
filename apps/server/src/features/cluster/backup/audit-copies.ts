import { createWriteStream } from 'node:fs';
import { rm, stat } from 'node:fs/promises';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';

import { syncFile } from '@env-cli/store-lmdb';

import type { Log } from '../../../base/observability/log.ts';
import { type AuditCopy, ContentScan, copiesByFile, copyNameOf, copyNameStartOf, fileKeyOf } from '../../audit/audit-copy.ts';
import { latestWriteMsOf } from '../../audit/audit-files.ts';
import type { AuditLog } from '../../audit/audit-log.ts';
import type { IdentifiedFile } from '../../audit/earlier-files.ts';
import { partsOf } from '../../audit/file-lines.ts';
import { type Destination, newTemporaryPath, prepareFolder } from './destination.ts';

export interface AuditCopiesOptions {
  readonly audit: Pick<AuditLog, 'allFiles' | 'files'>;
  readonly clusterId: string;
  /** Its store must have no other user, because each round closes it. */
  readonly destination: Destination;
  /** The limit in bytes for the uncompressed files of which the place has copies. */
  readonly keepBytes: number;
  /** While it returns true, copies are added, but none is deleted. */
  readonly isHeld: () => boolean;
  readonly log: Pick<Log, 'warn'>;
}

/** `unfinished`: files wait for a further round. `blocked`: no data may go to the place now, which the backups report. */
export type RoundOutcome = 'finished' | 'unfinished' | 'blocked';

/** The last copy of a local file. */
interface StoredCopy {
  readonly name: string;
  readonly bytes: number;
  /** The names of the copies that it starts with. */
  readonly contained: ReadonlySet<string>;
}

/** Number of files that one round reads. A file has about 16 MiB at most. */
const roundFilesMax = 8;
const roundDeletionsMax = 100;
/** Number of failed deletions that ends those of a round. */
const failedDeletionsMax = 10;

/** Keeps a copy of each audit file at one backup place (docs/decisions/0178-audit-copies.md). */
export class AuditCopies {
  readonly #options: AuditCopiesOptions;
  readonly #destination: Destination;
  /** By the path of the file. */
  #stored = new Map<string, StoredCopy>();
  #deletionProblem = '';

  constructor(options: AuditCopiesOptions) {
    this.#options = options;
    // A backup that runs at the same time deletes the files with its own prefix.
    this.#destination = { ...options.destination, temporaryPrefix: `.new-${copyNameStartOf(options.clusterId)}` };
  }

  /**
   * Copies the files that the place lacks, newest first, and then deletes the copies that it no longer needs.
   * Rejects if the place or a file fails. Rounds must not overlap.
   */
  async round(signal: AbortSignal): Promise<RoundOutcome> {
    const { audit, clusterId } = this.#options;
    const { store, obstacle } = this.#destination;
    try {
      if ((await obstacle()) !== null) return 'blocked';
      await prepareFolder(this.#destination);
      const listed = new Set((await store.list(copyNameStartOf(clusterId), signal)).map(({ name }) => name));
      const copies = copiesByFile([...listed]);
      const files = await audit.allFiles();
      const paths = new Set(files.map(({ path }) => path));
      this.#stored = new Map([...this.#stored].filter(([path, { name }]) => paths.has(path) && listed.has(name)));
      let readCount = 0;
      for (const file of files.toReversed()) {
        // The retention can delete a file at any time.
        const { size } = (await stat(file.path).catch(() => null)) ?? { size: 0 };
        if (size === 0 || size === this.#stored.get(file.path)?.bytes) continue;
        if (readCount++ === roundFilesMax) return 'unfinished';
        this.#stored.set(file.path, await this.#copy(file, size, copies.get(fileKeyOf(file)) ?? [], signal));
      }
      await this.#remove([...this.#superseded(listed), ...this.#expired(copies, files)], signal);
      return 'finished';
    } finally {
      // The next round reads the credentials again.
      store.close();
    }
  }

  async #copy(file: IdentifiedFile, size: number, copies: readonly AuditCopy[], signal: AbortSignal): Promise<StoredCopy> {
    const storedOf = ({ content, contained }: ContentScan): StoredCopy => ({
      name: copyNameOf(this.#options.clusterId, file, content),
      bytes: content.bytes,
      contained,
    });
    // After a start, most files have their copy.
    if (copies.some(({ bytes }) => bytes === size)) {
      const scan = new ContentScan(copies);
      for await (const part of partsOf(file.path)) scan.add(part);
      const stored = storedOf(scan);
      if (scan.contained.has(stored.name)) return stored;
    }
    // The file can grow, so the name must come from the same read as the content.
    const scan = new ContentScan(copies);
    const scanned = async function* (): AsyncGenerator<Uint8Array> {
      for await (const part of partsOf(file.path)) {
        scan.add(part);
        yield part;
      }
    };
    const temporary = newTemporaryPath(this.#destination);
    try {
      await pipeline(scanned, createGzip(), createWriteStream(temporary, { flags: 'wx', mode: 0o600 }), { signal });
      await syncFile(temporary);
      const stored = storedOf(scan);
      if (stored.bytes > 0) await this.#destination.store.add(stored.name, temporary, signal);
      return stored;
    } finally {
      await rm(temporary, { force: true });
    }
  }

  /** The copies whose content is the start of a longer copy. */
  #superseded(listed: ReadonlySet<string>): string[] {
    const stored = [...this.#stored.values()];
    const needed = new Set(stored.map(({ name }) => name));
    return stored.flatMap(({ contained }) => [...contained]).filter((name) => listed.has(name) && !needed.has(name));
  }

  /** The copies of files that this member does not have, if they are too old or too large. Oldest first, because a bucket can lock recent ones. */
  #expired(copies: ReadonlyMap<string, readonly AuditCopy[]>, files: readonly IdentifiedFile[]): string[] {
    const { audit, keepBytes } = this.#options;
    const local = new Set(files.map(fileKeyOf));
    let bytes = [...this.#stored.values()].reduce((sum, stored) => sum + stored.bytes, 0);
    const expired: string[] = [];
    for (const [key, ofFile] of copies) {
      if (local.has(key)) continue;
      const longest = ofFile[0]!;
      bytes += longest.bytes;
      if (bytes > keepBytes || audit.files.isExpired(latestWriteMsOf(longest))) for (const { name } of ofFile) expired.push(name);
    }
    return expired.toReversed();
  }

  /** A copy that remains costs only space, so a failure is not that of the round. */
  async #remove(names: readonly string[], signal: AbortSignal): Promise<void> {
    const { isHeld, log } = this.#options;
    const { store } = this.#destination;
    const problems: string[] = [];
    for (const name of names.slice(0, roundDeletionsMax)) {
      if (isHeld() || problems.length === failedDeletionsMax) break;
      await store.remove(name, signal).catch((error: Error) => problems.push(error.message));
      signal.throwIfAborted();
    }
    const [problem = ''] = problems;
    if (problem !== '' && this.#deletionProblem === '')
      log.warn({ folder: store.location, problem }, 'old copies of audit files remain');
    this.#deletionProblem = problem;
  }
}
