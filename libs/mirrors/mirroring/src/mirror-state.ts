import {
  adoptionLevel,
  custodyLevel,
  type Label,
  readClusterIdentity,
  type Revision,
  type StateTransaction,
} from '@env-cli/keyspace';
import type { Federation } from '@env-cli/regions';
import { assert, unreachable } from '@env-cli/support';

import type { CustodyChange } from './custody-change.ts';
import type { MirrorDefinition } from './definition.ts';
import { type Delivered, type DeliveryRow, DeliveryRows, type Failed } from './delivery-rows.ts';
import { MirrorPhases } from './mirror-phases.ts';
import { custodyOf, type MirrorPhase, type MirrorRow, withCustody, withPhases } from './mirror-row.ts';
import { type MirrorCache, MirrorRows, mirrorsCeiling } from './mirror-rows.ts';
import { type OutboxKind, OutboxRows } from './outbox-rows.ts';
import { canAbandon, isResponsible, mayExistElsewhere, responsibilityChanges } from './region-scope.ts';
import { coversName, selects } from './selection.ts';
import { collideAtLevel } from './shared-places.ts';

/** An outbox row that a change of an environment requires. */
export interface OutboxChange {
  readonly mirror: MirrorRow;
  readonly environment: string;
  readonly kind: OutboxKind;
}

/** The common part of all reports of a mirror worker. */
export interface Report {
  readonly mirror: number;
  readonly environment: string;
  readonly revision: Revision;
  /** `OutboxRow.enqueuedIndex` of the delivered row; 0 if there was no row. */
  readonly enqueuedIndex: number;
}

/** The result of a request to change a mirror. */
export type MirrorChangeResult =
  | { readonly kind: 'done' }
  | { readonly kind: 'unchanged' }
  | { readonly kind: 'not-found' }
  | { readonly kind: 'exists'; readonly deleting: boolean }
  | { readonly kind: 'overlap'; readonly other: MirrorRow }
  | { readonly kind: 'too-many'; readonly max: number }
  | { readonly kind: 'target-fixed'; readonly targetKey: string };

/** All mirrors with their outbox and delivery rows, in one transaction. */
export class MirrorState {
  readonly #transaction: StateTransaction;
  readonly #mirrors: MirrorRows;
  readonly #outbox: OutboxRows;
  readonly #deliveries: DeliveryRows;
  readonly #phases: MirrorPhases;
  readonly #caches: { readonly federation: Federation | null };
  /** The index of the entry that is being applied. */
  #index = 0;

  constructor(transaction: StateTransaction, caches: { readonly mirrors: MirrorCache; readonly federation: Federation | null }) {
    this.#caches = caches;
    this.#transaction = transaction;
    this.#mirrors = new MirrorRows(transaction.mirrors, transaction.tables, caches.mirrors);
    this.#outbox = new OutboxRows(transaction.outbox);
    this.#deliveries = new DeliveryRows(transaction.deliveries);
    this.#phases = new MirrorPhases(transaction, this.#mirrors, this.#deliveries, {
      enqueue: (mirror, environment, kind, revision) => this.#enqueue(mirror, environment, kind, revision),
      dequeue: (mirror, environment) => this.#dequeue(mirror, environment),
      isWithdrawalDue: (mirror, environment) => this.#outbox.get(mirror.id, environment)?.kind === 'withdraw',
      isResponsible: (mirror, environment) => isResponsible(mirror, caches.federation, environment),
      staysAbandoned: (mirror, environment) =>
        this.#isAbandoned(mirror, environment) &&
        caches.federation !== null &&
        mayExistElsewhere(mirror, caches.federation, environment, 0),
      abandon: (mirror, environment) => this.#abandon(mirror, environment),
      forget: (mirror, environment) => this.#forget(mirror, environment),
    });
  }

  beginEntry(index: number): void {
    this.#index = index;
  }

  /** True if the cluster has no mirror. */
  get isEmpty(): boolean {
    return this.#mirrors.size === 0;
  }

  get(namespace: string, name: string): MirrorRow | null {
    return this.#mirrors.get(namespace, name);
  }

  /**
   * The outbox rows that a change of an environment requires. `before` and `after` return null if the environment does not exist.
   */
  affected(
    namespace: string,
    environment: string,
    before: () => readonly Label[] | null,
    after: () => readonly Label[] | null,
  ): OutboxChange[] {
    const affected: OutboxChange[] = [];
    for (const mirror of this.#mirrors.all()) {
      if (mirror.namespace !== namespace || mirror.deleting || !coversName(mirror.definition, environment)) continue;
      if (!isResponsible(mirror, this.#caches.federation, environment)) continue;
      if (selects(mirror, environment, after())) affected.push({ mirror, environment, kind: 'deliver' });
      // The old labels matter too: an environment that leaves the mirror must not stay at the target.
      else if (selects(mirror, environment, before())) affected.push({ mirror, environment, kind: 'withdraw' });
    }
    return affected;
  }

  enqueueAll(affected: readonly OutboxChange[], revision: Revision): void {
    for (const { mirror, environment, kind } of affected) this.#enqueue(mirror, environment, kind, revision);
  }

  /** Starts the phases of the mirrors that gain or lose environments, for example by the move of a home. */
  federationChanged(before: Federation, after: Federation): void {
    if (this.isEmpty || before.version === after.version) return;
    const changeOf = responsibilityChanges(before, after);
    // A restored region has the rows of the homes that it had at the backup.
    const hasRejoined = before.restoredRevision !== null && after.restoredRevision === null && this.#tracksCustody();
    for (const mirror of this.#mirrors.all()) {
      const change = isBeingDropped(mirror) ? null : (changeOf(mirror) ?? (hasRejoined ? 'lost' : null));
      if (change === null) continue;
      const gained = change === 'gained' ? (['redeliver'] as const) : [];
      this.#mirrors.put(withPhases(mirror, [...gained, 'withdraw-delivered', 'withdraw-pending']));
    }
  }

  create(namespace: string, definition: MirrorDefinition, mirrorsMax: number): MirrorChangeResult {
    const known = this.#mirrors.get(namespace, definition.name);
    if (known !== null) return { kind: 'exists', deleting: known.deleting };
    const max = Math.min(mirrorsMax, mirrorsCeiling);
    if (this.#mirrors.size >= max) return { kind: 'too-many', max };
    const other = this.#overlapping(definition);
    if (other !== null) return { kind: 'overlap', other };
    const { progress } = this.#transaction;
    progress.mirrorIdLast++;
    progress.mirrorsVersion++;
    this.#mirrors.put({
      id: progress.mirrorIdLast,
      namespace,
      definition,
      createRevision: progress.revision,
      modifyRevision: progress.revision,
      sinceMs: progress.peopleTimeMs,
      deleting: false,
      pendingCount: 0,
      failedCount: 0,
      phases: ['select'],
      phaseAfter: '',
    });
    return { kind: 'done' };
  }

  /**
   * Replaces the definition of a mirror, except for `paused`. Only {@link setPaused} changes that, so neither request overwrites
   * the other.
   */
  update(namespace: string, wanted: MirrorDefinition): MirrorChangeResult {
    const mirror = this.#mirrors.get(namespace, wanted.name);
    if (mirror === null) return { kind: 'not-found' };
    if (mirror.deleting) return { kind: 'exists', deleting: true };
    const { targetKey, paused } = mirror.definition;
    const definition = { ...wanted, paused };
    if (targetKey !== definition.targetKey) return { kind: 'target-fixed', targetKey };
    const phases = phasesOfUpdate(mirror.definition, definition);
    if (phases === null) return { kind: 'unchanged' };
    this.#mirrors.put(withPhases(this.#modified(mirror, definition), phases));
    return { kind: 'done' };
  }

  /** Pauses or resumes a mirror. This also works during a deletion, because a paused mirror does not withdraw anything. */
  setPaused(namespace: string, name: string, paused: boolean): MirrorChangeResult {
    const mirror = this.#mirrors.get(namespace, name);
    if (mirror === null) return { kind: 'not-found' };
    if (mirror.definition.paused === paused) return { kind: 'unchanged' };
    this.#mirrors.put(this.#modified(mirror, { ...mirror.definition, paused }));
    return { kind: 'done' };
  }

  delete(namespace: string, name: string, abandon: boolean): MirrorChangeResult {
    const mirror = this.#mirrors.get(namespace, name);
    if (mirror === null) return { kind: 'not-found' };
    if (mirror.deleting && !abandon) return { kind: 'unchanged' };
    this.#transaction.progress.mirrorsVersion++;
    const keepsTarget = abandon || mirror.definition.onLeave === 'leave';
    const phases: MirrorPhase[] = keepsTarget ? ['drop-pending', 'drop-delivered'] : ['withdraw-delivered', 'withdraw-pending'];
    // The pending phases belong to environments that the mirror no longer selects.
    this.#mirrors.put({ ...mirror, deleting: true, phases, phaseAfter: '' });
    return { kind: 'done' };
  }

  /** Deletes a mirror after it has removed its stamps from all keys. This can also end a deletion that has failed. */
  release(namespace: string, name: string): MirrorChangeResult {
    const mirror = this.#mirrors.get(namespace, name);
    if (mirror === null || isBeingDropped(mirror)) return { kind: 'not-found' };
    const releasing = this.#modified(mirror, { ...mirror.definition, onLeave: 'release' });
    this.#mirrors.put({ ...releasing, deleting: true, phases: ['withdraw-delivered', 'withdraw-pending'], phaseAfter: '' });
    return { kind: 'done' };
  }

  retry(namespace: string, name: string, environment: string | null): MirrorChangeResult {
    const mirror = this.#mirrors.get(namespace, name);
    if (mirror === null) return { kind: 'not-found' };
    if (environment === null) {
      this.#mirrors.put(withPhases(mirror, ['retry']));
      return { kind: 'done' };
    }
    const failed = this.#deliveries.get(mirror.id, environment)?.failed ?? null;
    if (failed === null) return { kind: 'unchanged' };
    this.#phases.enqueueAgain(mirror, environment);
    return { kind: 'done' };
  }

  changeCustody(namespace: string, name: string, change: CustodyChange): MirrorChangeResult {
    const mirror = this.#mirrors.get(namespace, name);
    if (mirror === null) return { kind: 'not-found' };
    if (isBeingDropped(mirror)) return { kind: 'unchanged' };
    const { abandonedCount, fencedEpoch, takenEpoch, binding } = custodyOf(mirror);
    switch (change.kind) {
      case 'fence':
        if (change.epoch <= fencedEpoch) return { kind: 'unchanged' };
        this.#mirrors.put(withCustody(mirror, { fencedEpoch: change.epoch }));
        return { kind: 'done' };
      case 'take-back': {
        if (change.epoch <= takenEpoch) return { kind: 'unchanged' };
        const taken = withCustody(mirror, { takenEpoch: change.epoch, takenMs: this.#transaction.progress.peopleTimeMs });
        this.#mirrors.put(withPhases(this.#modified(taken, mirror.definition), ['redeliver', 'retry']));
        return { kind: 'done' };
      }
      case 'forget':
        // A phase can still mark rows.
        if (abandonedCount === 0 && !mirror.phases.includes('withdraw-pending')) return { kind: 'unchanged' };
        this.#mirrors.put(withPhases(withCustody(mirror, { hasForgotten: true }), ['forget']));
        return { kind: 'done' };
      case 'abandon':
        if (custodyOf(mirror).hasForgotten || isResponsible(mirror, this.#caches.federation, change.environment))
          return { kind: 'unchanged' };
        this.#abandon(mirror, change.environment);
        return { kind: 'done' };
      case 'bind': {
        const { environment, isChosen, replaces } = change;
        if (mirror.deleting || (replaces !== undefined && replaces !== (binding?.environment ?? '')))
          return { kind: 'unchanged' };
        const { revision } = this.#transaction.progress;
        // The blocked environments get their new reason. A running attempt at the chosen one can still end as blocked.
        const phases: MirrorPhase[] = replaces === undefined ? ['redeliver', 'retry'] : ['retry'];
        this.#mirrors.put(withPhases(withCustody(mirror, { binding: { environment, isChosen, revision } }), phases));
        return { kind: 'done' };
      }
      default:
        return unreachable(change);
    }
  }

  /** Applies a report that the target holds a revision. Returns false if the mirror does not exist. */
  delivered(report: Report, held: Omit<Delivered, 'revision' | 'timeMs'>): boolean {
    const mirror = this.#mirrors.byId(report.mirror);
    if (mirror === null) return false;
    if (isBeingDropped(mirror) || !isResponsible(mirror, this.#caches.federation, report.environment)) return true;
    const before = this.#deliveries.get(mirror.id, report.environment);
    const { peopleTimeMs } = this.#transaction.progress;
    if ((before?.delivered?.revision ?? 0) <= report.revision) {
      this.#putDelivery(mirror.id, report.environment, before, {
        delivered: { revision: report.revision, timeMs: peopleTimeMs, ...held },
        failed: before?.failed != null && before.failed.revision > report.revision ? before.failed : null,
      });
    }
    this.#dequeueReported(mirror, report, 'deliver');
    // The environment can have left the mirror during the delivery, after the phase that looks for such environments.
    this.#phases.withdrawUnselected(this.#mirrors.byId(mirror.id)!, report.environment);
    return true;
  }

  /** Applies a report that the target no longer holds the environment, or keeps it because of the policy. */
  withdrawn(report: Report): boolean {
    const mirror = this.#mirrors.byId(report.mirror);
    if (mirror === null) return false;
    const before = this.#deliveries.get(mirror.id, report.environment);
    this.#putDelivery(mirror.id, report.environment, before, null);
    this.#dequeueReported(mirror, report, 'withdraw');
    this.#removeIfEmpty(mirror.id);
    return true;
  }

  /** Applies a report that the delivery failed permanently. */
  failed(report: Report, why: Omit<Failed, 'revision' | 'timeMs'>): boolean {
    const mirror = this.#mirrors.byId(report.mirror);
    if (mirror === null) return false;
    if (isBeingDropped(mirror) || !isResponsible(mirror, this.#caches.federation, report.environment)) return true;
    const before = this.#deliveries.get(mirror.id, report.environment);
    this.#putDelivery(mirror.id, report.environment, before, {
      delivered: before?.delivered ?? null,
      failed: { revision: report.revision, timeMs: this.#transaction.progress.peopleTimeMs, ...why },
    });
    this.#dequeueReported(mirror, report, null);
    return true;
  }

  /** Whether a phase of any mirror has work left. */
  get hasPhaseWork(): boolean {
    return this.#phases.hasWork;
  }

  /** Runs one step of a phase. Returns the number of rows that it read and changed, at most `rowsMax`. */
  step(rowsMax: number): number {
    return this.#phases.step(rowsMax);
  }

  /** Writes the changed mirrors. The transaction writes their other rows. */
  flush(): void {
    this.#mirrors.flush();
  }

  #tracksCustody(): boolean {
    return this.#featureLevel() >= custodyLevel;
  }

  #featureLevel(): number {
    return readClusterIdentity(this.#transaction.tables)?.featureLevel ?? 0;
  }

  #isAbandoned(mirror: MirrorRow, environment: string): boolean {
    return custodyOf(mirror).abandonedCount > 0 && this.#deliveries.get(mirror.id, environment)?.isAbandoned === true;
  }

  /** A first delivery that is pending counts too, because its call can have reached the target. */
  #abandon(mirror: MirrorRow, environment: string): void {
    if (this.#outbox.get(mirror.id, environment) !== null) this.#dequeue(mirror, environment);
    const before = this.#deliveries.get(mirror.id, environment);
    const abandoned = { delivered: before?.delivered ?? null, failed: null, isAbandoned: true } as const;
    this.#putDelivery(
      mirror.id,
      environment,
      before,
      canAbandon(mirror, environment) && this.#tracksCustody() ? abandoned : null,
    );
  }

  #forget(mirror: MirrorRow, environment: string): void {
    if (this.#isAbandoned(mirror, environment))
      this.#putDelivery(mirror.id, environment, this.#deliveries.get(mirror.id, environment), null);
  }

  #modified(mirror: MirrorRow, definition: MirrorDefinition): MirrorRow {
    const { progress } = this.#transaction;
    progress.mirrorsVersion++;
    const sinceMs = this.#featureLevel() >= adoptionLevel ? mirror.sinceMs : progress.peopleTimeMs;
    return { ...mirror, definition, modifyRevision: progress.revision, sinceMs };
  }

  #overlapping(definition: MirrorDefinition): MirrorRow | null {
    const level = this.#featureLevel();
    let found: MirrorRow | null = null;
    for (const mirror of this.#mirrors.all()) {
      if (!collideAtLevel(mirror.definition, definition, level)) continue;
      // Several mirrors can overlap. All members must name the same one, whatever order they read the mirrors in.
      if (found === null || mirror.id < found.id) found = mirror;
    }
    return found;
  }

  #enqueue(mirror: MirrorRow, environment: string, kind: OutboxKind, revision: Revision): void {
    const { peopleTimeMs } = this.#transaction.progress;
    this.#forget(mirror, environment);
    const isNew = this.#outbox.put(mirror.id, environment, { kind, revision, timeMs: peopleTimeMs, index: this.#index });
    if (isNew) this.#count(mirror.id, { pending: 1 });
  }

  #dequeue(mirror: MirrorRow, environment: string): void {
    this.#outbox.remove(mirror.id, environment);
    this.#count(mirror.id, { pending: -1 });
  }

  /** Removes the outbox row of a report, unless a newer change replaced the row. */
  #dequeueReported(mirror: MirrorRow, report: Report, kind: OutboxKind | null): void {
    const row = this.#outbox.get(mirror.id, report.environment);
    if (row === null || row.enqueuedIndex > report.enqueuedIndex || row.revision > report.revision) return;
    if (kind !== null && row.kind !== kind) return;
    this.#dequeue(mirror, report.environment);
  }

  #putDelivery(id: number, environment: string, before: DeliveryRow | null, after: DeliveryRow | null): void {
    if (after !== null) this.#deliveries.put(id, environment, after);
    else if (before !== null) this.#deliveries.remove(id, environment);
    const failed = (after?.failed == null ? 0 : 1) - (before?.failed == null ? 0 : 1);
    if (failed !== 0) this.#count(id, { failed });
    const abandoned = (after?.isAbandoned ? 1 : 0) - (before?.isAbandoned ? 1 : 0);
    if (abandoned === 0) return;
    const mirror = this.#mirrors.byId(id)!;
    this.#mirrors.put(withCustody(mirror, { abandonedCount: custodyOf(mirror).abandonedCount + abandoned }));
  }

  #count(id: number, { pending = 0, failed = 0 }: { readonly pending?: number; readonly failed?: number }): void {
    const mirror = this.#mirrors.byId(id);
    assert(mirror !== null, 'counted rows belong to an existing mirror');
    const { pendingCount, failedCount } = mirror;
    this.#mirrors.put({ ...mirror, pendingCount: pendingCount + pending, failedCount: failedCount + failed });
  }

  /** Removes a mirror that is being deleted after its last withdrawal. */
  #removeIfEmpty(id: number): void {
    const mirror = this.#mirrors.byId(id)!;
    if (!mirror.deleting || mirror.phases.length > 0 || mirror.pendingCount > 0) return;
    this.#phases.removeIfEmpty(mirror);
  }
}

/** Whether the rows of a mirror are being removed. Reports must not create rows then, because the phase would miss them. */
function isBeingDropped(mirror: MirrorRow): boolean {
  return mirror.phases.includes('drop-delivered');
}

/** The phases that a new definition requires; null if the definition did not change. */
function phasesOfUpdate(before: MirrorDefinition, after: MirrorDefinition): MirrorPhase[] | null {
  const { prefix, isExact, labels, provider, options, layout, ...policy } = after;
  const {
    prefix: prefixBefore,
    isExact: isExactBefore,
    labels: labelsBefore,
    provider: providerBefore,
    options: optionsBefore,
    layout: layoutBefore,
    ...policyBefore
  } = before;
  const target = !same(
    [provider, options, layout, after.adoption, after.variables],
    [providerBefore, optionsBefore, layoutBefore, before.adoption, before.variables],
  );
  const selection = !same([prefix, isExact, labels, after.regions], [prefixBefore, isExactBefore, labelsBefore, before.regions]);
  if (!target && !selection) return same(policy, policyBefore) ? null : [];
  return [
    ...(target ? (['redeliver'] as const) : (['select'] as const)),
    ...(selection ? (['withdraw-delivered', 'withdraw-pending'] as const) : []),
  ];
}

/** Definitions always have their fields in the same order, so equal definitions have equal JSON. */
function same(a: unknown, b: unknown): boolean {
  return JSON.stringify(a) === JSON.stringify(b);
}
