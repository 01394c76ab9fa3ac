import {
  afterPrefix,
  bytesOfBinaryString,
  environmentKey,
  type EnvironmentReader,
  nameOfKey,
  readLive,
  type Revision,
  type Row,
  type StateTransaction,
} from '@env-cli/keyspace';
import { assert, unreachable } from '@env-cli/support';

import { type DeliveryRows, readDeliveries } from './delivery-rows.ts';
import type { MirrorPhase, MirrorRow } from './mirror-row.ts';
import type { MirrorRows } from './mirror-rows.ts';
import { type OutboxKind, readOutbox } from './outbox-rows.ts';
import { selects } from './selection.ts';

/** The changes of the outbox that phases make. */
export interface OutboxWriter {
  readonly enqueue: (mirror: MirrorRow, environment: string, kind: OutboxKind, revision: Revision) => void;
  readonly dequeue: (mirror: MirrorRow, environment: string) => void;
  /** Whether a withdrawal of the environment is pending. */
  readonly isWithdrawalDue: (mirror: MirrorRow, environment: string) => boolean;
  readonly isResponsible: (mirror: MirrorRow, environment: string) => boolean;
  /** Whether an environment is abandoned, and missing here only because this region has deleted its copy. */
  readonly staysAbandoned: (mirror: MirrorRow, environment: string) => boolean;
  /** Ends the deliveries of an environment. The target keeps its keys. */
  readonly abandon: (mirror: MirrorRow, environment: string) => void;
  /** Removes the delivery row if it is abandoned. */
  readonly forget: (mirror: MirrorRow, environment: string) => void;
}

/** A step ends after reading this many bytes, so that one entry does not read a hundred environments of 2 MiB. */
const stepBytesMax = 4 * 1024 * 1024;
/** Rows per read. */
const rowsAtOnce = 16;
/** Each row that is read can add an outbox row. The row of the mirror itself is written once. */
const workPerRow = 2;

/**
 * Runs the phases of mirrors in steps of a few rows per entry. The steps depend only on the state, so they are equal on all
 * members.
 */
export class MirrorPhases {
  readonly #transaction: StateTransaction;
  readonly #mirrors: MirrorRows;
  readonly #deliveries: DeliveryRows;
  readonly #outbox: OutboxWriter;

  constructor(transaction: StateTransaction, mirrors: MirrorRows, deliveries: DeliveryRows, outbox: OutboxWriter) {
    this.#transaction = transaction;
    this.#mirrors = mirrors;
    this.#deliveries = deliveries;
    this.#outbox = outbox;
  }

  get hasWork(): boolean {
    return this.#next() !== null;
  }

  /** Runs one step of one phase. Returns the number of rows that it read and changed, at most `rowsMax`. */
  step(rowsMax: number): number {
    const mirror = this.#next();
    const rows = Math.floor((rowsMax - 1) / workPerRow);
    if (mirror === null || rows < 1) return 0;
    const [phase] = mirror.phases;
    const progress = this.#runPhase(mirror, phase!, rows);
    this.#advance(mirror.id, phase!, progress.ended ? null : progress.last);
    return 1 + progress.count * workPerRow;
  }

  /** Makes a failed environment pending again: as a delivery if the mirror still selects it, otherwise as a withdrawal. */
  enqueueAgain(mirror: MirrorRow, environment: string): void {
    if (!this.#outbox.isResponsible(mirror, environment)) return this.#outbox.abandon(mirror, environment);
    const live = this.#live(mirror, environment);
    const selected = live !== null && selects(mirror, environment, live.labels());
    this.#outbox.enqueue(mirror, environment, selected ? 'deliver' : 'withdraw', this.#revisionOf(mirror, environment));
  }

  /** Removes a deleted mirror, unless its target still holds something that could not be withdrawn. */
  removeIfEmpty(mirror: MirrorRow): void {
    this.#transaction.deliveries.flush();
    if (readDeliveries(this.#transaction.tables, mirror.id, '', 1).length > 0) return;
    this.#mirrors.remove(mirror);
    this.#transaction.progress.mirrorsVersion++;
  }

  /** The mirror with the lowest ID that has a phase. */
  #next(): MirrorRow | null {
    let next: MirrorRow | null = null;
    for (const mirror of this.#mirrors.all()) {
      if (mirror.phases.length > 0 && (next === null || mirror.id < next.id)) next = mirror;
    }
    return next;
  }

  #advance(id: number, phase: MirrorPhase, after: string | null): void {
    const mirror = this.#mirrors.byId(id);
    assert(mirror !== null && mirror.phases[0] === phase, 'the phase of a mirror did not change during its step');
    if (after !== null) {
      this.#mirrors.put({ ...mirror, phaseAfter: after });
      return;
    }
    const done = { ...mirror, phases: mirror.phases.slice(1), phaseAfter: '' };
    this.#mirrors.put(done);
    if (done.deleting && done.phases.length === 0 && done.pendingCount === 0) this.removeIfEmpty(done);
  }

  #runPhase(mirror: MirrorRow, phase: MirrorPhase, rows: number): ScanProgress {
    switch (phase) {
      case 'redeliver':
        return this.#scanEnvironments(mirror, rows, () => true);
      case 'select':
        return this.#scanEnvironments(
          mirror,
          rows,
          (environment) => !this.#holds(mirror, environment) || this.#outbox.isWithdrawalDue(mirror, environment.name),
        );
      case 'withdraw-delivered':
        return this.#scanDeliveries(mirror, rows, ({ environment }) => this.withdrawUnselected(mirror, environment));
      case 'withdraw-pending':
        return this.#scanOutbox(mirror, rows, ({ environment, kind }) => {
          if (kind === 'deliver' || !this.#outbox.isResponsible(mirror, environment))
            this.withdrawUnselected(mirror, environment);
        });
      case 'retry':
        return this.#scanDeliveries(mirror, rows, ({ environment, failed }) => {
          if (failed) this.enqueueAgain(mirror, environment);
        });
      case 'drop-pending':
        return this.#scanOutbox(mirror, rows, ({ environment }) => this.#outbox.dequeue(mirror, environment));
      case 'drop-delivered':
        return this.#scanDeliveries(mirror, rows, ({ environment }) => this.#deliveries.remove(mirror.id, environment));
      case 'forget':
        return this.#scanDeliveries(mirror, rows, ({ environment }) => this.#outbox.forget(mirror, environment));
      default:
        return unreachable(phase);
    }
  }

  #scanEnvironments(mirror: MirrorRow, rows: number, isDue: (environment: EnvironmentReader) => boolean): ScanProgress {
    const { tables, environments } = this.#transaction;
    const { prefix } = mirror.definition;
    // Cached changes must be visible to the range read.
    environments.flush();
    const to = afterPrefix(mirror.namespace, prefix);
    let from = bytesOfBinaryString(
      environmentKey(mirror.namespace, mirror.phaseAfter === '' ? prefix : `${mirror.phaseAfter}\0`),
    );
    const progress: ScanProgress = { count: 0, last: mirror.phaseAfter, ended: false };
    for (let bytes = 0; progress.count < rows && bytes < stepBytesMax;) {
      const limit = Math.min(rowsAtOnce, rows - progress.count);
      const found: Row[] = tables.range('environments', { from, to, limit });
      for (const { key, value } of found) {
        progress.last = nameOfKey(key);
        progress.count++;
        bytes += value.length;
        if (!this.#outbox.isResponsible(mirror, progress.last)) continue;
        const live = readLive(mirror.namespace, progress.last, value);
        if (live === null || !selects(mirror, progress.last, live.labels()) || !isDue(live)) continue;
        this.#outbox.enqueue(mirror, progress.last, 'deliver', live.modifyRevision);
      }
      if (found.length < limit) return { ...progress, ended: true };
      from = bytesOfBinaryString(environmentKey(mirror.namespace, `${progress.last}\0`));
    }
    return progress;
  }

  #scanDeliveries(
    mirror: MirrorRow,
    rows: number,
    visit: (row: { readonly environment: string; readonly failed: boolean }) => void,
  ): ScanProgress {
    this.#transaction.deliveries.flush();
    const found = readDeliveries(this.#transaction.tables, mirror.id, mirror.phaseAfter, rows);
    for (const { environment, failed } of found) visit({ environment, failed: failed !== null });
    return scanProgressOf(found, rows);
  }

  #scanOutbox(
    mirror: MirrorRow,
    rows: number,
    visit: (row: { readonly environment: string; readonly kind: OutboxKind }) => void,
  ): ScanProgress {
    this.#transaction.outbox.flush();
    const found = readOutbox(this.#transaction.tables, mirror.id, mirror.phaseAfter, rows);
    for (const row of found) visit(row);
    return scanProgressOf(found, rows);
  }

  /** Makes the withdrawal of an environment pending, unless the mirror selects the environment. */
  withdrawUnselected(mirror: MirrorRow, environment: string): void {
    if (!this.#outbox.isResponsible(mirror, environment)) return this.#outbox.abandon(mirror, environment);
    const live = this.#live(mirror, environment);
    if (live !== null && selects(mirror, environment, live.labels())) return;
    if (this.#outbox.staysAbandoned(mirror, environment)) return this.#outbox.abandon(mirror, environment);
    this.#outbox.enqueue(mirror, environment, 'withdraw', this.#revisionOf(mirror, environment));
  }

  #holds(mirror: MirrorRow, environment: EnvironmentReader): boolean {
    const row = this.#deliveries.get(mirror.id, environment.name);
    return (
      row !== null && !row.isAbandoned && row.failed === null && (row.delivered?.revision ?? 0) >= environment.modifyRevision
    );
  }

  #live(mirror: MirrorRow, environment: string): EnvironmentReader | null {
    return this.#transaction.environments.get(mirror.namespace, environment)?.live ?? null;
  }

  /** The newest revision of an environment. If its history was compacted, the newest revision of the cluster. */
  #revisionOf(mirror: MirrorRow, environment: string): Revision {
    const row = this.#transaction.environments.get(mirror.namespace, environment);
    return row?.live?.modifyRevision ?? row?.tombstone?.deleteRevision ?? this.#transaction.progress.revision;
  }
}

interface ScanProgress {
  count: number;
  /** The last environment that was read. */
  last: string;
  /** Whether no rows are left. */
  ended: boolean;
}

function scanProgressOf(found: readonly { readonly environment: string }[], rows: number): ScanProgress {
  return { count: found.length, last: found.at(-1)?.environment ?? '', ended: found.length < rows };
}
