import type { VariableCursor } from '@env-cli/keyspace';

import { type CrdtEnvironment, type SharedWrite, withWrite, without, type WriteHead } from './crdt-environment.ts';
import { differingKeys, existenceKey, isSameValue, markedSecret, type RegisterValues } from './register-values.ts';

/** Concurrent writes compete for each `variable`, or for the whole `environment`. */
export type MergeUnit = 'variable' | 'environment';

/** The winning write of each register that has a value. */
type LwwMap = ReadonlyMap<string, SharedWrite>;

/** An open conflict: a write with the registers in which it differs from the winners. */
export interface LostWrite {
  readonly write: SharedWrite;
  readonly keys: readonly string[];
}

/** What a client has done to an environment. */
export interface OwnChange {
  readonly after: RegisterValues;
  /** The changed registers, and those that the request names. An equal value counts, because another region can have changed it. */
  readonly keys: readonly string[];
  /** The request has deleted the environment, and can have created it again. */
  readonly deletes: boolean;
}

/** Decides what a shared environment shows. The result depends only on the state, so it is the same in each region. */
export class ConflictResolver {
  readonly state: CrdtEnvironment;
  readonly unit: MergeUnit;
  readonly #hashKey: Uint8Array;
  readonly #winners: LwwMap;
  /** A register stays secret until a write has seen the secret. Otherwise, a concurrent plain write would unmask it. */
  readonly #secretKeys = new Set<string>();

  constructor(state: CrdtEnvironment, unit: MergeUnit, hashKey: Uint8Array) {
    this.state = state;
    this.unit = unit;
    this.#hashKey = hashKey;
    this.#winners = winnersOf(state, unit);
    for (const { registers } of state.writes) for (const [key, value] of registers) if (value?.secret) this.#secretKeys.add(key);
  }

  values(): RegisterValues {
    return new Map([...this.#winners].map(([key, { registers }]) => [key, this.#shown(key, registers.get(key)!)]));
  }

  /** Sorted by their numbers. A concurrent write of the same value has lost nothing. */
  lostWrites(): LostWrite[] {
    const lost = this.state.writes.flatMap((write) => {
      const claimed = new Set([...write.registers.keys(), ...(this.unit === 'environment' ? this.#winners.keys() : [])]);
      const keys = [...claimed].filter(
        (key) => !isSameValue(write.registers.get(key), this.#winners.get(key)?.registers.get(key)),
      );
      return keys.length === 0 ? [] : [{ write, keys }];
    });
    return lost.toSorted((a, b) => a.write.number - b.write.number);
  }

  /** `present` as it would be if these writes had won. Null if the environment would be deleted. */
  valuesWith(lost: readonly LostWrite[], present: RegisterValues): RegisterValues | null {
    const values = new Map(present);
    for (const { write, keys } of lost) {
      for (const key of keys) {
        const value = write.registers.get(key);
        if (value) values.set(key, this.#shown(key, value));
        else if (key === existenceKey) return null;
        else values.delete(key);
      }
    }
    return values;
  }

  /** The state after a write of this region. It settles the conflicts of the registers that it writes. */
  written(head: WriteHead, { after, keys, deletes }: OwnChange): CrdtEnvironment {
    if (after.size === 0) return withWrite(this.state, head, new Map([[existenceKey, null]]), () => true);
    if (deletes || this.#winners.size === 0 || this.unit === 'environment') return withWrite(this.state, head, after, () => true);
    const registers = new Map(keys.map((key) => [key, after.get(key) ?? null]));
    return withWrite(this.state, head, registers, (_, key) => registers.has(key));
  }

  /** The state without a conflict. It shows the same values. */
  dismissed(head: WriteHead, lost: LostWrite): CrdtEnvironment {
    const isWhole = this.unit === 'environment';
    const state = without(this.state, (write, key) => write === lost.write && (isWhole || lost.keys.includes(key)));
    const rest = new ConflictResolver(state, this.unit, this.#hashKey);
    // A winner that was secret only because of the lost write must be written again.
    const values = this.values();
    const unmasked = differingKeys(values, rest.values());
    const registers = isWhole && unmasked.length > 0 ? values : new Map(unmasked.map((key) => [key, values.get(key)!]));
    return withWrite(state, head, registers, (write, key) => registers.has(key) && rest.#winners.get(key) === write);
  }

  #shown(key: string, value: VariableCursor): VariableCursor {
    return this.#secretKeys.has(key) ? markedSecret(value, this.#hashKey) : value;
  }
}

/** A tombstone loses against each concurrent value. A deleted environment shows none, because half of one would start half a program. */
function winnersOf({ writes }: CrdtEnvironment, unit: MergeUnit): LwwMap {
  const winners = new Map<string, SharedWrite>();
  for (const write of writes.toSorted(byStamp)) {
    if (unit === 'environment' && write.registers.get(existenceKey)) winners.clear();
    for (const [key, value] of write.registers) if (value !== null) winners.set(key, write);
  }
  return winners.has(existenceKey) ? winners : new Map();
}

/** A total order of writes, with the winner last. */
export function byStamp(a: WriteHead, b: WriteHead): number {
  return a.stamp - b.stamp || (a.writer === b.writer ? a.counter - b.counter : a.writer < b.writer ? -1 : 1);
}
