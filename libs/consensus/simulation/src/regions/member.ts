import { type CommandBody, type CommandResult, type CommittedEntry, StateMachine } from '@env-cli/environments';
import {
  type Freshness,
  LocalRegion,
  RegionError,
  type RegionHandler,
  regionHandlers,
  type RegionMember,
  type RegionPorts,
} from '@env-cli/federation';
import { type MemoryTables, metaKeys, type ReadTables } from '@env-cli/keyspace';
import { type Federation, FederationReader, type RegionIdentity } from '@env-cli/regions';

/** The part of a cluster that its members and their connections use. */
export interface MemberCluster {
  readonly name: string;
  readonly identity: RegionIdentity;
  readonly isRunning: boolean;
  readonly first: Member;
  anyMember(): Member;
  propose(body: CommandBody): Promise<CommandResult>;
}

/** One member of a region: the real state machine, and the real code of the federation on top of it. */
export class Member implements RegionMember {
  readonly cluster: MemberCluster;
  readonly tables: MemoryTables;
  readonly local: LocalRegion;
  readonly handlers: ReadonlyMap<string, RegionHandler>;
  appliedIndex = 0;
  federation: Federation | null = null;
  readonly #reader = new FederationReader();
  readonly #listeners = new Set<() => void>();
  #machine = new StateMachine();

  constructor(cluster: MemberCluster, tables: MemoryTables, portsOf: (member: Member) => RegionPorts) {
    this.cluster = cluster;
    this.tables = tables;
    this.local = new LocalRegion(portsOf(this));
    this.handlers = regionHandlers(this.local);
  }

  /** The hashes of the tables, and the rows of `meta` that regions change. */
  get digest(): Buffer {
    const { hashes, progress, regions, feeds } = metaKeys;
    return Buffer.concat([hashes, progress, regions, feeds].map((key) => this.tables.get('meta', key) ?? new Uint8Array(0)));
  }

  /** Applies entries in one transaction. */
  apply(entries: readonly CommittedEntry[]): { readonly results: CommandResult[]; readonly backgroundDue: boolean } {
    const transaction = this.#machine.begin(this.tables);
    const results = entries.flatMap((entry) => transaction.apply(entry).outcomes.map(({ result }) => result));
    const { appliedIndex, backgroundDue } = transaction.finish();
    this.appliedIndex = appliedIndex;
    this.federation = this.#reader.read(this.tables);
    for (const listener of this.#listeners) listener();
    return { results, backgroundDue };
  }

  /** The state machine loses its caches. */
  restart(): void {
    this.#machine = new StateMachine();
  }

  async read<T>(freshness: Freshness, work: (tables: ReadTables) => T): Promise<T> {
    if (freshness === 'strong') await this.#catchUp();
    if (freshness !== 'any' && !this.cluster.isRunning) throw new RegionError('unavailable', 'the cluster has no quorum');
    return work(this.tables);
  }

  readonly propose = async (body: CommandBody): Promise<CommandResult> => {
    const result = await this.cluster.propose(body);
    await this.#catchUp();
    return result;
  };

  onApplied(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  async #catchUp(): Promise<void> {
    const { appliedIndex } = this.cluster.first;
    if (this.appliedIndex >= appliedIndex) return;
    await new Promise<void>((resolve) => {
      const remove = this.onApplied(() => {
        if (this.appliedIndex < appliedIndex) return;
        remove();
        resolve();
      });
    });
  }
}
