import type { Stamp } from './stamp.ts';

/** A key at the target. Its value stays in the provider; only the keyed hash is here. */
export interface ObservedKey {
  /** The name at the target: a path, a parameter, a secret. */
  readonly key: string;
  /**
   * The ownership stamps of the key, oldest first. Empty: no mirror owns the key. A store that keeps stamp and value together has
   * at most one. Other stores also list the stamp of an unfinished write. After a crash, the mirror then recognises both the old
   * and the new value as its own.
   */
  readonly stamps: readonly Stamp[];
  /**
   * Whether a stamped write is known to be complete. False if the stamp was written before the first value and nothing confirmed
   * the write. Then the mirror owns the key only if the value matches a stamp. Always true for a store that keeps stamp and value
   * together.
   */
  readonly landed: boolean;
  /** The keyed hash of the value. Null: there is a stamp without a value. */
  readonly valueHash: string | null;
  /** The version that the store assigned, such as an etag, for conditional writes. Can be empty. */
  readonly version: string;
  /** What the target does with the content, such as the workloads that run it. It contains no value. The status `SYNCED` has it as its reason. */
  readonly note?: string;
  /** Information for the operator if the key blocks the mirror. It contains no value. */
  readonly remark?: string;
}

/**
 * The keys of one environment at the target: all requested keys that exist, and all keys with the stamp of this mirror and
 * environment. A read that cannot see all of them must fail.
 */
export interface ObservedTarget {
  readonly keys: readonly ObservedKey[];
  /** The workloads of the environment that do not exist. Absent if there are none. */
  readonly missingWorkloads?: readonly string[];
}
