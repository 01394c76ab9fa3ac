import type { Brand } from '@env-cli/support';

/** The index of a log entry, from 1 to 2^53 − 1. 0 is the position before the first entry. */
export type Index = Brand<number, 'Index'>;

/** The number of a term, from 1 to 2^53 − 1. 0 is the time before the first election. */
export type Term = Brand<number, 'Term'>;

/** The id of a member, from 1 to 2^32 − 1. Ids are never reused, because a member that loses its disk also loses its votes. */
export type MemberId = Brand<number, 'MemberId'>;

/** `noop` starts a term, `command` contains bytes for the state machine, and `configuration` contains the set of members. */
export type EntryKind = 'noop' | 'command' | 'configuration';

export interface Entry {
  readonly index: Index;
  readonly term: Term;
  readonly kind: EntryKind;
  /** The proposed bytes of a `command`, or an encoded configuration. Empty for `noop`. */
  readonly data: Uint8Array;
}

/** The latest term and the vote in it. They must be durable (raft.pdf figure 2, "persistent state"). */
export interface HardState {
  readonly term: Term;
  /** Null if the member has not voted in this term. */
  readonly votedFor: MemberId | null;
}
