import { assert } from '@env-cli/support';

/**
 * A batch of commands as five flat arrays, which can be transferred to another thread without a copy. All arrays except `bytes`
 * have one element per command.
 */
export interface ProposalBatch {
  /** Identifies the request at its origin (`RequestId.counter`). */
  readonly counters: Float64Array;
  /** The time after which a command must not be proposed, on the monotonic clock of the process that holds the batch. */
  readonly deadlinesMs: Float64Array;
  /** Maximum number of rows that the command may process. Limits the work per entry (`entryLimits.commandRowsMax`). */
  readonly rows: Uint32Array;
  /** The end of each command in `bytes`. A command begins at the end of the previous one. */
  readonly ends: Uint32Array;
  readonly bytes: Uint8Array;
}

/** The number of commands in a batch. */
export function sizeOf(batch: ProposalBatch): number {
  return batch.counters.length;
}

/** The encoded command at an index, as a view. */
export function commandAt(batch: ProposalBatch, place: number): Uint8Array {
  return batch.bytes.subarray(startOf(batch, place), batch.ends[place]);
}

/** The size of the command at an index, in bytes. */
export function commandBytesAt(batch: ProposalBatch, place: number): number {
  return batch.ends[place]! - startOf(batch, place);
}

/** The batch without the commands before an index, as views. */
export function tailOf(batch: ProposalBatch, place: number): ProposalBatch {
  if (place === 0) return batch;
  const start = startOf(batch, place);
  return {
    counters: batch.counters.subarray(place),
    deadlinesMs: batch.deadlinesMs.subarray(place),
    rows: batch.rows.subarray(place),
    ends: batch.ends.subarray(place).map((end) => end - start),
    bytes: batch.bytes.subarray(start),
  };
}

function startOf(batch: ProposalBatch, place: number): number {
  return place === 0 ? 0 : batch.ends[place - 1]!;
}

/** Asserts that the arrays of a batch are consistent. Validate data from other processes first. */
export function assertBatch(batch: ProposalBatch): void {
  const { counters, deadlinesMs, rows, ends, bytes } = batch;
  const size = counters.length;
  assert(
    deadlinesMs.length === size && rows.length === size && ends.length === size,
    'a batch has one deadline, row count and end per command',
  );
  assert(
    size === 0 ? bytes.length === 0 : ends[size - 1] === bytes.length,
    'the last command of a batch ends at the end of its bytes',
  );
}
