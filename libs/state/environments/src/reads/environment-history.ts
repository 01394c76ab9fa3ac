import {
  bytesOfBinaryString,
  changeAt,
  type ChangePosition,
  type ChangeReader,
  environmentKey,
  readChange,
  EnvironmentRow,
  readProgress,
  type ReadTables,
  type Revision,
} from '@env-cli/keyspace';

import { refusalOfRevision } from './state-position.ts';
import type { Refusal } from '../results/command-refusal.ts';

export interface HistoryRequest {
  readonly namespace: string;
  readonly name: string;
  /**
   * The page starts with the newest change at or before this revision. Null starts with the newest change. For the next page,
   * pass `next`.
   */
  readonly upTo: Revision | null;
  /** Omits the changes up to this revision. */
  readonly after?: Revision;
  readonly rowsMax: number;
  /** The page ends after this many bytes of changes. It contains at least one change. */
  readonly bytesMax: number;
}

/** Changes of an environment, newest first. They include earlier environments of the same name. */
export type HistoryResult =
  | {
      readonly kind: 'page';
      readonly changes: readonly ChangeReader[];
      /** `upTo` of the next page, or null after the last one. */
      readonly next: Revision | null;
      /** Older changes were compacted. */
      readonly compacted: boolean;
    }
  | { readonly kind: 'refused'; readonly refusal: Refusal };

/** Reads the changes of one environment. The first one needs O(log n) reads. */
export function history(tables: ReadTables, request: HistoryRequest): HistoryResult {
  const { namespace, name, after = 0, rowsMax, bytesMax } = request;
  const position = readProgress(tables);
  const upTo = request.upTo ?? position.revision;
  const refusal = refusalOfRevision(upTo, position);
  if (refusal !== null) return { kind: 'refused', refusal };
  const changes: ChangeReader[] = [];
  const bytes = tables.get('environments', bytesOfBinaryString(environmentKey(namespace, name)));
  if (bytes === undefined) return { kind: 'page', changes, next: null, compacted: false };
  const newest = changeAt(tables, new EnvironmentRow(namespace, name, bytes), upTo, position.floor);
  if (newest === null || newest === 'compacted') return { kind: 'page', changes, next: null, compacted: newest === 'compacted' };
  if (newest.revision <= after) return { kind: 'page', changes, next: null, compacted: false };
  let length = 0;
  for (let change = newest; ;) {
    changes.push(change);
    length += change.lengthBytes;
    const previous: ChangePosition = change.previous;
    if (previous.revision <= position.floor) return { kind: 'page', changes, next: null, compacted: previous.revision > 0 };
    if (previous.revision <= after) return { kind: 'page', changes, next: null, compacted: false };
    if (changes.length >= rowsMax || length >= bytesMax) {
      return { kind: 'page', changes, next: previous.revision, compacted: false };
    }
    change = readChange(tables, previous)!;
  }
}
