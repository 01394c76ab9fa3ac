import type { Configuration } from '../configuration.ts';
import { decodeConfiguration } from '../configuration.ts';
import type {
  Effect,
  Envelope,
  InitialState,
  LoadEffect,
  Message,
  RaftOptions,
  ResetEffect,
  Status,
  StoreEffect,
} from '../interface.ts';
import type { Entry, HardState, Index, MemberId, Term } from '../entry.ts';
import type { PeerMessage } from '../message.ts';
import { Raft } from '../raft.ts';

export const memberId = (value: number) => value as MemberId;
export const index = (value: number) => value as Index;
export const term = (value: number) => value as Term;

export const [A, B, C, D, E, F, G] = [1, 2, 3, 4, 5, 6, 7].map(memberId) as [
  MemberId,
  MemberId,
  MemberId,
  MemberId,
  MemberId,
  MemberId,
  MemberId,
];

export function configurationOf(voters: readonly MemberId[], others: Partial<Configuration> = {}): Configuration {
  return { voters, votersOutgoing: [], learners: [], learnersNext: [], learnersJoining: [], ...others };
}

/** An entry with a string as data. */
export function entry(at: number, ofTerm: number, text = ''): Entry {
  return { index: index(at), term: term(ofTerm), kind: text === '' ? 'noop' : 'command', data: new TextEncoder().encode(text) };
}

/** Entries with the given terms, from index `first` on. */
export function entriesOf(terms: readonly number[], first = 1): Entry[] {
  return terms.map((ofTerm, offset) => entry(first + offset, ofTerm));
}

export function initialState(disk: Disk, state: State): InitialState {
  const termRuns: { firstIndex: Index; term: Term }[] = [];
  for (const { index: at, term: ofTerm } of disk.entries) {
    if (termRuns.at(-1)?.term !== ofTerm) termRuns.push({ firstIndex: at, term: ofTerm });
  }
  return {
    log: {
      hardState: disk.hardState,
      previous: disk.previous,
      lastIndex: index(disk.previous.index + disk.entries.length),
      termRuns,
      configurations: disk.entries.filter((one) => one.kind === 'configuration').map((one) => one.index),
    },
    applied: state.index,
    configuration: state.configuration,
    configurationIndex: state.configurationIndex,
  };
}

/** The durable data of a member. */
export interface Disk {
  hardState: HardState;
  previous: { index: Index; term: Term };
  entries: Entry[];
}

/** The state machine. It stores all applied entries. A copy is a snapshot. */
export interface State {
  index: Index;
  term: Term;
  applied: Entry[];
  configuration: Configuration;
  configurationIndex: Index;
}

export interface TestMemberOptions extends Partial<RaftOptions> {
  readonly id?: MemberId;
  readonly configuration?: Configuration;
  readonly term?: number;
  readonly votedFor?: MemberId | null;
  /** The terms of the durable entries. */
  readonly log?: readonly number[];
  /** The number of applied entries. */
  readonly applied?: number;
}

/**
 * A member with a disk, a state and an outbox. It executes the effects of the core immediately, unless a test holds them. It
 * replaces libs/consensus/replica without time and network.
 */
export class TestMember {
  readonly id: MemberId;
  readonly options: RaftOptions;
  raft: Raft;
  disk: Disk;
  state: State;
  /** The state survives a crash at least up to this index, because of a snapshot or a compaction. */
  #checkpointFloor = 0;
  /** The initial configuration, or the one of the last snapshot. */
  #initialConfiguration: Pick<State, 'configuration' | 'configurationIndex'>;
  /** Requested writes that are not durable. */
  writes: (StoreEffect | ResetEffect)[] = [];
  /** Writes wait for `flush`. */
  holdDisk = false;
  /** Entries wait for `apply`. */
  holdApply = false;
  /** Loads wait for `load`. */
  holdLoads = false;
  /** A snapshot waits for `install`. */
  holdInstall = false;
  #toApply: (readonly Entry[])[] = [];
  #loads: LoadEffect[] = [];
  #finishing = false;
  /** Messages in the order in which they can leave. */
  #outbox: Envelope[] = [];
  /** All effects since the last call of `takeEffects`, by kind. */
  #effects = new Map<Effect['kind'], Effect[]>();
  /** Called before each effect is executed. */
  observe: (effect: Effect) => void = () => {};

  constructor(options: TestMemberOptions = {}) {
    this.id = options.id ?? A;
    const { configuration = configurationOf([A, B, C]), log = [], applied = 0, term: ofTerm, votedFor = null, ...rest } = options;
    this.options = { random: () => 0, ...rest, id: this.id };
    const entries = entriesOf(log);
    this.disk = {
      hardState: { term: term(ofTerm ?? log.at(-1) ?? 0), votedFor },
      previous: { index: index(0), term: term(0) },
      entries,
    };
    this.state = {
      index: index(applied),
      term: entries[applied - 1]?.term ?? term(0),
      applied: entries.slice(0, applied),
      configuration,
      configurationIndex: index(0),
    };
    this.#initialConfiguration = { configuration, configurationIndex: index(0) };
    this.raft = new Raft(this.options, initialState(this.disk, this.state));
  }

  get status(): Status {
    return this.raft.status();
  }

  step(message: Message): Effect[] {
    const effects = this.raft.step(message);
    for (const effect of effects) {
      const sameKind = this.#effects.get(effect.kind);
      if (sameKind === undefined) this.#effects.set(effect.kind, [effect]);
      else sameKind.push(effect);
      this.observe(effect);
      this.#begin(effect);
    }
    this.#completeUnheld();
    return effects;
  }

  receive(from: MemberId, message: PeerMessage): Effect[] {
    return this.step({ kind: 'received', from, message });
  }

  tick(count = 1): void {
    for (let i = 0; i < count; i++) this.step({ kind: 'tick' });
  }

  propose(text: string, id = 0): Effect[] {
    return this.step({ kind: 'propose', id, data: new TextEncoder().encode(text) });
  }

  /** Makes the oldest `count` writes durable. */
  flush(count = Infinity): void {
    for (let i = 0; i < count && this.writes.length > 0; i++) this.#flushOne();
  }

  /** Applies all waiting entries. */
  apply(): void {
    while (this.#toApply.length > 0) this.#applyOne();
  }

  /** Returns the entries of all waiting loads. */
  load(): void {
    while (this.#loads.length > 0) this.#loadOne();
  }

  /** Replaces the state with a snapshot. */
  install(snapshot: State): void {
    this.apply();
    this.state = { ...snapshot, applied: [...snapshot.applied] };
    this.#checkpointFloor = snapshot.index;
    this.#initialConfiguration = { configuration: snapshot.configuration, configurationIndex: snapshot.configurationIndex };
    const { index: at, term: ofTerm, configuration, configurationIndex } = snapshot;
    this.step({ kind: 'snapshot-installed', index: at, term: ofTerm, configuration, configurationIndex });
  }

  /** Compacts the log up to `at`. */
  compact(at: number): void {
    this.step({ kind: 'released', index: index(at) });
    this.#checkpointFloor = at;
    const released = this.disk.entries.filter((one) => one.index <= at);
    this.disk.entries = this.disk.entries.slice(released.length);
    const last = released.at(-1);
    if (last !== undefined) this.disk.previous = { index: last.index, term: last.term };
  }

  /**
   * Simulates a power loss and a restart. The first `survivors` pending writes survive. The state loses the last `forgotten`
   * entries, at most back to its last checkpoint.
   */
  restart(survivors = 0, forgotten = 0): void {
    const checkpoint = Math.max(this.#checkpointFloor, this.state.index - forgotten);
    for (const write of this.writes.slice(0, survivors)) writeTo(this.disk, write);
    this.writes = [];
    this.#toApply = [];
    this.#loads = [];
    this.#outbox = [];
    const applied = this.state.applied.filter((one) => one.index <= checkpoint);
    const last = applied.at(-1);
    const change = applied.findLast((one) => one.kind === 'configuration');
    if (checkpoint < this.state.index) {
      this.state = { ...this.#initialConfiguration, applied, index: last?.index ?? index(0), term: last?.term ?? term(0) };
      if (change !== undefined) {
        this.state.configuration = decodeConfiguration(change.data);
        this.state.configurationIndex = change.index;
      }
    }
    // The state is a snapshot that was installed before the log was reset.
    if (termOnDisk(this.disk, this.state.index) !== this.state.term) {
      this.disk = { ...this.disk, previous: { index: this.state.index, term: this.state.term }, entries: [] };
    }
    this.raft = new Raft(this.options, initialState(this.disk, this.state));
  }

  /** Returns and removes all messages. */
  takeOutbox(): Envelope[] {
    return this.#outbox.splice(0);
  }

  /** Returns and removes all messages, and selects those to one member. */
  takeMessages(to?: MemberId): PeerMessage[] {
    return this.takeOutbox()
      .filter((envelope) => to === undefined || envelope.to === to)
      .map((envelope) => envelope.message);
  }

  /** Returns and removes all effects of one kind. */
  takeEffects<Kind extends Effect['kind']>(kind: Kind): Extract<Effect, { kind: Kind }>[] {
    const taken = this.#effects.get(kind) ?? [];
    this.#effects.delete(kind);
    return taken.filter((effect): effect is Extract<Effect, { kind: Kind }> => effect.kind === kind);
  }

  /** The data of all applied commands. */
  get appliedCommands(): string[] {
    return this.state.applied.filter((one) => one.kind === 'command').map((one) => new TextDecoder().decode(one.data));
  }

  /** The log, including entries that are not durable. */
  get logEntries(): readonly Entry[] {
    return this.#diskAfterWrites().entries;
  }

  /** The terms of the log, including entries that are not durable. */
  get logTerms(): number[] {
    return this.#diskAfterWrites().entries.map((one) => one.term);
  }

  /** The term of an entry, including entries that are not durable. */
  logTermAt(at: number): number | undefined {
    return termOnDisk(this.#diskAfterWrites(), at);
  }

  #diskAfterWrites(): Disk {
    const view = { ...this.disk, entries: [...this.disk.entries] };
    for (const write of this.writes) writeTo(view, write);
    return view;
  }

  #begin(effect: Effect): void {
    if (effect.kind === 'send') this.#outbox.push({ to: effect.to, message: effect.message });
    else if (effect.kind === 'store' || effect.kind === 'reset') this.writes.push(effect);
    else if (effect.kind === 'apply') this.#toApply.push(effect.entries);
    else if (effect.kind === 'load') this.#loads.push(effect);
  }

  /** Not reentrant: all effects of a step must start before the next step. */
  #completeUnheld(): void {
    if (this.#finishing) return;
    this.#finishing = true;
    for (;;) {
      if (!this.holdDisk && this.writes.length > 0) this.#flushOne();
      else if (!this.holdApply && this.#toApply.length > 0) this.#applyOne();
      else if (!this.holdLoads && this.#loads.length > 0) this.#loadOne();
      else break;
    }
    this.#finishing = false;
  }

  #flushOne(): void {
    const write = this.writes.shift();
    if (write === undefined) return;
    writeTo(this.disk, write);
    this.#outbox.push(...write.messages);
    this.step({ kind: 'stored', sequence: write.sequence });
  }

  #applyOne(): void {
    for (const one of this.#toApply.shift() ?? []) {
      if (one.index !== this.state.index + 1) throw new Error(`entry ${one.index} handed out after ${this.state.index}`);
      this.state.applied.push(one);
      this.state.index = one.index;
      this.state.term = one.term;
      if (one.kind === 'configuration') {
        this.state.configuration = decodeConfiguration(one.data);
        this.state.configurationIndex = one.index;
      }
    }
    this.step({ kind: 'applied', index: this.state.index });
  }

  #loadOne(): void {
    const request = this.#loads.shift();
    if (request === undefined) return;
    const { previous, entries } = this.#diskAfterWrites();
    const held =
      request.from > previous.index ? entries.slice(request.from - previous.index - 1, request.to - previous.index - 1) : [];
    let bytes = 0;
    const fitting = held.filter((one, at) => (bytes += one.data.length) <= request.bytesMax || at === 0);
    this.step({ kind: 'loaded', id: request.id, entries: fitting });
  }
}

function termOnDisk({ previous, entries }: Disk, at: number): number | undefined {
  return at === previous.index ? previous.term : entries[at - previous.index - 1]?.term;
}

function writeTo(disk: Disk, write: StoreEffect | ResetEffect): void {
  if (write.kind === 'reset') {
    disk.previous = { index: write.index, term: write.term };
    disk.entries = [];
    return;
  }
  if (write.hardState !== null) disk.hardState = write.hardState;
  const [first] = write.entries;
  if (first === undefined) return;
  const keptCount = first.index - disk.previous.index - 1;
  if (keptCount < 0 || keptCount > disk.entries.length) throw new Error(`a write at ${first.index} leaves a gap in the log`);
  disk.entries = [...disk.entries.slice(0, keptCount), ...write.entries];
}
