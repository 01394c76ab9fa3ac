import type { CommandResult } from '@env-cli/environments';
import type { Revision } from '@env-cli/keyspace';
import type { Entry, EntryKind, Index, Term } from '@env-cli/raft';
import type { AppliedResult, ProposalBatch } from '@env-cli/replica';
import { ByteReader, ByteWriter } from '@env-cli/support';

// Each object and each buffer in a message costs both threads an allocation. These forms have at most one buffer for any number of items.
// The most frequent messages consist of such a form alone, because the names of an object's fields cost more than a small buffer.

/** Entries for the apply thread: index, term, kind and data of each. */
export type FlatEntries = Uint8Array<ArrayBuffer>;

const entryKinds = ['noop', 'command', 'configuration'] as const satisfies readonly EntryKind[];
/** Maximum length of the fields before the data of an entry. */
const entryHeadBytesMax = 25;

export function flattenEntries(entries: readonly Entry[]): FlatEntries {
  const writer = new ByteWriter(entries.reduce((bytes, { data }) => bytes + entryHeadBytesMax + data.length, 0));
  for (const { index, term, kind, data } of entries) writer.varint(index).varint(term).u8(entryKinds.indexOf(kind)).bytes(data);
  return writer.cut();
}

export function unflattenEntries(flat: FlatEntries): Entry[] {
  const entries: Entry[] = [];
  for (const reader = new ByteReader(flat); reader.remaining > 0;) {
    entries.push({
      index: reader.varint() as Index,
      term: reader.varint() as Term,
      kind: entryKinds[reader.u8()]!,
      data: reader.bytes(),
    });
  }
  return entries;
}

/** The arrays of a `ProposalBatch` in one buffer, after the number of commands. */
export type FlatBatch = ArrayBuffer;

const countBytes = 8;
/** A counter, a deadline, a number of rows and an end. */
const commandHeadBytes = 8 + 8 + 4 + 4;

export function flattenBatch(parts: { readonly [Part in keyof ProposalBatch]: ArrayLike<number> }): FlatBatch {
  const count = parts.counters.length;
  const flat = new ArrayBuffer(countBytes + count * commandHeadBytes + parts.bytes.length);
  new DataView(flat).setUint32(0, count);
  const { counters, deadlinesMs, rows, ends, bytes } = unflattenBatch(flat);
  counters.set(parts.counters);
  deadlinesMs.set(parts.deadlinesMs);
  rows.set(parts.rows);
  ends.set(parts.ends);
  bytes.set(parts.bytes);
  return flat;
}

/** The arrays of the result are views of `flat`. */
export function unflattenBatch(flat: FlatBatch): ProposalBatch {
  const count = new DataView(flat).getUint32(0);
  const counters = new Float64Array(flat, countBytes, count);
  const deadlinesMs = new Float64Array(flat, endOf(counters), count);
  const rows = new Uint32Array(flat, endOf(deadlinesMs), count);
  const ends = new Uint32Array(flat, endOf(rows), count);
  return { counters, deadlinesMs, rows, ends, bytes: new Uint8Array(flat, endOf(ends)) };
}

function endOf({ byteOffset, byteLength }: ArrayBufferView): number {
  return byteOffset + byteLength;
}

/** A batch that the apply thread has applied. */
export interface AppliedHead {
  readonly index: number;
  readonly term: number;
  readonly revision: number;
  /** Whether other threads can read the batch. If not, the message `published` follows, or a batch that is published. */
  readonly isPublished: boolean;
}

/**
 * The fields of {@link AppliedHead}, and then three items for each command of this member: counter, index and result. The most
 * frequent result, `applied`, is only its revision.
 */
export type FlatApplied = [index: number, term: number, revision: number, isPublished: 0 | 1, ...(number | CommandResult)[]];

const appliedHeadItems = 4;

export function flattenApplied(head: AppliedHead, results: readonly AppliedResult[]): FlatApplied {
  const flat: FlatApplied = [head.index, head.term, head.revision, head.isPublished ? 1 : 0];
  for (const { counter, index, result } of results)
    flat.push(
      counter,
      index,
      result.kind === 'applied' && (result.dependents ?? result.marked) === undefined ? result.revision : result,
    );
  return flat;
}

export function appliedHeadOf(flat: FlatApplied): AppliedHead {
  return { index: flat[0], term: flat[1], revision: flat[2], isPublished: flat[3] === 1 };
}

/** Calls `each` for every result, in order. */
export function forEachResult(flat: FlatApplied, each: (counter: number, index: number, result: CommandResult) => void): void {
  for (let at = appliedHeadItems; at < flat.length; at += 3) {
    const result = flat[at + 2]!;
    each(
      flat[at] as number,
      flat[at + 1] as number,
      typeof result === 'number' ? { kind: 'applied', revision: result as Revision } : result,
    );
  }
}
