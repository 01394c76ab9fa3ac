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
  /**
   * Set if another program has disabled the newest version, so that its value cannot be read. The newest stamp says which value the
   * mirror wrote last. Not set for a key that the mirror has disabled in place of a deletion.
   */
  readonly isDisabled?: true;
  /** Set if the target never returns the value. `valueHash` is then that of the stamp, or matches no value. */
  readonly isHidden?: true;
  /** Set for a hidden value without a stamp, if the target dates its last change before the last complete delivery. */
  readonly isOlderThanDelivery?: true;
  readonly manager?: Manager;
  readonly form?: StoredForm;
  /** Why no secret may be written to this key while it keeps its properties, and what to do. Absent if it protects secrets. */
  readonly exposure?: string;
  /** The variables that the key shows as plain values, or `all`. Only for a target that must not show secrets. */
  readonly readable?: readonly string[] | 'all';
  /** Set if the value expires soon, so that the mirror must write it again. */
  readonly needsRenewal?: true;
  /** Set if the provider has work on a key of the mirror that changes no value, such as the removal of old versions. */
  readonly needsUpkeep?: true;
  /** Number of old versions that this work destroys. */
  readonly surplusVersions?: number;
  /** The validity of a value that the mirror must renew, in milliseconds. */
  readonly renewedValidityMs?: number;
}

/** Another system that manages a key. */
export interface Manager {
  /** A phrase after "managed by", such as `CloudFormation`. */
  readonly name: string;
  /** Whether the system changes the value by itself, as a rotation does. Otherwise it only defines the key. */
  readonly writesValue: boolean;
}

/** How a key holds its variables. An adopted key keeps this form. It contains no value. */
export interface StoredForm {
  /** The keyed hash of the bytes that the mirror would render for the same variables, without attributes. */
  readonly variablesHash: string;
  /** As in the wanted content. Absent: the mirror chooses them. */
  readonly attributes?: string;
  /** Whether the key is unencrypted, although the store could encrypt it. */
  readonly isPlain?: boolean;
  /** The fields of a JSON object in their order. */
  readonly fields?: readonly { readonly name: string; readonly type: 'string' | 'number' | 'boolean' }[];
}

/**
 * The keys of one environment at the target: all requested keys that exist, and all keys with the stamp of this mirror and
 * environment. A read that cannot see all of them must fail.
 */
export interface ObservedTarget {
  readonly keys: readonly ObservedKey[];
  /** The workloads of the environment that do not exist. Absent if there are none. */
  readonly missingWorkloads?: readonly string[];
  /** The stamps of other environments and mirrors in the workloads of the environment, with the target's names. */
  readonly sharers?: readonly Stamp[];
  /** Set if a write takes variables of a workload from an environment with fewer approvals. */
  readonly takesVariables?: true;
}
