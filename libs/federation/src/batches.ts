import type { SentChange } from './messages.ts';

/** Size of the changes in one message or command. A larger change is alone in its batch. */
const batchBytesMax = 2 * 1024 * 1024;

export interface RowLimit {
  readonly rowsMax: number;
  rowsOf(change: SentChange): number;
}

const noRowLimit: RowLimit = { rowsMax: Infinity, rowsOf: () => 0 };

/** Divides changes into at least one batch. It divides a revision only if that revision alone exceeds a limit. */
export function batchesOf(changes: readonly SentChange[], limit: RowLimit = noRowLimit): (readonly SentChange[])[] {
  const batches: (readonly SentChange[])[] = [];
  let start = 0;
  do {
    let end = start;
    let wholeEnd = start;
    for (let rows = 0, bytes = 0; end < changes.length; end++) {
      const change = changes[end]!;
      rows += limit.rowsOf(change);
      bytes += change.bytes;
      if (end > start && (rows > limit.rowsMax || bytes > batchBytesMax)) break;
      if (change.origin.revision !== changes[end + 1]?.origin.revision) wholeEnd = end + 1;
    }
    if (wholeEnd > start) end = wholeEnd;
    batches.push(changes.slice(start, end));
    start = end;
  } while (start < changes.length);
  return batches;
}

/** The position that a batch reaches: the revision before the next batch, or `last` for the last batch. */
export function positionBefore(next: readonly SentChange[] | undefined, last: number): number {
  return next === undefined ? last : next[0]!.origin.revision - 1;
}
