import {
  coversName,
  type CustodyChange,
  deliveredVariablesOf,
  type DeliveryRow,
  encodeStatus,
  type MirrorDefinition,
  type NameRange,
  type ProtectedScope,
  reportedContentOf,
  scopesOver,
  type Stamp,
  type StoredBinding,
  type VariableRefusal,
} from '@env-cli/mirroring';
import { decodeUtf8, encodeUtf8 } from '@env-cli/support';

import type {
  DeliveryReport,
  DeliverySnapshot,
  DueRow,
  HeldRow,
  ImportRequest,
  ImportResult,
  ImportSink,
  MirrorRecord,
  OutboxSource,
  ReportedContent,
  ReportSink,
} from '../ports.ts';
import type { OtherDelivery, PlainVariable } from '../provider.ts';

/** The cluster as the outbox worker sees it, in memory. It creates and removes rows as the state machine does. For tests. */
export class FakeCluster implements OutboxSource, ReportSink, ImportSink {
  term = 1;
  revision = 0;
  /** All proposed reports in their order, whether they were applied or not. */
  readonly reports: DeliveryReport[] = [];
  readonly custodyChanges: CustodyChange[] = [];
  /** Number of reads of environments and of outbox rows, and of proposals. */
  readonly count = { snapshots: 0, due: 0, proposals: 0 };
  /** While this is set, reads and proposals reject with it. */
  failure: Error | null = null;
  /** The cluster refuses an import with this value. */
  refusedImport = 'refused by the cluster';
  /** Awaited before reports are applied. */
  beforeReports: () => Promise<void> = () => Promise.resolve();
  /** Environments that `snapshot` cannot read, with the reported problem. */
  readonly unreadable = new Map<string, { readonly problem: string; readonly refusals: readonly VariableRefusal[] }>();
  /** The names of the variables that are not secrets. */
  readonly plainNames = new Set<string>();
  /** The environments that the owners of the mirrors cannot reveal. */
  readonly hiddenEnvironments = new Set<string>();
  /** The clock for the times of deliveries. */
  nowMs: () => number = () => 0;
  /** What other mirrors have done with every environment. */
  readonly deliveries = new Map<string, OtherDelivery>();
  #protections: readonly ProtectedScope[] = [];
  readonly #mirrors = new Map<number, MirrorRecord>();
  readonly #environments = new Map<string, Readonly<Record<string, string>>>();
  readonly #revisions = new Map<string, number>();
  /** The variables of all revisions, by environment. */
  readonly #history = new Map<string, Map<number, Readonly<Record<string, string>>>>();
  readonly #due = new Map<number, Map<string, DueRow>>();
  readonly #held = new Map<number, Map<string, HeldRow>>();
  readonly #bindings = new Map<number, StoredBinding>();
  readonly #deliveredMs = new Map<string, number>();
  /** The last reports by mirror and environment, as the state machine stores them. */
  readonly #rows = new Map<string, DeliveryRow>();
  /** The revision of the last change of each variable, by environment. */
  readonly #changedRevisions = new Map<string, ReadonlyMap<string, number>>();
  /** The environments that a client has deleted. */
  readonly #deleted = new Set<string>();
  /** The time since which the mirrors exist, for those that are defined afterwards. */
  sinceMs = 0;
  #index = 0;
  readonly #listeners = new Set<() => void>();

  /** Calls `listener` after every change. */
  onChange(listener: () => void): void {
    this.#listeners.add(listener);
  }

  /** Creates or replaces a mirror, and makes its environments pending. */
  define(id: number, definition: Partial<MirrorDefinition> = {}): void {
    this.#mirrors.set(id, {
      id,
      namespace: 'default',
      definition: { ...defaultDefinition, ...definition },
      deleting: false,
      sinceMs: this.sinceMs,
    });
    this.#due.set(id, this.#due.get(id) ?? new Map());
    this.#held.set(id, this.#held.get(id) ?? new Map());
    this.#index++;
    for (const environment of this.#environments.keys()) this.#enqueue(id, environment);
    for (const environment of this.#held.get(id)!.keys()) if (!this.#selects(id, environment)) this.#enqueue(id, environment);
    this.#changed();
  }

  /** Lets a mirror follow a home with this epoch, which knows no earlier deliveries. */
  moveHome(id: number, epoch: number): void {
    this.#due.delete(id);
    this.#held.delete(id);
    this.define(id, { ...this.#mirrors.get(id)!.definition, regions: 'follow-home' });
    this.#mirrors.set(id, { ...this.#mirrors.get(id)!, home: { clusterId: 'fede', epoch } });
  }

  protect(scope: string, approvals = 1): void {
    this.#protections = [...this.#protections, { namespace: 'default', scope, approvals }];
  }

  /** Makes an environment pending again. */
  retry(id: number, environment: string): void {
    this.#index++;
    this.#enqueue(id, environment);
    this.#changed();
  }

  /** Chooses the environment of a place whose names contain none. */
  bind(id: number, environment: string): void {
    this.#bindings.set(id, { environment, isChosen: true, revision: this.revision });
    this.define(id, this.#mirrors.get(id)!.definition);
  }

  takeBack(id: number, takenEpoch: number): void {
    this.#mirrors.set(id, { ...this.#mirrors.get(id)!, takenEpoch });
    this.#changed();
  }

  /** Sets the right that the owner of a mirror lacks. Null: none. */
  lacksRight(id: number, missingRight: string | null): void {
    const { missingRight: _before, ...mirror } = this.#mirrors.get(id)!;
    this.#mirrors.set(id, missingRight === null ? mirror : { ...mirror, missingRight });
    this.#changed();
  }

  /** Deletes a mirror. Its environments are withdrawn. */
  undefine(id: number, onLeave?: 'release'): void {
    const mirror = this.#mirrors.get(id);
    if (mirror === undefined) return;
    this.#mirrors.set(id, { ...mirror, definition: { ...mirror.definition, ...(onLeave && { onLeave }) }, deleting: true });
    this.#index++;
    for (const environment of [...this.#held.get(id)!.keys(), ...this.#due.get(id)!.keys()]) this.#enqueue(id, environment);
    this.#changed();
  }

  /** Deletes a mirror without withdrawals. */
  abandon(id: number): void {
    for (const environment of this.#held.get(id)!.keys()) this.#rows.delete(`${id}/${environment}`);
    for (const table of [this.#mirrors, this.#due, this.#held, this.#bindings]) table.delete(id);
    this.#changed();
  }

  /** Replaces the variables of an environment. */
  write(environment: string, variables: Readonly<Record<string, string>>): number {
    this.revision++;
    this.#index++;
    const before = this.#environments.get(environment);
    const changed = this.#changedRevisions.get(environment);
    const revisions = Object.entries(variables).map(
      ([name, value]) => [name, before?.[name] === value ? changed!.get(name)! : this.revision] as const,
    );
    this.#changedRevisions.set(environment, new Map(revisions));
    this.#environments.set(environment, variables);
    this.#deleted.delete(environment);
    this.#revisions.set(environment, this.revision);
    this.#history.set(environment, new Map([...(this.#history.get(environment) ?? []), [this.revision, variables]]));
    for (const id of this.#mirrors.keys()) this.#enqueue(id, environment);
    this.#changed();
    return this.revision;
  }

  remove(environment: string): void {
    this.revision++;
    this.#index++;
    const affected = [...this.#mirrors.keys()].filter((id) => this.#selects(id, environment));
    this.#environments.delete(environment);
    this.#deleted.add(environment);
    for (const id of affected) this.#enqueue(id, environment);
    this.#changed();
  }

  /** Removes an environment without an outbox row, as if the mirror had missed its withdrawal. */
  forget(id: number, environment: string): void {
    this.#environments.delete(environment);
    this.#held.get(id)?.delete(environment);
    this.#changed();
  }

  /** The environments that a mirror selects, with their variables. */
  selected(id: number): ReadonlyMap<string, Readonly<Record<string, string>>> {
    return new Map([...this.#environments].filter(([environment]) => this.#selects(id, environment)));
  }

  dueOf(id: number): readonly DueRow[] {
    return sorted(this.#due.get(id));
  }

  heldOf(id: number): readonly HeldRow[] {
    return sorted(this.#held.get(id));
  }

  async mirrors(): Promise<readonly MirrorRecord[]> {
    await this.#checkReachable();
    return [...this.#mirrors.values()];
  }

  async due(mirror: number, after: string | null, limit: number): Promise<readonly DueRow[]> {
    await this.#checkReachable();
    this.count.due++;
    return pageOf(this.#due.get(mirror), after, limit);
  }

  async held(mirror: number, after: string | null, limit: number): Promise<readonly HeldRow[]> {
    await this.#checkReachable();
    return pageOf(this.#held.get(mirror), after, limit);
  }

  async snapshots(mirror: number, environments: readonly string[]): Promise<readonly DeliverySnapshot[]> {
    await this.#checkReachable();
    this.count.snapshots++;
    const definition = this.#mirrors.get(mirror)?.definition;
    return environments.map((environment) => ({
      ...this.#snapshot(mirror, environment),
      ...(definition && { definition }),
      protections: this.#protections,
      binding: this.#bindings.get(mirror) ?? null,
    }));
  }

  #snapshot(mirror: number, environment: string): DeliverySnapshot {
    const due = this.#due.get(mirror)?.get(environment) ?? null;
    const held = this.#held.get(mirror)?.get(environment) ?? null;
    const unreadable = this.unreadable.get(environment);
    if (unreadable !== undefined) return { revision: this.revision, due, held, content: { kind: 'failed', ...unreadable } };
    const variables = this.#selects(mirror, environment) ? this.#environments.get(environment) : undefined;
    const hasDelivered = this.#rows.get(`${mirror}/${environment}`)?.delivered != null;
    const isDeleted = this.#deleted.has(environment) && this.#mirrors.get(mirror)?.deleting === false;
    const isProtected = this.#environments.has(environment) && scopesOver(this.#protections, 'default', environment).length > 0;
    if (variables === undefined)
      return { revision: this.revision, due, held, hasDelivered, content: { kind: 'absent', isDeleted, isProtected } };
    const changed = [...this.#changedRevisions.get(environment)!].map(([name, changedRevision]) => ({
      name,
      secret: !this.plainNames.has(name),
      changedRevision,
    }));
    const delivered = deliveredVariablesOf(this.#rows.get(`${mirror}/${environment}`) ?? null, changed);
    return {
      revision: this.revision,
      due,
      held,
      hasDelivered,
      isInherited: held === null,
      content: {
        kind: 'present',
        variables: plainOf(variables, this.plainNames),
        modifyRevision: this.#revisions.get(environment) ?? 0,
        delivered,
      },
    };
  }

  async earlier(_mirror: number, environment: string, revision: number): Promise<readonly PlainVariable[] | null> {
    await this.#checkReachable();
    return this.#variablesAt(environment, revision);
  }

  async reported(mirror: number, environment: string): Promise<readonly ReportedContent[]> {
    await this.#checkReachable();
    return reportedContentOf(this.#rows.get(`${mirror}/${environment}`) ?? null, (revision) =>
      this.#variablesAt(environment, revision),
    );
  }

  #variablesAt(environment: string, revision: number): readonly PlainVariable[] | null {
    const newest = [...(this.#history.get(environment) ?? [])].findLast(([written]) => written <= revision);
    return newest === undefined ? null : plainOf(newest[1], this.plainNames);
  }

  async recentNames(mirror: number, environment: string): Promise<readonly string[] | null> {
    await this.#checkReachable();
    const since = this.#rows.get(`${mirror}/${environment}`)?.delivered?.revision ?? 0;
    const states = [...(this.#history.get(environment) ?? [])];
    const recent = states.slice(
      Math.max(
        0,
        states.findLastIndex(([written]) => written <= since),
      ),
    );
    return recent.length === 0 ? null : [...new Set(recent.flatMap(([, variables]) => Object.keys(variables)))];
  }

  async deliveredMs(mirror: number, environment: string): Promise<number | null> {
    await this.#checkReachable();
    return this.#deliveredMs.get(`${mirror}/${environment}`) ?? null;
  }

  async deliveryOf(_mirror: number, otherName: string, _environment: string): Promise<OtherDelivery> {
    await this.#checkReachable();
    return this.deliveries.get(otherName) ?? 'absent';
  }

  async withheld(_mirror: number, stamps: readonly Stamp[]): Promise<readonly Stamp[]> {
    await this.#checkReachable();
    return stamps.filter(({ environment }) => this.hiddenEnvironments.has(environment));
  }

  async namesIn(mirror: number, { names, isPrefix }: NameRange): ReturnType<OutboxSource['namesIn']> {
    await this.#checkReachable();
    const all = [...this.selected(mirror).keys(), ...(this.#held.get(mirror)?.keys() ?? [])];
    return { names: all.filter((name) => (isPrefix ? name.startsWith(names) : name === names)), isComplete: true };
  }

  /** Forgets all earlier revisions, as a compaction does. */
  compact(): void {
    this.#history.clear();
  }

  async propose(term: number, reports: readonly DeliveryReport[]): Promise<void> {
    await this.#checkReachable();
    await this.beforeReports();
    this.count.proposals++;
    this.reports.push(...reports);
    if (term !== this.term) return;
    for (const report of reports) this.#apply(report);
    this.#changed();
  }

  record({ id }: MirrorRecord, change: CustodyChange): Promise<boolean> {
    this.custodyChanges.push(change);
    if (change.kind === 'bind' && change.replaces === (this.#bindings.get(id)?.environment ?? ''))
      this.#bindings.set(id, { ...change, revision: this.revision });
    return Promise.resolve(true);
  }

  async import({ environment, modifyRevision, variables }: ImportRequest): Promise<ImportResult> {
    await this.#checkReachable();
    if (this.#revisions.get(environment) !== modifyRevision) return { kind: 'conflict' };
    const found = Object.fromEntries(variables.map(({ name, value }) => [name, decodeUtf8(value)]));
    if (Object.values(found).includes(this.refusedImport))
      return { kind: 'refused', reason: 'the cluster does not accept the value' };
    const before = this.#environments.get(environment) ?? {};
    if (Object.entries(found).every(([name, value]) => before[name] === value)) return { kind: 'unchanged' };
    this.write(environment, { ...before, ...found });
    return { kind: 'written' };
  }

  #apply(report: DeliveryReport): void {
    const { mirror, environment, revision, enqueuedIndex } = report;
    const row = this.#due.get(mirror)?.get(environment);
    const before = this.#held.get(mirror)?.get(environment);
    this.#store(report);
    if (report.kind === 'withdrawn') this.#deliveredMs.delete(`${mirror}/${environment}`);
    if (report.kind === 'delivered') this.#deliveredMs.set(`${mirror}/${environment}`, this.nowMs());
    if (report.kind === 'withdrawn') this.#held.get(mirror)?.delete(environment);
    else if ((before?.revision ?? 0) <= revision)
      this.#held.get(mirror)?.set(environment, { environment, revision, failed: report.kind === 'failed' });
    if (row !== undefined && row.enqueuedIndex <= enqueuedIndex) this.#due.get(mirror)?.delete(environment);
  }

  #store({ kind, mirror, environment, revision, contentHash, status }: DeliveryReport): void {
    const key = `${mirror}/${environment}`;
    const common = { revision, timeMs: this.nowMs(), detail: encodeStatus(status) };
    if (kind === 'withdrawn') this.#rows.delete(key);
    else if (kind === 'failed') {
      this.#rows.set(key, { delivered: this.#rows.get(key)?.delivered ?? null, failed: { ...common, status: status.state } });
    } else this.#rows.set(key, { delivered: { ...common, contentHash, remoteVersion: new Uint8Array() }, failed: null });
  }

  #selects(id: number, environment: string): boolean {
    const mirror = this.#mirrors.get(id);
    return mirror?.deleting === false && coversName(mirror.definition, environment) && this.#environments.has(environment);
  }

  #enqueue(id: number, environment: string): void {
    const selected = this.#selects(id, environment);
    if (!selected && this.#held.get(id)?.has(environment) !== true && this.#due.get(id)?.has(environment) !== true) return;
    const kind = selected ? 'deliver' : 'withdraw';
    this.#due.get(id)?.set(environment, { environment, kind, revision: this.revision, enqueuedIndex: this.#index });
  }

  async #checkReachable(): Promise<void> {
    await Promise.resolve();
    if (this.failure !== null) throw this.failure;
  }

  #changed(): void {
    for (const listener of this.#listeners) listener();
  }
}

function plainOf(variables: Readonly<Record<string, string>>, plainNames: ReadonlySet<string>): readonly PlainVariable[] {
  return Object.entries(variables).map(([name, value]) => ({ name, value: encodeUtf8(value), secret: !plainNames.has(name) }));
}

const defaultDefinition: MirrorDefinition = {
  name: 'files',
  prefix: '',
  labels: [],
  provider: 'fake',
  targetKey: 'fake/a',
  options: [],
  layout: 'per-variable',
  onLeave: 'delete',
  onDrift: 'overwrite',
  deleteShareMaxPercent: 50,
  paused: false,
};

function sorted<Row extends { readonly environment: string }>(rows: ReadonlyMap<string, Row> | undefined): readonly Row[] {
  return [...(rows?.values() ?? [])].toSorted((a, b) => (a.environment < b.environment ? -1 : 1));
}

function pageOf<Row extends { readonly environment: string }>(
  rows: ReadonlyMap<string, Row> | undefined,
  after: string | null,
  limit: number,
): readonly Row[] {
  return sorted(rows)
    .filter(({ environment }) => after === null || environment > after)
    .slice(0, limit);
}
