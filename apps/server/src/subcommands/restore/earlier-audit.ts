import { existsSync, mkdirSync, readFileSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { gunzipSync } from 'node:zlib';

import { headerIn, recordOf } from '@env-cli/audit';
import { type StoredFile, type StoreSettings, withFilesBeside } from '@env-cli/provider-registry';
import { replaceFile } from '@env-cli/store-lmdb';
import { formatCount } from '@env-cli/support';
import { syncDirectory } from '@env-cli/system';

import { type AuditCopy, ContentScan, copiesByFile, copyNameStartOf, fileKeyOf } from '../../features/audit/audit-copy.ts';
import { auditFolderOf } from '../../features/audit/audit-files.ts';
import { earlierFilesIn, earlierFolderOf, earlierPathOf } from '../../features/audit/earlier-files.ts';
import { chainFilesIn } from '../../features/audit/read-files.ts';

export interface AuditImport {
  /** The restored data directory. No member may use it meanwhile. */
  readonly dataDir: string;
  /** The whole id of the restored cluster, in hexadecimal digits. */
  readonly clusterId: string;
  /** The path or URL of the restored backup. The copies are beside it. */
  readonly backup: string;
  readonly settings: StoreSettings;
  /** Another data directory, whose audit files are imported too. */
  readonly oldDataDir?: string;
}

export interface ImportedAudit {
  /** The number of earlier files that the data directory has now. */
  readonly fileCount: number;
  /** Sentences about the files that were not imported. */
  readonly problems: readonly string[];
}

/** A file ends with the batch that exceeds 16 MiB, and a batch has at most 64 MiB. */
const contentBytesMax = 128 * 2 ** 20;
const listedProblemsMax = 10;
/** Number of failed reads in a row after which the place counts as unreachable. */
const failedReadsMax = 3;

/**
 * Imports the copies of a cluster's audit files into the folder of the earlier files. It adds only records that the data directory lacks, so
 * it can be repeated. It does not reject, because a restore must not depend on the audit log.
 */
export async function importEarlierAudit({
  dataDir,
  clusterId,
  backup,
  settings,
  oldDataDir,
}: AuditImport): Promise<ImportedAudit> {
  const files = new EarlierImport(auditFolderOf(dataDir), clusterId);
  if (oldDataDir !== undefined) await files.attempt(auditFolderOf(oldDataDir), () => files.addFolder(auditFolderOf(oldDataDir)));
  await files.attempt('The audit log beside the backup', () =>
    withFilesBeside({ backup, start: copyNameStartOf(clusterId), settings }, (stored, read) => files.addCopies(stored, read)),
  );
  const { problems } = files;
  const more = problems.length - listedProblemsMax;
  return {
    fileCount: earlierFilesIn(auditFolderOf(dataDir)).length,
    problems:
      more > 0 ? [...problems.slice(0, listedProblemsMax), `The import had ${formatCount(more, 'further problem')}.`] : problems,
  };
}

/** The lines for the output of a restore. */
export function earlierAuditLines({ fileCount, problems }: ImportedAudit): string[] {
  const result =
    fileCount === 0
      ? 'No earlier audit file was imported, so the audit log starts empty.'
      : `Searches of the audit log include ${formatCount(fileCount, 'earlier audit file')}.`;
  return [result, ...problems];
}

class EarlierImport {
  readonly problems: string[] = [];
  readonly #folder: string;
  readonly #clusterId: string;
  /** The paths of the files of the present chain, by their key. Null until they are read. */
  #chain: Map<string, string> | null = null;

  constructor(folder: string, clusterId: string) {
    this.#folder = folder;
    this.#clusterId = clusterId;
  }

  async attempt(what: string, work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (error) {
      this.problems.push(`${what} was not imported: ${(error as Error).message.replace(/\.$/, '')}.`);
    }
  }

  async addFolder(folder: string): Promise<void> {
    if (!existsSync(folder)) return;
    for (const { path } of [...earlierFilesIn(folder), ...(await chainFilesIn(folder))])
      await this.attempt(path, async () => {
        const { size } = statSync(path);
        refuseLarge(size);
        if (size > 0) await this.#add(readFileSync(path));
      });
  }

  async addCopies(stored: readonly StoredFile[], read: (file: StoredFile) => Promise<Buffer>): Promise<void> {
    const byName = new Map(stored.map((file) => [file.name, file]));
    let failedReads = 0;
    for (const copies of copiesByFile([...byName.keys()]).values()) {
      const imported = new Set<string>();
      for (const copy of copies) {
        if (imported.has(copy.name)) continue;
        if (failedReads === failedReadsMax)
          throw new Error(`${failedReadsMax} reads in a row have failed, so the older copies were left out`);
        await this.attempt(copy.name, async () => {
          const file = byName.get(copy.name)!;
          refuseLarge(Math.max(file.bytes, copy.bytes));
          failedReads++;
          const packed = await read(file);
          failedReads = 0;
          const content = unpacked(packed, copy);
          const { contained } = new ContentScan(copies).add(content);
          if (!contained.has(copy.name)) throw new Error('its content differs from the hash in its name');
          await this.#add(content);
          for (const name of contained) imported.add(name);
        });
      }
    }
  }

  async #add(content: Buffer): Promise<void> {
    const header = headerIn(content);
    if (header === null) throw new Error('its first line is no header of an audit file');
    if (header.clusterId !== this.#clusterId) throw new Error('it belongs to another cluster');
    const file = { createdMs: header.timeMs, number: header.file };
    if (!Object.values(file).every((value) => Number.isSafeInteger(value) && value >= 0))
      throw new Error('its header is damaged');
    mkdirSync(earlierFolderOf(this.#folder), { recursive: true, mode: 0o700 });
    for (const folder of [this.#folder, dirname(this.#folder)]) syncDirectory(folder);
    this.#chain ??= new Map((await chainFilesIn(this.#folder)).map((own) => [fileKeyOf(own), own.path]));
    const [path, ownPath] = [earlierPathOf(this.#folder, file), this.#chain.get(fileKeyOf(file))];
    const united = union({
      added: content.subarray(0, content.lastIndexOf('\n') + 1),
      present: existsSync(path) ? readFileSync(path) : Buffer.alloc(0),
      inChain: ownPath === undefined ? null : readFileSync(ownPath),
    });
    if (united !== null) replaceFile(path, united);
  }
}

function refuseLarge(bytes: number): void {
  if (bytes > contentBytesMax) throw new Error(`it has more than ${contentBytesMax} bytes`);
}

function unpacked(packed: Buffer, { bytes }: AuditCopy): Buffer {
  try {
    return gunzipSync(packed, { maxOutputLength: bytes });
  } catch (cause) {
    throw new Error('it is damaged', { cause });
  }
}

/**
 * The new content of an earlier file, or null if it has all records. Two versions of a file differ if an old copy of the data directory has
 * continued it. Their union has no hashes, because it is no chain.
 */
function union({ added, present, inChain }: { added: Buffer; present: Buffer; inChain: Buffer | null }): Buffer | null {
  if (present.subarray(0, added.length).equals(added)) return null;
  if (inChain === null && added.subarray(0, present.length).equals(present)) return added;
  const known = new Set(inChain === null ? [] : recordLinesIn(inChain));
  const lines = new Set(recordLinesIn(present));
  const countBefore = lines.size;
  for (const line of recordLinesIn(added)) if (!known.has(line)) lines.add(line);
  if (lines.size === countBefore) return null;
  // Each line starts with its time.
  return Buffer.from(`${[added.toString('utf8', 0, added.indexOf('\n')), ...[...lines].toSorted()].join('\n')}\n`);
}

function recordLinesIn(content: Buffer): string[] {
  return content
    .toString()
    .split('\n')
    .filter((line) => recordOf(line) !== null);
}
