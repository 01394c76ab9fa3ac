import { type CommandBody, type CommandResult, type CommittedEntry, encodeEntryData } from '@env-cli/environments';
import { RegionError, type RegionPorts, ReplicationManager } from '@env-cli/federation';
import { type MemoryTables, readProgress, type StateProgress } from '@env-cli/keyspace';
import type { Federation, RegionIdentity } from '@env-cli/regions';

import { Violation } from '../checks.ts';
import { commandBytes } from './commands.ts';
import { SimulatedKeys } from './keys.ts';
import { Member } from './member.ts';
import type { Scheduler } from './scheduler.ts';

/** A command that the first member of a cluster has just applied. */
export interface Applied {
  readonly cluster: Cluster;
  readonly body: CommandBody;
  readonly principal: string;
  readonly result: CommandResult;
  readonly before: Federation | null;
}

export interface Surroundings {
  readonly scheduler: Scheduler;
  readonly portsOf: (cluster: Cluster, member: Member) => RegionPorts;
  readonly observe: (applied: Applied) => void;
}

const startWallMs = 1_800_000_000_000;

/** A region from its bootstrap or restore on. One queue of entries stands for Raft. */
export class Cluster {
  readonly identity: RegionIdentity;
  readonly name: string;
  readonly keys: SimulatedKeys;
  /** Applies each entry when it is committed. */
  readonly first: Member;
  /** Applies the entries later, in other transactions, and with restarts. */
  readonly second: Member;
  isRunning = true;
  /** Refuses batches as the quota does. The smallest real quota would take too long to reach in each run. */
  isFull = false;
  clockOffsetMs = 0;
  /** The probability that a proposal is lost, overtaken or repeated, or loses its result. */
  proposalFaultRate = 0;
  /** The longest time that a commit takes. */
  commitMsMax = 8;
  readonly #surroundings: Surroundings;
  readonly #unapplied: { readonly entry: CommittedEntry; readonly digest: Buffer }[] = [];
  #manager = new AbortController();
  #lastCommitMs = 0;

  constructor(surroundings: Surroundings, identity: RegionIdentity, tables: MemoryTables) {
    this.#surroundings = surroundings;
    this.identity = identity;
    this.name = identity.name;
    this.keys = new SimulatedKeys(identity.name);
    this.first = new Member(this, tables, (member) => surroundings.portsOf(this, member));
    this.second = new Member(this, tables.clone(), (member) => surroundings.portsOf(this, member));
  }

  get federation(): Federation | null {
    return this.first.federation;
  }

  get progress(): StateProgress {
    return readProgress(this.first.tables);
  }

  get wallMs(): number {
    return startWallMs + this.#surroundings.scheduler.nowMs + this.clockOffsetMs;
  }

  anyMember(): Member {
    return this.#surroundings.scheduler.random.chance(0.3) ? this.second : this.first;
  }

  /** Starts a new manager. The previous one continues for `overlapMs`. */
  elect(overlapMs = 0): void {
    const { scheduler } = this.#surroundings;
    const previous = this.#manager;
    scheduler.after(overlapMs, () => previous.abort());
    this.#manager = new AbortController();
    this.isRunning = true;
    scheduler.spawn(new ReplicationManager(this.anyMember().local).run(this.#manager.signal));
  }

  stop(): void {
    this.isRunning = false;
    this.#manager.abort();
  }

  async propose(body: CommandBody): Promise<CommandResult> {
    const { scheduler } = this.#surroundings;
    const { random, nowMs } = scheduler;
    const fault = random.chance(this.proposalFaultRate) ? random.pick(['lost', 'late', 'repeated', 'without result']) : null;
    if (fault !== null) scheduler.count(`proposal ${fault}`);
    this.#lastCommitMs = Math.max(this.#lastCommitMs, nowMs) + random.between(1, this.commitMsMax);
    const result = await new Promise<CommandResult | null>((resolve) => {
      const commit = (): void => resolve(this.isRunning && fault !== 'lost' ? this.commit(body) : null);
      if (fault !== 'late') scheduler.after(this.#lastCommitMs - nowMs, commit);
      if (fault === 'late' || fault === 'repeated') scheduler.after(this.#lastCommitMs - nowMs + random.below(1_000), commit);
    });
    if (result === null || fault === 'without result') throw new RegionError('unavailable', 'the outcome is unknown');
    return result;
  }

  /** Commits and applies a command now. */
  commit(body: CommandBody, principal = 'member', reason = ''): CommandResult {
    const grows =
      body.kind === 'take-changes'
        ? body.changes.some(({ kind }) => kind !== 'deleted')
        : body.kind === 'merge-shared' && body.states.length > 0;
    if (this.isFull && grows) return { kind: 'refused', refusal: { code: 'no-space', stateBytes: 1, quotaBytes: 1 } };
    const before = this.federation;
    const result = this.#append([commandBytes(body, principal, reason)])[0]!;
    this.#surroundings.observe({ cluster: this, body, principal, result, before });
    return result;
  }

  #append(commands: readonly Uint8Array[]): CommandResult[] {
    const data = encodeEntryData({ stampMs: this.wallMs, deltaMs: 1, commands });
    const entry = { index: this.first.appliedIndex + 1, term: 1, kind: 'command', data } as const;
    const { results, backgroundDue } = this.first.apply([entry]);
    if (this.#unapplied.push({ entry, digest: this.first.digest }) === 1) this.#applyLater();
    if (backgroundDue) this.#surroundings.scheduler.after(10, () => this.#append([]));
    return results;
  }

  #applyLater(): void {
    const { scheduler } = this.#surroundings;
    const { random } = scheduler;
    scheduler.after(random.below(random.chance(0.1) ? 400 : 40), () => {
      const group = this.#unapplied.splice(0, random.between(1, 2 * this.#unapplied.length));
      if (random.chance(0.1)) this.second.restart();
      this.second.apply(group.map(({ entry }) => entry));
      if (!this.second.digest.equals(group.at(-1)!.digest))
        throw new Violation('the members of a region are equal', `${this.name} at index ${this.second.appliedIndex}`);
      if (this.#unapplied.length > 0) this.#applyLater();
    });
  }
}
