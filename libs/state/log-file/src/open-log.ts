import type { Index, Term } from '@env-cli/raft';
import { assert } from '@env-cli/support';

import { type Batch, encodeBatch } from './batch.ts';
import type { FileIo } from './file-io.ts';
import { LogFileError, systemError } from './log-file-error.ts';
import { recover, type RecoveredLog } from './log-recovery.ts';
import { type Segment, SegmentFiles, type SegmentFilesOptions } from './segment-files.ts';
import { pageBytes } from './segment-header.ts';

/** An opened log whose content is durable. */
export interface OpenedLog {
  readonly recovered: RecoveredLog;
  readonly files: SegmentFiles;
  /** The segments with batches, in order. */
  readonly segments: Segment[];
  /** The preallocated segment after them. */
  readonly next: Segment | null;
}

export interface OpeningOptions extends SegmentFilesOptions {
  readonly createIfEmpty: boolean;
}

/** Opens the segments in a directory, or creates the first one. Rejects with a `LogFileError`. */
export async function openLog(options: OpeningOptions): Promise<OpenedLog> {
  const { io, directory, identity, segmentBytes } = options;
  assert(segmentBytes % pageBytes === 0 && segmentBytes >= 2 * pageBytes, 'a segment consists of at least two whole pages');
  assert(identity.clusterId.length === 16 && identity.diskId.length === 16, 'cluster ids and disk ids have 16 bytes');
  const open: Segment[] = [];
  try {
    return await openSegments(options, open);
  } catch (error) {
    for (const { file } of open) await io.close(file).catch(() => undefined);
    throw systemError('opening the log', directory, error);
  }
}

/** Adds each opened segment to `open`, so that the caller can close them after an error. */
async function openSegments(options: OpeningOptions, open: Segment[]): Promise<OpenedLog> {
  const { io, directory } = options;
  const files = new SegmentFiles(options);
  open.push(...(await files.openAll()));
  const recovered = (await recover(io, open)) ?? (await makeLog(files, options, open));
  await rewriteLastBatch(io, directory, recovered);
  const used = open.indexOf(recovered.last.segment) + 1;
  return { recovered, files, segments: open.slice(0, used), next: open[used] ?? null };
}

/**
 * Writes and syncs the last batch again. The data read at the start may exist only in the page cache: a killed process had not
 * synced it, or its sync had failed, after which the kernel marks the pages as clean. All earlier batches are known to be
 * durable.
 */
async function rewriteLastBatch(io: FileIo, directory: string, { last }: RecoveredLog): Promise<void> {
  await io.write(last.segment.file, last.bytes, last.offset);
  await io.datasync(last.segment.file);
  await io.syncDirectory(directory);
}

async function makeLog(files: SegmentFiles, options: OpeningOptions, open: Segment[]): Promise<RecoveredLog> {
  const { io, directory, createIfEmpty } = options;
  if (!createIfEmpty) {
    throw new LogFileError('log-missing', directory, 'the log is missing, and with it the votes of this member');
  }
  if (open.length === 0) {
    await io.makeDirectory(directory);
    const made = await files.prepare(1);
    assert(made !== null, 'the preparation of the first segment is never cancelled');
    open.push(made);
  }
  const segment = open[0]!;
  const first: Batch = {
    sequence: 1,
    durableUpTo: { segment: segment.id, offset: pageBytes },
    previousCrc: 0,
    purpose: 'append',
    hardState: { term: 0 as Term, votedFor: null },
    previous: { index: 0 as Index, term: 0 as Term },
    entries: [],
  };
  const page = new Uint8Array(pageBytes);
  encodeBatch(first, segment, page);
  await io.write(segment.file, page, pageBytes);
  await io.datasync(segment.file);
  const recovered = await recover(io, open);
  assert(recovered !== null, 'recovery finds the batch that was just written');
  return recovered;
}
