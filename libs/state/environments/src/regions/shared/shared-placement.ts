import type { EnvironmentReader, StateTransaction } from '@env-cli/keyspace';
import {
  conflictKey,
  ConflictResolver,
  counterIn,
  type CrdtEnvironment,
  crdtOf,
  decodeSharedProgress,
  decodeSharedRow,
  encodeSharedProgress,
  encodeSharedRow,
  type Federation,
  type KnownPlacement,
  type RegisterValues,
  sharedKeys,
  type SharedProgress,
  type SharedRow,
  type Sharing,
  unionOf,
  valuesOf,
  withoutTombstones,
  type WriteHead,
} from '@env-cli/regions';

import { keyOrderAt } from '../key-order.ts';

export interface SharedContext {
  readonly transaction: StateTransaction;
  readonly federation: Federation;
  readonly hashKey: Uint8Array;
  readonly featureLevel: number;
}

/** A shared environment during a command. `row` and `values` are from before the command. */
export interface Loaded {
  readonly name: string;
  readonly row: SharedRow | null;
  readonly values: RegisterValues;
  readonly state: CrdtEnvironment;
}

interface Author {
  readonly principal: string;
  readonly reason: string;
  readonly revision: number;
  /** Defaults to the clock of the entry. */
  readonly timeMs?: number;
}

const empty = new Uint8Array(0);

/** The rows of one shared placement during one command. Only `store`, `remove` and `save` change the state. */
export class SharedPlacement {
  readonly context: SharedContext;
  readonly placement: KnownPlacement;
  readonly holding: Sharing;
  progress: SharedProgress;

  constructor(context: SharedContext, placement: KnownPlacement, holding: Sharing) {
    this.context = context;
    this.placement = placement;
    this.holding = holding;
    this.progress = decodeSharedProgress(context.transaction.shared.get(sharedKeys.progress(placement.id)));
  }

  live(name: string): EnvironmentReader | null {
    return this.context.transaction.environments.get(this.placement.namespace, name)?.live ?? null;
  }

  /** Call it before the environment changes. One that is older than the placement becomes a write of this region, and must be stored. */
  load(name: string): Loaded {
    const live = this.live(name);
    const values = valuesOf(live);
    const bytes = this.context.transaction.shared.get(sharedKeys.row(this.placement.namespace, name));
    const row = bytes === undefined ? null : decodeSharedRow(bytes, values);
    const state = crdtOf(row, this.progress);
    if (row !== null || live === null) return { name, row, values, state };
    const head = this.nextWrite({
      principal: live.modifiedBy,
      reason: '',
      revision: live.modifyRevision,
      timeMs: live.modifyTimeMs,
    });
    return { name, row, values, state: this.resolve(state).written(head, { after: values, keys: [], deletes: false }) };
  }

  resolve(state: CrdtEnvironment): ConflictResolver {
    return new ConflictResolver(state, this.placement.settings.merge!, this.context.hashKey);
  }

  nextWrite({ principal, reason, revision, timeMs = this.context.transaction.entryStampMs }: Author): WriteHead {
    const { number: region, name: regionName } = this.context.federation;
    const { writer } = this.holding;
    const id = { writer, counter: counterIn(this.progress.has, writer) + 1 };
    this.progress = { ...this.progress, has: unionOf(this.progress.has, [id]) };
    return { ...id, stamp: timeMs, origin: { region, revision, regionName, timeMs }, principal, reason };
  }

  /** Call it after the environments have changed. Other regions receive these rows together. */
  store(changed: readonly Loaded[]): void {
    if (changed.length === 0) return;
    this.progress = { ...this.progress, sequence: this.progress.sequence + 1 };
    for (const loaded of changed) this.storeAt(this.progress.sequence, loaded);
  }

  storeAt(sequence: number, loaded: Loaded): void {
    const { shared, conflicts } = this.context.transaction;
    const { id, namespace } = this.placement;
    const { name, row, state } = loaded;
    let lastNumber = row?.lastNumber ?? 0;
    const nextNumber = (): number => {
      do lastNumber++;
      while (conflicts.get(conflictKey(namespace, { name, revision: lastNumber })) !== undefined);
      return lastNumber;
    };
    const writes = state.writes.map((write) => (write.number === 0 ? { ...write, number: nextNumber() } : write));
    const resolver = this.resolve({ seen: state.seen, writes });
    this.remove(loaded);
    const after = { unit: resolver.unit, sequence, lastNumber, state: resolver.state };
    shared.put(sharedKeys.row(namespace, name), encodeSharedRow(after, valuesOf(this.live(name))));
    shared.put(sharedKeys.changes(id, { sequence, name }), empty);
    if (resolver.lostWrites().length > 0) shared.put(sharedKeys.conflicts(namespace, name), empty);
    if (writes.length === 0 || withoutTombstones(state, state.seen) !== state)
      shared.put(sharedKeys.tombstones(namespace, name), empty);
  }

  remove({ name, row }: Loaded): void {
    if (row === null) return;
    const { shared } = this.context.transaction;
    const { id, namespace } = this.placement;
    for (const keyOf of [sharedKeys.row, sharedKeys.conflicts, sharedKeys.tombstones]) shared.remove(keyOf(namespace, name));
    shared.remove(sharedKeys.changes(id, { sequence: row.sequence, name }));
  }

  /** Stores the progress. */
  save(): void {
    const { transaction, featureLevel } = this.context;
    transaction.shared.put(sharedKeys.progress(this.placement.id), encodeSharedProgress(this.progress, keyOrderAt(featureLevel)));
  }
}
