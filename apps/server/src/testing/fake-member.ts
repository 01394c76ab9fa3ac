import {
  type CommandResult,
  encodeCommand,
  encodeEntryData,
  defaultLimits,
  featureLevelMax,
  type Limits,
  positionOf,
  RestoredState,
  type StateHashes,
  StateMachine,
} from '@env-cli/environments';
import { MemoryTables, readProgress, type ReadTables, tableNames } from '@env-cli/keyspace';
import { spool } from '@env-cli/store-lmdb';

import { MemberDisk } from '../member/disk/member-disk.ts';
import {
  type Applied,
  type BackupResult,
  type Member,
  MemberUnavailable,
  type MemberView,
  type Proposal,
  type ReadNeed,
} from '../member/member.ts';
import type { MemberRequest, MemberReply } from '../member/membership/member-requests.ts';
import { storePositionOf } from '../member/snapshots/store-position.ts';

/** The log of a cluster without a network. All its entries are committed. */
class FakeLog {
  readonly entries: Uint8Array[] = [];
}

const defaultClusterId = new Uint8Array(16).fill(0xc1);
const startNonce = 1;
const firstMembers = [{ memberId: 1, diskId: new Uint8Array(16), address: '127.0.0.1:1' }];

interface Waiter {
  readonly counter: number;
  readonly resolve: (applied: Applied) => void;
}

/**
 * A member without threads, disks and peers. It runs the real state machine on tables in memory.
 *
 * The first member of a cluster is the leader. A follower applies entries only when the test calls `catchUp`, so that a test can
 * let it lag.
 */
export class FakeMember implements Member {
  settingChanges = 0;
  readonly isDrill = false;
  readonly disk = new MemberDisk();
  readonly identity: Member['identity'];
  readonly stopped = new Promise<void>(() => {});
  tables = new MemoryTables();
  /** The lag that a follower reports. */
  lagMs = 0;
  /** Whether this member knows no leader. */
  leaderless = false;
  /** Proposals fail with this code while it is set. */
  proposalsFailWith: MemberUnavailable['code'] | null = null;
  /** Changes proposals before they enter the log, while it is set. */
  tamper: ((proposal: Proposal) => Proposal) | null = null;
  /** The highest feature level that this member reports. */
  featureLevelMax = featureLevelMax;
  /** Further members that the view of this member contains. */
  others: MemberView['members'] = [];
  /** Number of completed reads. */
  readCount = 0;
  pendingProposals = 0;
  /** The API address of the leader. */
  leaderApiAddress: string | null = null;
  isStretched = false;
  readonly #machine = new StateMachine();
  readonly #log: FakeLog;
  readonly #leader: FakeMember | null;
  readonly #applied = new Set<(revision: number) => void>();
  readonly #hashes = new Set<(hashes: StateHashes) => void>();
  readonly #replaced = new Set<() => void>();
  readonly #accessChanged = new Set<() => void>();
  readonly #leadership = new Set<(leading: { readonly term: number } | null) => void>();
  readonly #waiting: (() => void)[] = [];
  #appliedIndex = 0;
  #counter = 0;
  /** The time of the last entry. Each entry adds a second. */
  nowMs = 1_700_000_000_000;
  #pending: { readonly proposal: Proposal; readonly resolve: (applied: Applied) => void }[] = [];
  #isBusy = false;

  private constructor(memberId: number, log: FakeLog, leader: FakeMember | null, clusterId: Uint8Array, epoch = 1) {
    this.identity = { clusterId, epoch, memberId };
    this.#log = log;
    this.#leader = leader;
  }

  /** Creates a cluster of one member. */
  static alone(
    limits: Partial<Limits> = {},
    featureLevel = featureLevelMax,
    clusterId: Uint8Array = defaultClusterId,
  ): FakeMember {
    const member = new FakeMember(1, new FakeLog(), null, clusterId);
    const hashKey = new Uint8Array(32).fill(5);
    member.#begin({
      kind: 'bootstrap',
      clusterId,
      members: firstMembers,
      hashKey,
      featureLevel,
      limits: { ...defaultLimits, ...limits },
    });
    return member;
  }

  /** Creates the cluster that replaces this one. `backup` is an earlier clone of its tables. */
  restoredFrom(backup: MemoryTables, epoch = this.identity.epoch + 1): FakeMember {
    const { clusterId } = this.identity;
    const member = new FakeMember(1, new FakeLog(), null, clusterId, epoch);
    const state = new RestoredState();
    for (const table of tableNames)
      for (const { key, value } of backup.range(table, { limit: backup.size(table) })) {
        const after = state.row(table, key, value);
        if (after !== null) member.tables.put(table, key, after);
      }
    for (const { key, value } of state.end().meta) member.tables.put('meta', key, value);
    member.nowMs = this.nowMs;
    member.#begin({ kind: 'restore', clusterId, epoch, members: firstMembers, backupDigest: new Uint8Array(32) });
    return member;
  }

  #begin(body: Proposal['body']): void {
    const common = { level: 1, group: 1, namespace: 'default', principal: 'test', authorisationRevision: 0, session: null };
    this.#append([{ ...common, reason: new Uint8Array(), body }]);
    this.catchUp();
  }

  /** Creates the member that starts with a copy of this one's disk. */
  copy(): FakeMember {
    const log = new FakeLog();
    log.entries.push(...this.#log.entries);
    const member = new FakeMember(this.identity.memberId, log, null, this.identity.clusterId, this.identity.epoch);
    member.replaceStateWith(this);
    [member.nowMs, member.#counter] = [this.nowMs, this.#counter];
    return member;
  }

  /** Creates a follower that has applied all entries. */
  follower(memberId: number): FakeMember {
    const member = new FakeMember(memberId, this.#log, this, this.identity.clusterId);
    member.catchUp();
    return member;
  }

  /** Applies entries up to an index, or all of them. */
  catchUp(upTo = Number.POSITIVE_INFINITY): void {
    while (this.#appliedIndex < Math.min(upTo, this.#log.entries.length)) {
      const index = this.#appliedIndex + 1;
      const transaction = this.#machine.begin(this.tables);
      const { outcomes, hashes } = transaction.apply({ index, term: 1, kind: 'command', data: this.#log.entries[index - 1]! });
      const { revision, backgroundDue, accessChanged } = transaction.finish();
      this.#appliedIndex = index;
      if (accessChanged) for (const listener of this.#accessChanged) listener();
      if (this.#leader === null && backgroundDue) this.#append([]);
      for (const { requestId, result } of outcomes)
        if (requestId.member === this.identity.memberId) this.#resolve(requestId.counter, result, index);
      for (const listener of this.#applied) listener(revision);
      if (hashes !== null) for (const listener of this.#hashes) listener(hashes);
    }
    for (const wake of this.#waiting.splice(0)) wake();
  }

  /** Replaces the state with that of another member. */
  replaceStateWith(other: FakeMember): void {
    this.tables = other.tables.clone();
    this.#appliedIndex = other.#appliedIndex;
    for (const listener of this.#replaced) listener();
    for (const listener of this.#accessChanged) listener();
  }

  /** Reports a change of leadership to the listeners. */
  reportLeadership(leading: { readonly term: number } | null): void {
    for (const listener of this.#leadership) listener(leading);
  }

  view(): MemberView {
    const leaderId = this.leaderless ? null : (this.#leader ?? this).identity.memberId;
    const plain = {
      voter: true,
      takesPart: true,
      replaces: null,
      connected: true,
      featureLevelMax,
      isJoining: false,
      location: null,
      acknowledgedIndex: null,
    };
    return {
      memberId: this.identity.memberId,
      role: this.#leader === null ? (this.leaderless ? 'candidate' : 'leader') : 'follower',
      leaderId,
      leaderApiAddress: leaderId === null ? null : this.leaderApiAddress,
      term: 1,
      commitIndex: this.#log.entries.length,
      appliedIndex: this.#appliedIndex,
      firstLogIndex: 1,
      configurationConfirmed: true,
      lastLogIndex: this.#log.entries.length,
      featureLevel: positionOf(this.tables).featureLevel,
      logBytes: this.#log.entries.reduce((sum, { length }) => sum + length, 0),
      isStretched: this.isStretched,
      members: [
        {
          memberId: 1,
          peerAddress: '127.0.0.1:1',
          apiAddress: this.leaderApiAddress,
          ...plain,
          featureLevelMax: this.featureLevelMax,
        },
        ...(this.identity.memberId === 1
          ? []
          : [{ memberId: this.identity.memberId, peerAddress: '127.0.0.1:2', apiAddress: null, ...plain }]),
        ...this.others,
      ],
    };
  }

  propose(proposal: Proposal, _deadline: number): Promise<Applied> {
    if (this.proposalsFailWith !== null) {
      return Promise.reject(new MemberUnavailable(this.proposalsFailWith, `a proposal meets ${this.proposalsFailWith}.`));
    }
    if (this.leaderless) return Promise.reject(new MemberUnavailable('no-leader', 'there is no leader. Try again.'));
    return new Promise((resolve) => {
      this.#pending.push({ proposal: this.tamper?.(proposal) ?? proposal, resolve });
      if (this.#isBusy) return;
      this.#isBusy = true;
      setImmediate(() => this.#commit());
    });
  }

  async read<T>(need: ReadNeed, work: (tables: ReadTables) => T): Promise<T> {
    if (need.freshness.kind === 'strong' && this.leaderless)
      throw new MemberUnavailable('no-leader', 'there is no leader. Try again.');
    if (need.freshness.kind === 'fresh-within' && (this.leaderless || this.lagMs > need.freshness.maxLagMs)) {
      throw new MemberUnavailable('too-stale', 'this member lags more than the read allows. Send the read to the leader.');
    }
    const needed = Math.max(need.appliedIndex, need.freshness.kind === 'strong' ? this.#log.entries.length : 0);
    while (this.#appliedIndex < needed) {
      const leftMs = need.deadline - performance.now();
      if (leftMs <= 0) throw new MemberUnavailable('deadline-exceeded', 'the deadline passed before the read was possible.');
      await new Promise<void>((resolve) => {
        const timer = setTimeout(resolve, leftMs);
        this.#waiting.push(() => {
          clearTimeout(timer);
          resolve();
        });
      });
    }
    // A real member never returns within the same turn of the event loop either.
    await Promise.resolve();
    this.readCount++;
    return work(this.tables);
  }

  /** Requests for member changes, and the reply that all of them get. */
  readonly memberRequests: MemberRequest[] = [];
  memberReply: MemberReply = { kind: 'done' };

  request(request: MemberRequest): Promise<MemberReply> {
    this.memberRequests.push(request);
    return Promise.resolve(this.memberReply);
  }

  onApplied(listener: (revision: number) => void): () => void {
    this.#applied.add(listener);
    return () => this.#applied.delete(listener);
  }

  applyPromptly(): () => void {
    return () => undefined;
  }

  onAccessChanged(listener: () => void): () => void {
    this.#accessChanged.add(listener);
    return () => this.#accessChanged.delete(listener);
  }

  onStateReplaced(listener: () => void): () => void {
    this.#replaced.add(listener);
    return () => this.#replaced.delete(listener);
  }

  onLeadership(listener: (leading: { readonly term: number } | null) => void): () => void {
    this.#leadership.add(listener);
    return () => this.#leadership.delete(listener);
  }

  onHashes(listener: (hashes: StateHashes) => void): () => void {
    this.#hashes.add(listener);
    return () => this.#hashes.delete(listener);
  }

  /** There is no disk to scrub. */
  onScrubbed(): () => void {
    return () => undefined;
  }

  async backUp(path: string): Promise<BackupResult> {
    const position = storePositionOf(this.tables);
    const backup = { takenAtMs: this.nowMs, memberId: this.identity.memberId, version: '0' };
    const { bytes } = await spool(path, this.tables.clone(), { clusterId: this.identity.clusterId, position, backup });
    return { epoch: this.identity.epoch, revision: position.revision, appliedIndex: position.appliedIndex, bytes };
  }

  metrics(): Promise<Record<string, number>> {
    return Promise.resolve({ event_loop_delay_p99_seconds_apply: 0.001, fake_applied_total: this.#appliedIndex });
  }

  stop(): Promise<void> {
    return Promise.resolve();
  }

  get logEntries(): readonly Uint8Array[] {
    return this.#log.entries;
  }

  get revision(): number {
    return readProgress(this.tables).revision;
  }

  readonly #resolvers = new Map<number, Waiter['resolve']>();

  #resolve(counter: number, result: CommandResult, appliedIndex: number): void {
    this.#resolvers.get(counter)?.({ result, appliedIndex });
    this.#resolvers.delete(counter);
  }

  #commit(): void {
    this.#isBusy = false;
    const taken = this.#pending.splice(0, 100);
    if (this.#pending.length > 0) {
      this.#isBusy = true;
      setImmediate(() => this.#commit());
    }
    this.#append(
      taken.map(({ proposal }) => proposal),
      taken.map(({ resolve }) => resolve),
    );
    this.#leader?.catchUp();
    this.catchUp();
  }

  /** Lets the time of the cluster pass, in entries of one second. */
  passTime(ms: number): void {
    for (let passed = 0; passed < ms; passed += 1_000)
      this.#log.entries.push(encodeEntryData({ stampMs: (this.nowMs += 1_000), deltaMs: 1_000, commands: [] }));
    this.catchUp();
  }

  #append(proposals: readonly Proposal[], resolves: readonly Waiter['resolve'][] = []): void {
    const commands = proposals.map((proposal, at) => {
      const counter = ++this.#counter;
      const resolve = resolves[at];
      if (resolve !== undefined) this.#resolvers.set(counter, resolve);
      return encodeCommand({ ...proposal, requestId: { member: this.identity.memberId, startNonce, counter } });
    });
    this.nowMs += 1_000;
    this.#log.entries.push(encodeEntryData({ stampMs: this.nowMs, deltaMs: 10, commands }));
  }
}
