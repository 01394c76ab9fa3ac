import type { ObservedKey } from './observed.ts';
import { isOwn, isOwnFor, type Stamp } from './stamp.ts';

/** A mirror that compares one environment with its target. */
export interface Claim {
  /** The stamp of new values, without the hash. */
  readonly writer: Omit<Stamp, 'valueHash' | 'origin'>;
  /** Set if epochs are those of homes. Each has its own hash key, so the hashes in earlier stamps say nothing. */
  readonly followsHome?: true;
  /** Whether a value of an earlier home can be below a stamp of this one, after an interrupted write. Defaults to false. */
  readonly isInherited?: boolean;
  /** Keys of an earlier home with a value that the environment has not had recently. Their difference is drift. */
  readonly driftedKeys?: ReadonlySet<string>;
  /** Keys whose stamp names no existing mirror of this cluster. They can be adopted like keys without a stamp. */
  readonly ownerlessKeys?: ReadonlySet<string>;
  /** Keys that the mirror has delivered and that have lost their stamp, by whether they still have the delivered value. */
  readonly unstampedKeys?: ReadonlyMap<string, 'ours' | 'changed'>;
  /** Keys whose stamp has no origin, but which the mirror has created according to the store. */
  readonly createdKeys?: ReadonlySet<string>;
  /** Keys of this mirror for an environment that needs fewer approvals, or that the writer replaces. The writer takes them over. */
  readonly yieldedKeys?: ReadonlySet<string>;
}

/** Who owns a key at the target. */
export type Ownership =
  /** The key does not exist. */
  | 'absent'
  /**
   * The mirror owns the key, and its value matches one of the mirror's stamps. This includes the stamp of an interrupted write.
   */
  | 'ours'
  /** The mirror owns the key, but another program changed or removed it. */
  | 'changed'
  /** The key is one of an earlier home, or was yielded. A difference is not drift, and the key needs a new stamp. */
  | 'inherited'
  /** The key has no stamp, or that of a deleted mirror. */
  | 'unmarked'
  /** The key has the stamp of another mirror, or of another environment of this mirror. */
  | 'others';

export function ownershipOf(
  found: ObservedKey | null,
  { writer, followsHome, isInherited, ownerlessKeys, driftedKeys, yieldedKeys, unstampedKeys }: Claim,
): Ownership {
  if (found === null) return 'absent';
  const newest = found.stamps.at(-1);
  if (newest === undefined)
    return unstampedKeys?.get(found.key) ?? (found.valueHash === null && !found.isDisabled ? 'absent' : 'unmarked');
  if (yieldedKeys?.has(found.key)) return 'inherited';
  if (!isOwnFor(found.stamps.at(-1), writer, writer.environment))
    return found.valueHash !== null && ownerlessKeys?.has(found.key) ? 'unmarked' : 'others';
  if (found.stamps.some((stamp) => isOwn(stamp, writer) && stamp.valueHash === found.valueHash)) return 'ours';
  // Some providers derive `landed` from the hashes, so it says nothing here either.
  if (followsHome && (isInherited || newest.epoch < writer.epoch)) return driftedKeys?.has(found.key) ? 'changed' : 'inherited';
  if (found.landed) return 'changed';
  // A write was started, but the target does not contain the new value.
  return found.valueHash === null ? 'absent' : 'unmarked';
}

/** The origin for the next stamp of a key. Undefined: the key may be older than the mirror. */
export function originOf(found: ObservedKey | null, claim: Claim): Stamp['origin'] {
  if (ownershipOf(found, claim) === 'unmarked' || (found !== null && claim.unstampedKeys?.has(found.key))) return 'adopted';
  const newest = found?.stamps.at(-1);
  if (found === null || newest === undefined || claim.createdKeys?.has(found.key)) return 'created';
  return newest.origin;
}
