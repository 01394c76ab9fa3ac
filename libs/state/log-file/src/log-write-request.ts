import type { Entry, HardState } from '@env-cli/raft';

import type { Batch, EntryId } from './batch.ts';

/** A write to the log that is not durable yet. */
export interface LogWriteRequest {
  readonly purpose: Batch['purpose'];
  /** Null if term and vote did not change. */
  readonly hardState: HardState | null;
  /** The entry before `entries`, or the last entry of the log if there are none. */
  readonly previous: EntryId;
  readonly entries: readonly Entry[];
  /** The size that the request adds to a batch. */
  readonly bytes: number;
  readonly done: () => void;
}

/** Several requests, joined into one batch. */
export interface JoinedRequest extends Pick<LogWriteRequest, 'purpose' | 'hardState' | 'previous' | 'entries'> {
  /** The number of joined requests. */
  readonly count: number;
}

/**
 * Joins the first waiting requests into one batch of at most `bytesMax`. The first request is included whatever its size.
 * `requests` must not be empty.
 *
 * A batch holds one run of entries, so entries that a later request replaces are left out.
 */
export function joinRequests(requests: readonly LogWriteRequest[], bytesMax: number): JoinedRequest {
  const first = requests[0]!;
  if (first.purpose !== 'append') return { ...first, count: 1 };
  let { hardState, previous, bytes } = first;
  let entries: readonly Entry[] = first.entries;
  let own: Entry[] | null = null;
  let count = 1;
  for (; count < requests.length; count++) {
    const request = requests[count]!;
    bytes += request.bytes;
    if (request.purpose !== 'append' || bytes > bytesMax) break;
    hardState = request.hardState ?? hardState;
    if (request.entries.length === 0) continue;
    const keptCount = request.previous.index - previous.index;
    if (entries.length === 0 || keptCount <= 0) {
      ({ previous, entries } = request);
      own = null;
      continue;
    }
    own ??= [...entries];
    own.length = keptCount;
    for (const entry of request.entries) own.push(entry);
    entries = own;
  }
  return { purpose: first.purpose, hardState, previous, entries, count };
}
