import { type AuditRecord, headerIn, mergeMs, recordOf } from '@env-cli/audit';

import type { RecordFilter } from '../../calls/audit/record-filter.ts';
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
    for await (const { lines } of linesOf(path)) {
      const records = lines.filter((line) => filter.canMatch(line)).map(recordOf);
      yield records.filter((record) => record !== null && filter.matches(record)) as AuditRecord[];
    }
  }
}

/** 0 if the file has no header, so that it is read. */
export async function createdMsOf(path: string): Promise<number> {
  for await (const bytes of partsOf(path)) return headerIn(bytes)?.timeMs ?? 0;
  return 0;
}
