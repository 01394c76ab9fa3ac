import type { CommandOutcome } from '../results/command-result.ts';

/** A committed entry of the log. */
export interface CommittedEntry {
  readonly index: number;
  readonly term: number;
  readonly kind: 'noop' | 'command' | 'configuration';
  /** The result of `encodeEntryData` for `command`, opaque bytes for `configuration`, empty for `noop`. */
  readonly data: Uint8Array;
}

/** The data of a command entry: the commands that were pending at the leader. */
export interface EntryData {
  /** Wall clock of the leader, in milliseconds since 1970. */
  readonly stampMs: number;
  /** Milliseconds on the monotonic clock of the leader since its previous entry in this term. 0 for the first one. */
  readonly deltaMs: number;
  /** Encoded commands, at most 256. An entry without commands advances the cluster time and the background work. */
  readonly commands: readonly Uint8Array[];
}

/** The results of the commands of an entry, in their order. */
export interface EntryOutcome {
  readonly outcomes: readonly CommandOutcome[];
  /** The state hashes right after this entry. Null unless the entry contains `mark-hashes`. */
  readonly hashes: StateHashes | null;
}

/** Hashes of the state at a log index. Members with the same state have the same hashes. */
export interface StateHashes {
  readonly index: number;
  /** 8 bytes for each table, in the order of `tableNames` without `meta`; then 8 bytes of the hash chain over all entries. */
  readonly bytes: Uint8Array;
}
