/** Size of the changes in one message or command. A larger change is alone in its batch. */
const batchBytesMax = 2 * 1024 * 1024;

interface Sized {
  readonly bytes: number;
  readonly origin: { readonly revision: number };
}

export interface RowLimit<Change> {
  readonly rowsMax: number;
  rowsOf(change: Change): number;
}

const noRowLimit: RowLimit<unknown> = { rowsMax: Infinity, rowsOf: () => 0 };

/** Divides changes into at least one batch. It divides a revision only if that revision alone exceeds a limit. */
export function batchesOf<Change extends Sized>(
  changes: readonly Change[],
  limit: RowLimit<Change> = noRowLimit,
): (readonly Change[])[] {
  const batches: (readonly Change[])[] = [];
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
export function positionBefore(next: readonly Sized[] | undefined, last: number): number {
  return next === undefined ? last : next[0]!.origin.revision - 1;
}
