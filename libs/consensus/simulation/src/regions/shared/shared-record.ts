import type { EnvironmentReader, VariableCursor } from '@env-cli/keyspace';
import {
  allConflictsIn,
  type Conflict,
  type CrdtEnvironment,
  crdtOf,
  existenceKey,
  hasWrite,
  placedAt,
  readSharedEnvironment,
  readSharedProgress,
  valuesOf,
  type WriteHead,
} from '@env-cli/regions';
import { decodeUtf8 } from '@env-cli/support';

import { Violation } from '../../checks.ts';
import type { Cluster } from '../cluster.ts';
import { namespace } from '../commands.ts';
import { liveIn } from '../write-record.ts';

/** What a client has written to one register. */
interface Written {
  readonly name: string;
  readonly key: string;
  /** No two values are equal. Null is a deletion. */
  readonly text: string | null;
  readonly head: WriteHead;
  /** A later write or a dismissal has seen it, or a restore has destroyed it. */
  isSettled: boolean;
}

/** The writes of clients to shared environments, and their fates. */
export class SharedRecord {
  readonly #written = new Map<string, Written[]>();
  /** For each writer and name: the registers that it has, and those that it has had. */
  readonly #held = new Map<string, { present: ReadonlySet<string>; readonly ever: Set<string> }>();

  /** Runs a write that changes these registers, or all of them. */
  write(cluster: Cluster, changes: ReadonlyMap<string, readonly string[] | 'all'>, commit: () => boolean): void {
    const states = new Map([...changes.keys()].map((name) => [name, stateIn(cluster, name)!]));
    const shown = new Set([...changes.keys()].flatMap((name) => keptIn(cluster, name)));
    if (!commit()) return;
    for (const [name, keys] of changes) {
      const before = states.get(name)!;
      const isChanged = (key: string): boolean => keys === 'all' || keys.includes(key);
      const own = stateIn(cluster, name)!.writes.at(-1)!;
      if (before.writes.some(({ stamp, registers }) => stamp >= own.stamp && [...registers.keys()].some(isChanged)))
        throw new Violation('a write outranks those that it replaces', `${name} in ${cluster.name}`);
      const known = this.#written.get(name) ?? [];
      for (const each of known)
        each.isSettled ||= isChanged(each.key) && (each.text === null ? hasWrite(before.seen, each.head) : shown.has(each.text));
      const values = valuesOf(liveIn(cluster, name));
      for (const key of keys === 'all' ? new Set([existenceKey, ...values.keys()]) : keys) {
        const value = values.get(key);
        if (key !== existenceKey || value === undefined)
          known.push({ name, key, text: value === undefined ? null : textOf(cluster, name, value), head: own, isSettled: false });
      }
      this.#written.set(name, known);
    }
  }

  settle(matches: (written: Written) => boolean): void {
    for (const each of [...this.#written.values()].flat()) each.isSettled ||= matches(each);
  }

  /** Call it after each command that can have changed the environment. */
  checkNoReturn(cluster: Cluster, name: string): void {
    const state = stateIn(cluster, name);
    if (state === null) return;
    const held = this.#held.get(`${state.writer} ${name}`) ?? { present: new Set<string>(), ever: new Set<string>() };
    const present = state.writes.flatMap(({ principal, counter, registers }) =>
      [...registers.keys()].map((key) => `${key} by ${principal} ${counter}`),
    );
    const returned = present.find((register) => held.ever.has(register) && !held.present.has(register));
    if (returned !== undefined)
      throw new Violation('a replaced value does not return', `${name} in ${cluster.name}: ${returned}`);
    for (const register of present) held.ever.add(register);
    this.#held.set(`${state.writer} ${name}`, { ...held, present: new Set(present) });
  }

  /** A deletion can lose without a conflict against the write of a region that has just joined or was restored (decision 104). */
  checkNoLoss(clusters: readonly Cluster[], checksDeletions: boolean): void {
    const kept = new Set(clusters.flatMap((cluster) => [...this.#written.keys()].flatMap((name) => keptIn(cluster, name))));
    const [first] = clusters as [Cluster];
    for (const { name, key, text, head, isSettled } of [...this.#written.values()].flat()) {
      if (isSettled || (text === null ? !checksDeletions : kept.has(text))) continue;
      const states = [liveIn(first, name), ...conflictsOfName(first, name).map(({ environment }) => environment)];
      if (text !== null || states.every((state) => valuesOf(state).has(key)))
        throw new Violation('no write is lost silently', `${name} ${key} by ${head.principal}: ${text ?? 'deleted'}`);
    }
  }
}

export function conflictsOfName(cluster: Cluster, name: string): Conflict[] {
  return [...allConflictsIn(cluster.first.tables, { namespace, prefix: name })].filter((conflict) => conflict.name === name);
}

/** The values that a user of a region finds in an environment or among its conflicts. */
export function keptIn(cluster: Cluster, name: string): string[] {
  return [liveIn(cluster, name), ...conflictsOfName(cluster, name).map(({ environment }) => environment)].flatMap((each) =>
    textsOf(cluster, each),
  );
}

export function textsOf(cluster: Cluster, environment: EnvironmentReader | null): string[] {
  return [...valuesOf(environment).values()].map((value) => textOf(cluster, environment!.name, value));
}

function textOf({ keys }: Cluster, environment: string, value: VariableCursor): string {
  return `${value.name}=${decodeUtf8(keys.open({ namespace, environment, variable: value.name }, value).subarray(0, 64))}`;
}

function stateIn(
  { federation, first: { tables } }: Cluster,
  name: string,
): (CrdtEnvironment & { readonly writer: string }) | null {
  const placed = placedAt(federation!, namespace, name);
  if (placed?.holding.kind !== 'shared') return null;
  const state = crdtOf(readSharedEnvironment(tables, namespace, name).row, readSharedProgress(tables, placed.placement.id));
  return { ...state, writer: placed.holding.writer };
}
