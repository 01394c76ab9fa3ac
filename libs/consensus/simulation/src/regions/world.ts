import { type CommandResult, featureLevelMax, type Operation as WriteOperation, type WriteBody } from '@env-cli/environments';
import { addRegion, type Operation, RegionError, type RegionEvent, type RegionPorts } from '@env-cli/federation';
import { MemoryTables, readClusterIdentity } from '@env-cli/keyspace';
import type { RegionIdentity } from '@env-cli/regions';

import { Violation } from '../checks.ts';
import { type Applied, Cluster } from './cluster.ts';
import { bootstrapOf, clusterIdOf, restoredTables, restoreOf } from './commands.ts';
import { Invariants } from './invariants.ts';
import { addressOf, Links, type Sent } from './links.ts';
import type { Member } from './member.ts';
import { leakIn } from './residency-checks.ts';
import { checkNoLoss, problemOf, unrestOf } from './rest-checks.ts';
import { Scheduler } from './scheduler.ts';
import { traceOf } from './trace.ts';
import { ClusterHistory, WriteRecord } from './write-record.ts';

export interface Backup {
  readonly identity: RegionIdentity;
  readonly tables: MemoryTables;
  readonly history: ClusterHistory;
}

/** Enough for a silent feed, a reservation and two comparisons. */
const restMsMax = 200_000;
export const gossipIntervalMs = 5_000;

/** Regions in one process. Time passes only within `scheduler.run`, which throws a `Violation` when a rule breaks. */
export class World {
  readonly scheduler: Scheduler;
  readonly links: Links;
  readonly record = new WriteRecord();
  /** Called after each command, so that a fault can hit a certain step. */
  readonly observers = new Set<(applied: Applied) => void>();
  /** The feature level with which a cluster starts. */
  levelOf = (_name: string): number => featureLevelMax;
  readonly #clusters = new Map<string, Cluster>();
  readonly #invariants: Invariants;
  #writeCount = 0;

  constructor(seed: number, trace?: (line: string) => void) {
    this.scheduler = new Scheduler(seed, trace);
    this.#invariants = new Invariants(this.scheduler, this.record);
    this.links = new Links(this.scheduler, this.#clusters, (sent) => this.#inspect(sent));
  }

  get clusters(): Cluster[] {
    return [...this.#clusters.values()];
  }

  cluster(name: string): Cluster {
    return this.#clusters.get(name)!;
  }

  /** Starts a cluster outside of any federation. Its jurisdiction is the first two letters of its name. */
  start(name: string): void {
    this.#start({ name, jurisdictions: [name.slice(0, 2)] }, new MemoryTables(), new ClusterHistory()).commit(
      bootstrapOf(name, this.levelOf(name)),
    );
  }

  /** Starts clusters, and lets the first one add the others. */
  async federate(names: readonly string[]): Promise<void> {
    for (const name of names) this.start(name);
    for (const name of names.slice(1))
      await addRegion(this.admin(names[0]!), { name, addresses: [addressOf(name)], force: false });
    await this.rest();
  }

  /** The context for a request of an administrator. */
  admin(name: string): Operation {
    const { local, propose } = this.cluster(name).anyMember();
    return { local, propose, signal: new AbortController().signal };
  }

  write(name: string, operations: readonly WriteOperation[], options?: WriteBody['options']): CommandResult {
    return this.cluster(name).commit(
      { kind: 'write', conditions: [], operations, ...(options && { options }) },
      `w${++this.#writeCount}`,
    );
  }

  compact(name: string): void {
    const { revision, floor } = this.cluster(name).progress;
    if (revision > floor) this.cluster(name).commit({ kind: 'compact', revision });
  }

  backup(name: string): Backup {
    const cluster = this.cluster(name);
    return { identity: cluster.identity, tables: cluster.first.tables.clone(), history: this.record.of(cluster).clone() };
  }

  /** Destroys a region, and starts it from a backup. */
  restore({ identity, tables, history }: Backup, epoch?: number): void {
    this.#start(identity, restoredTables(tables), history.clone()).commit(
      restoreOf(identity.name, epoch ?? this.record.histories.size),
    );
  }

  /** Waits until the running regions agree, and checks that no write is lost. `meanwhile` runs between two attempts. */
  async rest(meanwhile?: () => Promise<void>): Promise<void> {
    for (const limitMs = this.scheduler.nowMs + restMsMax; ;) {
      await meanwhile?.();
      await this.scheduler.sleep(500);
      const unrest = this.checkRest();
      if (unrest === null) return;
      if (this.scheduler.nowMs > limitMs) throw new Violation('regions that hear each other become equal', unrest);
    }
  }

  protected check(applied: Applied): void {
    this.#invariants.check(applied);
  }

  /** Changes the tables with which the members of a new cluster start. */
  protected prepare(_tables: MemoryTables): void {}

  /** Returns what the regions still have to do, or null. */
  protected checkRest(problemIn = problemOf): string | null {
    const unrest = unrestOf(this.clusters, this.record, problemIn);
    if (unrest === null) checkNoLoss(this.clusters, this.record);
    return unrest;
  }

  /** A cluster has lost its disks. */
  protected noteLoss(lost: Cluster): void {
    const { record } = this;
    const kept = new Set(this.clusters.flatMap((each) => record.keptIn(each)));
    // Other regions rely on the conflicts of this one.
    for (const write of record.keptIn(lost))
      if (write.destroyed !== 'all')
        write.destroyed =
          kept.has(write) && (record.of(lost).at(write.name)?.definition ?? record.of(lost).at(write.name)) === write
            ? 'some'
            : 'all';
  }

  #start(identity: RegionIdentity, tables: MemoryTables, history: ClusterHistory): Cluster {
    const { scheduler, record } = this;
    const lost = this.#clusters.get(identity.name);
    this.prepare(tables);
    const cluster = new Cluster(
      { scheduler, portsOf: (own, member) => this.#portsOf(own, member), observe: (applied) => this.#observe(applied) },
      identity,
      tables,
    );
    this.#clusters.set(identity.name, cluster);
    record.histories.set(cluster, history);
    if (lost !== undefined) {
      lost.stop();
      this.noteLoss(lost);
    }
    cluster.elect();
    return cluster;
  }

  #observe(applied: Applied): void {
    this.scheduler.trace?.(traceOf(applied));
    this.check(applied);
    for (const observer of this.observers) observer(applied);
  }

  #inspect(sent: Sent): void {
    if (sent.json.startsWith('{"kind":"states","upTo":"')) this.scheduler.count('fill of several pages');
    const leak = leakIn(sent, (id) => this.#invariants.holders.has(`${id} ${sent.to.name}`));
    if (leak !== null) this.scheduler.fail(leak);
  }

  #portsOf(cluster: Cluster, member: Member): RegionPorts {
    const { scheduler } = this;
    const description = {
      ...cluster.identity,
      clusterId: Buffer.from(clusterIdOf(cluster.name)).toString('hex'),
    };
    return {
      member,
      keys: cluster.keys,
      network: { call: (...call) => this.links.call(member, ...call) },
      clock: { monotonicMs: () => scheduler.nowMs, wallMs: () => cluster.wallMs, after: (ms, run) => scheduler.after(ms, run) },
      gossipIntervalMs,
      random: () => scheduler.random.fraction(),
      siteRisk: () => null,
      isValidPattern: (pattern) => pattern !== '(',
      describe: () => ({
        ...description,
        addresses: [this.links.addressOf(cluster.name)],
        clusterEpoch: readClusterIdentity(cluster.first.tables)!.epoch,
      }),
      report: (event) => this.#report(cluster, event),
    };
  }

  #report(cluster: Cluster, event: RegionEvent): void {
    if (event.kind !== 'failed') return;
    if (event.error instanceof RegionError)
      this.scheduler.trace?.(`${cluster.name} failed: ${event.task}: ${event.error.message}`);
    else this.scheduler.fail(event.error);
  }
}
