import { decodeUtf8, encodeUtf8 } from '@env-cli/support';

import {
  type AuditFileHeader,
  type ChainPosition,
  chainStart,
  hashOfBatch,
  headerStart,
  sealStart,
  type TextHash,
} from './chain.ts';

/** The first place at which a file differs from what the member wrote. */
export interface AuditGap {
  /** - `unfinished`: the last batch has no end. A member can be writing it, or has crashed. All earlier batches are correct. */
  readonly kind: 'header' | 'damaged' | 'unfinished';
  /** Counts from 1. */
  readonly line: number;
  readonly problem: string;
  /** Whether no complete batch follows. An interrupted write causes such a gap. */
  readonly atEnd: boolean;
}

export interface FileCheck {
  /** Null if the first line is damaged. */
  readonly header: AuditFileHeader | null;
  /** The place after the last correct batch. */
  readonly end: ChainPosition;
  /** Length of the correct part in bytes. */
  readonly endOffset: number;
  /** Null if the file is correct. */
  readonly gap: AuditGap | null;
}

const lineBreak = 0x0a;
const sealBytes = encodeUtf8(sealStart);

/** Checks all batches of an audit file up to the first gap. `onBatch` receives the end of each correct batch. */
export function checkFile(bytes: Uint8Array, hash: TextHash, onBatch: (end: ChainPosition) => void = () => undefined): FileCheck {
  const header = headerIn(bytes);
  if (header === null) {
    return {
      header,
      end: chainStart,
      endOffset: 0,
      gap: {
        kind: 'header',
        line: 1,
        problem: 'the first line is no header of an audit file',
        atEnd: lastBatchIn(bytes) === null,
      },
    };
  }
  let end = header.after;
  let batchAt = bytes.indexOf(lineBreak) + 1;
  let batchLine = 2;
  let line = 2;
  for (let at = batchAt; at < bytes.length; line++) {
    const next = bytes.indexOf(lineBreak, at) + 1;
    if (next === 0) break;
    if (startsWith(bytes, at, sealBytes)) {
      const lines = bytes.subarray(batchAt, at);
      const seal = sealIn(bytes.subarray(at, next));
      const isCorrect = seal?.sequence === end.sequence + line - batchLine && seal.hash === hashOfBatch(hash, end.hash, lines);
      if (!isCorrect)
        return {
          header,
          end,
          endOffset: batchAt,
          gap: { kind: 'damaged', atEnd: next === bytes.length, ...gapIn(lines, end.sequence, batchLine, line) },
        };
      end = seal;
      onBatch(end);
      batchAt = next;
      batchLine = line + 1;
    }
    at = next;
  }
  if (batchAt === bytes.length) return { header, end, endOffset: batchAt, gap: null };
  const problem = `the records after ${end.sequence} have no hash: the member is writing them, or it was interrupted`;
  return { header, end, endOffset: batchAt, gap: { kind: 'unfinished', line: batchLine, problem, atEnd: true } };
}

/** Returns the end of the last batch of a file, without checking its hash. Null if the file has no complete batch. */
export function lastBatchIn(bytes: Uint8Array): ChainPosition | null {
  for (let end = bytes.lastIndexOf(lineBreak); end > 0;) {
    const before = bytes.lastIndexOf(lineBreak, end - 1);
    const seal = startsWith(bytes, before + 1, sealBytes) ? sealIn(bytes.subarray(before + 1, end + 1)) : null;
    if (seal !== null) return seal;
    end = before;
  }
  return null;
}

/** Reads the first line of a file. Null if it is no header. */
export function headerIn(bytes: Uint8Array): AuditFileHeader | null {
  const line = bytes.subarray(0, bytes.indexOf(lineBreak) + 1);
  const fields = startsWith(bytes, 0, encodeUtf8(headerStart)) ? fieldsIn(line) : null;
  const after = fields?.['after'] as Partial<ChainPosition> | undefined;
  if (fields === null || typeof after?.sequence !== 'number' || typeof after.hash !== 'string') return null;
  return {
    clusterId: String(fields['cluster']),
    member: Number(fields['member']),
    file: Number(fields['file']),
    timeMs: Number(fields['createdMs']),
    after: { sequence: after.sequence, hash: after.hash },
  };
}

function sealIn(line: Uint8Array): ChainPosition | null {
  const fields = fieldsIn(line);
  const { sealed, hash } = fields ?? {};
  return typeof sealed === 'number' && typeof hash === 'string' ? { sequence: sealed, hash } : null;
}

/** Names the first record that is missing or out of place, or all records of the batch if only their content differs. */
function gapIn(lines: Uint8Array, before: number, firstLine: number, sealLine: number): Pick<AuditGap, 'line' | 'problem'> {
  let line = firstLine;
  let expected = before + 1;
  for (let at = 0; at < lines.length; line++, expected++) {
    const next = lines.indexOf(lineBreak, at) + 1;
    const sequence = fieldsIn(lines.subarray(at, next))?.['sequence'];
    if (sequence === undefined) return { line, problem: `record ${expected} was changed` };
    if (sequence !== expected)
      return { line, problem: `record ${expected} is missing, and record ${Number(sequence)} is in its place` };
    at = next;
  }
  const problem = `a record between ${before + 1} and ${expected - 1} was changed or removed (lines ${firstLine} to ${sealLine})`;
  return { line: firstLine, problem };
}

/** Null if the line is no JSON object. */
function fieldsIn(line: Uint8Array): Readonly<Record<string, unknown>> | null {
  try {
    const value: unknown = JSON.parse(decodeUtf8(line));
    return typeof value === 'object' ? (value as Readonly<Record<string, unknown>> | null) : null;
  } catch {
    return null;
  }
}

function startsWith(bytes: Uint8Array, at: number, start: Uint8Array): boolean {
  for (let i = 0; i < start.length; i++) if (bytes[at + i] !== start[i]) return false;
  return true;
}
