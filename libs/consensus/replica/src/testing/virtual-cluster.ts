import { MemoryTables } from '@env-cli/keyspace';
import { encodeEntryData } from '@env-cli/environments';
import { type Entry, type Index, type MemberId, type PeerMessage, Raft, type Term } from '@env-cli/raft';

import { ApplyLoop } from '../apply-loop.ts';
import type { Forward, ForwardReply } from '../forward.ts';
import type { ReplicaLimits } from '../replica-limits.ts';
import type { AppliedResult, ProposalRefusedCode, ReadRefusedCode } from '../ports.ts';
import type { ProposalBatch } from '../proposal-batch.ts';
import { Replica } from '../replica.ts';
import { planStart } from '../start-plan.ts';
import type { ReplicaView } from '../replica-view.ts';
import { countingCommand, countingMachine, readState, stateKey } from './counting-machine.ts';
import { MemoryLog } from './memory-log.ts';

type ClusterPacket = { readonly from: MemberId; readonly to: MemberId } & (
  | { readonly kind: 'message'; readonly message: PeerMessage }
  | { readonly kind: 'forward'; readonly forward: Forward }
  | { readonly kind: 'reply'; readonly reply: ForwardReply }
);

export const tickMs = 100;

/** The calls that a member's API received. */
export class ApiEvents {
  readonly results = new Map<number, AppliedResult>();
  readonly refused = new Map<number, ProposalRefusedCode>();
  readonly forwarded = new Map<number, Term>();
  readonly readsReady = new Map<number, Index>();
  readonly readsRefused = new Map<number, ReadRefusedCode>();
  view: ReplicaView | null = null;
}

/** One process of a simulated member. Everything around its loop is in memory. */
export class VirtualMember {
  readonly id: MemberId;
  readonly startNonce: number;
  readonly log: MemoryLog;
  readonly tables: MemoryTables;
  readonly replica: Replica;
  readonly events = new ApiEvents();
  readonly reports: string[] = [];
  /** The members that needed a snapshot. This cluster has no snapshots. */
  readonly snapshotsFor: MemberId[] = [];
  /** False if log writes are to stay in progress. */
  syncing = true;
  /** False if committed entries are not to be applied. */
  applying = true;
  readonly #apply: ApplyLoop;
  #turnRequested = false;
  #applyTurnRequested = false;
  #counter = 0;

  constructor(cluster: VirtualCluster, id: MemberId, startNonce: number, log: MemoryLog, tables: MemoryTables) {
    this.id = id;
    this.startNonce = startNonce;
    this.log = log;
    this.tables = tables;
    const state = readState(tables.get('meta', stateKey));
    const plan = planStart(log.contents, {
      appliedIndex: state.index,
      appliedTerm: state.term,
      configuration: { voters: cluster.voters, votersOutgoing: [], learners: [], learnersNext: [], learnersJoining: [] },
      configurationIndex: 0,
    });
    if (plan.kind !== 'start') throw new Error('a simulated member cannot start with this log');
    const clock = { monotonicMs: () => cluster.nowMs, wallMs: () => 1_000_000 + cluster.nowMs };
    this.#apply = new ApplyLoop(
      { memberId: id, startNonce, appliedIndex: state.index },
      {
        store: {
          transact: (work) => work(tables),
          isSlow: () => false,
          checkpointDue: () => true,
          checkpoint: (_nowMs, done) => done(this.#apply.appliedIndex),
        },
        machine: countingMachine,
        observer: {
          applied: (batch) => {
            for (const result of batch.results) this.events.results.set(result.counter, result);
            this.replica.applied(batch.index);
          },
          checkpointed: (index) => this.replica.checkpointed(index),
          backgroundDue: () => this.replica.backgroundDue(),
        },
        clock,
        wake: () => {
          this.#applyTurnRequested = true;
        },
      },
    );
    this.replica = new Replica(
      { memberId: id, tickMs, electionTicks: 10, limits: cluster.limits },
      {
        raft: new Raft({ id, random: cluster.random }, plan.initial),
        log,
        peers: {
          send: (to, message) => cluster.post({ kind: 'message', from: id, to, message }),
          flush: () => undefined,
          forward: (to, forward) => cluster.connected(id, to) && cluster.post({ kind: 'forward', from: id, to, forward }),
          replyToForward: (to, reply) => cluster.post({ kind: 'reply', from: id, to, reply }),
        },
        applier: { apply: (entries) => this.#apply.apply(entries) },
        snapshots: { send: (to) => void this.snapshotsFor.push(to), install: () => undefined, discard: () => undefined },
        origin: {
          refused: (counters, code) => counters.forEach((counter) => this.events.refused.set(counter, code)),
          forwarded: (counters, term) => counters.forEach((counter) => this.events.forwarded.set(counter, term)),
          readReady: (readId, index) => this.events.readsReady.set(readId, index),
          readRefused: (readId, code) => this.events.readsRefused.set(readId, code),
          view: (view) => {
            this.events.view = view;
          },
        },
        clock,
        wake: () => {
          this.#turnRequested = true;
        },
        report: (message) => this.reports.push(message),
      },
    );
  }

  get revision(): number {
    return readState(this.tables.get('meta', stateKey)).revision;
  }

  get appliedIndex(): number {
    return this.#apply.appliedIndex;
  }

  get lastIndex(): number {
    return this.events.view?.lastLogIndex ?? 0;
  }

  /** Creates a batch of new commands. */
  batch(count: number, options: { readonly deadlineMs?: number; readonly commandBytes?: number } = {}): ProposalBatch {
    const { deadlineMs = Number.POSITIVE_INFINITY, commandBytes = 16 } = options;
    const counters = Float64Array.from({ length: count }, () => ++this.#counter);
    const bytes = new Uint8Array(count * commandBytes);
    counters.forEach((counter, place) => {
      bytes.set(countingCommand({ member: this.id, startNonce: this.startNonce, counter }), place * commandBytes);
    });
    return {
      counters,
      deadlinesMs: new Float64Array(count).fill(deadlineMs),
      rows: new Uint32Array(count).fill(1),
      ends: Uint32Array.from({ length: count }, (_, place) => (place + 1) * commandBytes),
      bytes,
    };
  }

  /** Returns false if there was nothing to do. */
  run(): boolean {
    const busy = this.#turnRequested || (this.#applyTurnRequested && this.applying) || (this.syncing && this.log.waiting > 0);
    if (this.#turnRequested) {
      this.#turnRequested = false;
      this.replica.turn();
    }
    if (this.syncing) this.log.sync();
    if (this.#applyTurnRequested && this.applying) {
      this.#applyTurnRequested = false;
      this.#apply.turn();
    }
    return busy;
  }
}

/** A simulated cluster in one process. The test controls time and the delivery of messages. */
export class VirtualCluster {
  readonly ids: readonly MemberId[];
  /** The initial voters. */
  readonly voters: readonly MemberId[];
  readonly members: VirtualMember[] = [];
  readonly limits: Partial<ReplicaLimits>;
  nowMs = 1000;
  readonly #cut = new Set<string>();
  #packets: ClusterPacket[] = [];
  #seed: number;

  constructor(
    options: {
      readonly size?: number;
      /** The number of members that are not part of the cluster at first. Defaults to 0. */
      readonly spares?: number;
      readonly seed?: number;
      readonly limits?: Partial<ReplicaLimits>;
    } = {},
  ) {
    const { size = 3, spares = 0, seed = 1, limits = {} } = options;
    this.ids = Array.from({ length: size }, (_, place) => (place + 1) as MemberId);
    this.voters = this.ids.slice(0, size - spares);
    this.limits = limits;
    this.#seed = seed;
    for (const id of this.ids) this.members.push(new VirtualMember(this, id, id * 10, bootstrappedLog(), new MemoryTables()));
  }

  readonly random = (boundExclusive: number): number => {
    this.#seed = (Math.imul(this.#seed, 1_664_525) + 1_013_904_223) >>> 0;
    return Math.floor((this.#seed / 0x1_0000_0000) * boundExclusive);
  };

  member(id: number): VirtualMember {
    return this.members[id - 1]!;
  }

  get leader(): VirtualMember {
    const leaders = this.members.filter((member) => member.events.view?.role === 'leader');
    const newest = leaders.toSorted((a, b) => b.events.view!.term - a.events.view!.term)[0];
    if (newest === undefined) throw new Error('there is no leader');
    return newest;
  }

  get followers(): VirtualMember[] {
    return this.members.filter((member) => member !== this.leader);
  }

  post(packet: ClusterPacket): boolean {
    this.#packets.push(packet);
    return true;
  }

  connected(a: MemberId, b: MemberId): boolean {
    return !this.#cut.has(`${a} ${b}`) && !this.#cut.has(`${b} ${a}`);
  }

  /** Disconnects a member from all others. */
  cut(member: VirtualMember): void {
    for (const id of this.ids) if (id !== member.id) this.#cut.add(`${member.id} ${id}`);
  }

  heal(): void {
    this.#cut.clear();
  }

  /** Processes all events until the cluster is idle. Time does not advance. */
  async settle(): Promise<void> {
    for (let busy = true; busy;) {
      busy = false;
      // Log reads complete in a microtask.
      await Promise.resolve();
      for (const member of this.members) busy = member.run() || busy;
      const packets = this.#packets;
      this.#packets = [];
      for (const packet of packets) busy = this.#deliver(packet) || busy;
    }
  }

  async pass(ticks: number, members: readonly VirtualMember[] = this.members): Promise<void> {
    for (let tick = 0; tick < ticks; tick++) {
      this.nowMs += tickMs;
      for (const member of members) member.replica.tick();
      await this.settle();
    }
  }

  async elect(): Promise<VirtualMember> {
    await this.pass(45);
    return this.leader;
  }

  /**
   * Restarts a member after a power failure: with the synced part of its log, and its state at the last checkpoint, which
   * includes all applied entries.
   */
  restart(member: VirtualMember, tables: MemoryTables = member.tables): VirtualMember {
    const restarted = new VirtualMember(this, member.id, member.startNonce + 1, member.log.crashed(), tables);
    this.members[member.id - 1] = restarted;
    this.#packets = this.#packets.filter((packet) => packet.from !== member.id && packet.to !== member.id);
    return restarted;
  }

  #deliver(packet: ClusterPacket): boolean {
    if (!this.connected(packet.from, packet.to)) return false;
    const { replica } = this.member(packet.to);
    if (packet.kind === 'message') replica.received(packet.from, packet.message);
    else if (packet.kind === 'forward') replica.forwarded(packet.from, packet.forward);
    else replica.forwardReplied(packet.from, packet.reply);
    return true;
  }
}

/** A log with the first entry of a new cluster. */
function bootstrappedLog(): MemoryLog {
  const entry: Entry = {
    index: 1 as Index,
    term: 1 as Term,
    kind: 'command',
    data: encodeEntryData({ stampMs: 0, deltaMs: 0, commands: [] }),
  };
  return new MemoryLog({
    hardState: { term: 1 as Term, votedFor: null },
    previous: { index: 0 as Index, term: 0 as Term },
    entries: [entry],
  });
}
