import { type MemoryTables, readProgress } from '@env-cli/keyspace';
import type { Index, MemberId, Term } from '@env-cli/raft';

/** A copy of the state that one member sends to another. */
export interface Spool {
  readonly rows: MemoryTables;
  readonly index: Index;
  readonly indexTerm: Term;
  /** The `term` of the `send-snapshot` effect. */
  readonly term: Term;
  readonly from: MemberId;
  /** The incarnation of the sender. Later incarnations ignore replies. */
  readonly fromIncarnation: number;
}

export function spoolOf(rows: MemoryTables, from: MemberId, fromIncarnation: number, term: Term): Spool {
  const { appliedIndex, appliedTerm } = readProgress(rows);
  return { rows: rows.clone(), index: appliedIndex as Index, indexTerm: appliedTerm as Term, term, from, fromIncarnation };
}
