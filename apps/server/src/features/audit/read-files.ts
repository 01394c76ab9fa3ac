import { join } from 'node:path';

import { type AuditRecord, headerIn, mergeMs, recordOf } from '@env-cli/audit';

import type { RecordFilter } from '../../calls/audit/record-filter.ts';
import { fileNumbersIn, latestWriteMsOf } from './audit-files.ts';
import { type IdentifiedFile } from './earlier-files.ts';
import { linesOf, partsOf } from './file-lines.ts';

/** A record can be written this much later than its event, in milliseconds. */
const recordDelayMsMax = 2 * mergeMs;

/** Reads the matching records of audit files, oldest first, with one group for each part of a file. `paths` are in their order. A file can be deleted in the meantime. */
export async function* readFiles(paths: readonly string[], filter: RecordFilter): AsyncGenerator<readonly AuditRecord[]> {
  for (const [at, path] of paths.entries()) {
    const next = paths[at + 1];
    const [startMs, endMs] = [await createdMsOf(path), next === undefined ? Infinity : await createdMsOf(next)];
    // All records of a file are older than the next file, unless the clock was set back.
    if (startMs <= endMs && (endMs <= filter.sinceMs || startMs - recordDelayMsMax >= filter.untilMs)) continue;
    yield* readFile(path, filter);
  }
}

/** As {@link readFiles}. The next file does not show the end of an earlier one, because it can be of another chain. */
export async function* readEarlierFiles(
  files: readonly IdentifiedFile[],
  filter: RecordFilter,
): AsyncGenerator<readonly AuditRecord[]> {
  for (const file of files)
    if (latestWriteMsOf(file) + recordDelayMsMax > filter.sinceMs && file.createdMs - recordDelayMsMax < filter.untilMs)
      yield* readFile(file.path, filter);
}

async function* readFile(path: string, filter: RecordFilter): AsyncGenerator<readonly AuditRecord[]> {
  for await (const { lines } of linesOf(path)) {
    const records = lines.filter((line) => filter.canMatch(line)).map(recordOf);
    yield records.filter((record) => record !== null && filter.matches(record)) as AuditRecord[];
  }
}

/** The files of the chain in an audit folder, oldest first. */
export async function chainFilesIn(folder: string): Promise<IdentifiedFile[]> {
  const files: IdentifiedFile[] = [];
  for (const number of fileNumbersIn(folder)) {
    const path = join(folder, `${number}.jsonl`);
    files.push({ path, number, createdMs: await createdMsOf(path) });
  }
  return files;
}

/** 0 if the file has no header, so that it is read. */
export async function createdMsOf(path: string): Promise<number> {
  for await (const bytes of partsOf(path)) return headerIn(bytes)?.timeMs ?? 0;
  return 0;
}
