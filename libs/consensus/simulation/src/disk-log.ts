import type { Entry, HardState, Index, Term } from '@env-cli/raft';
import type { LogContents, LogStore, LogWrite, DiskClaims } from '@env-cli/replica';
import { assert } from '@env-cli/support';

import { type Boundary, Crashed, type CrashPoint } from './crash.ts';
import type { Random } from './random.ts';

/** The content of a log: the entries after `previous`, without gaps. */
interface LogImage {
  hardState: HardState;
  previous: { index: Index; term: Term };
  entries: Entry[];
}

type Operation =
  | { readonly kind: 'append'; readonly write: LogWrite; readonly done: () => void }
  | { readonly kind: 'reset'; readonly index: Index; readonly term: Term; readonly done: () => void };

/** The connection between a process and its disk. Operations are delayed and do not happen after a crash. */
export interface DiskHost {
  later(delayMs: number, happen: () => void): void;
  readonly crashPoint: CrashPoint;
}

/** The effects of crashes on a disk. */
export interface DiskCounts {
  /** Partial writes that the next start truncated. */
  tornTails: number;
  /** Writes that were requested but not durable at a crash. */
  unsyncedLost: number;
}

/** The log disk of one member. Synced writes survive a crash. Of the other writes, the first ones may survive. */
export class LogDisk {
  #durable: LogImage;
  /**
   * Entries with wrong content, because of a flipped bit or a misdirected write. The checksums of `libs/state/log-file` detect them.
   */
  readonly #damaged = new Set<number>();
  /** The first write that was partial at the last crash. */
  #torn: Operation | null = null;
  /** The next sync fails and ends the process. */
  failsNextSync = false;
  /** The next write overwrites an earlier one, so two entries are damaged. */
  misdirectsNextWrite = false;
  readonly counts: DiskCounts = { tornTails: 0, unsyncedLost: 0 };

  constructor(previous: { index: Index; term: Term }, hardState: HardState) {
    this.#durable = { hardState, previous, entries: [] };
  }

  /** Returns a copy of the disk. */
  copy(): LogDisk {
    const { hardState, previous, entries } = this.#durable;
    const copy = new LogDisk({ ...previous }, hardState);
    copy.#durable.entries = [...entries];
    for (const index of this.#damaged) copy.#damaged.add(index);
    return copy;
  }

  /** Flips a bit of a random entry. Returns false if the log is empty. */
  rot(random: Random): boolean {
    const { previous, entries } = this.#durable;
    if (entries.length === 0) return false;
    this.#damaged.add(previous.index + 1 + random.below(entries.length));
    return true;
  }

  /** The first checksum error, or null. */
  get problem(): string | null {
    const { previous, entries } = this.#durable;
    for (const index of this.#damaged) {
      if (index > previous.index && index <= previous.index + entries.length) return `entry ${index} is damaged`;
    }
    return null;
  }

  /** Whether an entry in this range is damaged. `to` is exclusive. */
  isDamaged(from: number, to: number): boolean {
    for (const index of this.#damaged) if (index >= from && index < to) return true;
    return false;
  }

  /** Makes writes durable. */
  synced(operations: readonly Operation[]): void {
    for (const operation of operations) {
      apply(this.#durable, operation);
      const first = operation.kind === 'append' ? operation.write.entries[0]?.index : 0;
      if (first === undefined) continue;
      // A new write repairs the entries that it replaces.
      for (const index of this.#damaged) if (index >= first) this.#damaged.delete(index);
      if (operation.kind === 'append' && this.misdirectsNextWrite) {
        this.misdirectsNextWrite = false;
        this.#damaged.add(first);
        if (this.#durable.previous.index + 1 < first) this.#damaged.add(this.#durable.previous.index + 1);
      }
    }
  }

  released(index: Index): void {
    release(this.#durable, index);
  }

  /** The data that the next start would find, for comparison with the claims of peers. */
  get durableClaims(): DiskClaims {
    const { hardState, previous, entries } = this.#durable;
    const last = entries.at(-1) ?? previous;
    return { term: hardState.term, votedFor: hardState.votedFor ?? 0, entryTerm: last.term, entryIndex: last.index };
  }

  /** The term of the durable entry at an index, or −1. */
  durableTermAt(index: number): number {
    const { previous, entries } = this.#durable;
    // Compacted entries were durable.
    if (index <= previous.index) return index === previous.index ? previous.term : Infinity;
    return entries[index - previous.index - 1]?.term ?? -1;
  }

  /** The encoded configurations in the log. */
  get configurations(): readonly Uint8Array[] {
    return this.#durable.entries.filter(({ kind }) => kind === 'configuration').map(({ data }) => data);
  }

  get durableHardState(): HardState {
    return this.#durable.hardState;
  }

  /** Opens the log for a new process. The previous process has ended. */
  open(host: DiskHost, random: Random, syncMsMax: () => number): OpenLog {
    if (this.#torn !== null) this.counts.tornTails++;
    this.#torn = null;
    return new OpenLog(this, this.#durable, host, random, syncMsMax);
  }

  /** Ends the process that has the log open. The first unsynced writes may survive. */
  crash(open: OpenLog, random: Random): void {
    const keptCount = random.below(open.pending.length + 1);
    const survivors = open.pending.slice(0, keptCount);
    this.synced(survivors);
    this.counts.unsyncedLost += open.pending.length - keptCount;
    this.#torn = (random.chance(0.5) && open.pending[keptCount]) || null;
    this.failsNextSync = false;
  }
}

/** The log of a running process. */
export class OpenLog implements LogStore {
  readonly contents: LogContents;
  readonly #disk: LogDisk;
  readonly #durable: LogImage;
  readonly #host: DiskHost;
  readonly #random: Random;
  readonly #syncMsMax: () => number;
  /** Writes that are not synced, oldest first. */
  pending: Operation[] = [];
  #syncing = false;
  /** The content including all pending writes. */
  readonly #image: LogImage;

  constructor(disk: LogDisk, durable: LogImage, host: DiskHost, random: Random, syncMsMax: () => number) {
    this.#disk = disk;
    this.#durable = durable;
    this.#host = host;
    this.#random = random;
    this.#syncMsMax = syncMsMax;
    this.#image = { hardState: durable.hardState, previous: durable.previous, entries: [...durable.entries] };
    const { hardState, previous, entries } = durable;
    const termRuns: { firstIndex: Index; term: Term }[] = [];
    for (const entry of entries) {
      if (termRuns.at(-1)?.term !== entry.term) termRuns.push({ firstIndex: entry.index, term: entry.term });
    }
    const configurations = entries.filter(({ kind }) => kind === 'configuration').map(({ index }) => index);
    const lastIndex = (previous.index + entries.length) as Index;
    this.contents = { hardState, previous: { ...previous }, lastIndex, termRuns, configurations };
  }

  /** The term of the entry at an index, including pending writes, or −1. */
  termAt(index: number): number {
    const { previous, entries } = this.#image;
    return index === previous.index ? previous.term : (entries[index - previous.index - 1]?.term ?? -1);
  }

  /** The configurations before an entry, including pending writes. */
  configurationsBefore(index: number): readonly Entry[] {
    return this.#image.entries.filter((entry) => entry.kind === 'configuration' && entry.index < index);
  }

  append(write: LogWrite, durable: () => void): void {
    this.#host.crashPoint('log append requested');
    if (write.hardState !== null) this.#host.crashPoint('term and vote requested');
    this.#enqueue({ kind: 'append', write, done: durable });
  }

  reset(index: Index, term: Term, done: () => void): void {
    this.#host.crashPoint('log reset requested');
    this.#enqueue({ kind: 'reset', index, term, done });
  }

  read(from: Index, to: Index, maxBytes: number, done: (entries: Entry[]) => void): void {
    this.#host.later(this.#random.span(0, this.#syncMsMax()), () => {
      const { previous, entries } = this.#image;
      const found: Entry[] = [];
      let bytes = 0;
      for (let index: number = from; index > previous.index && index < to; index++) {
        const entry = entries[index - previous.index - 1];
        if (entry === undefined) break;
        bytes += entry.data.length;
        if (found.length > 0 && bytes > maxBytes) break;
        found.push(entry);
      }
      if (this.#disk.isDamaged(from, from + found.length)) throw new Crashed('a log entry is damaged');
      done(found);
    });
  }

  release(upTo: Index): void {
    if (upTo <= this.#image.previous.index) return;
    // The real log removes whole segments, so any index up to `upTo` is possible.
    const index = this.#random.between(this.#image.previous.index, upTo) as Index;
    this.#host.crashPoint('log compaction requested');
    release(this.#image, index);
    // The log of this simulator cannot remove entries before they are durable. The real log never has to.
    assert(index <= this.#durable.previous.index + this.#durable.entries.length, 'only durable entries are compacted');
    this.#disk.released(index);
    this.#host.crashPoint('log compacted');
  }

  close(): Promise<void> {
    return Promise.resolve();
  }

  #enqueue(operation: Operation): void {
    apply(this.#image, operation);
    this.pending.push(operation);
    if (!this.#syncing) this.#sync();
  }

  #sync(): void {
    this.#syncing = true;
    const covered = this.pending.length;
    this.#host.later(this.#random.span(0.05, this.#syncMsMax()), () => {
      // No retry and no report: the result of a failed sync is unknown.
      if (this.#disk.failsNextSync) throw new Crashed('a sync failed');
      const synced = this.pending.splice(0, covered);
      this.#disk.synced(synced);
      this.#host.crashPoint(boundaryOf(synced));
      this.#syncing = false;
      if (this.pending.length > 0) this.#sync();
      for (const operation of synced) operation.done();
      this.#host.crashPoint('log synced, reported');
    });
  }
}

function boundaryOf(synced: readonly Operation[]): Boundary {
  if (synced.some(({ kind }) => kind === 'reset')) return 'log reset, not reported';
  const voted = synced.some((operation) => operation.kind === 'append' && operation.write.hardState !== null);
  return voted ? 'term and vote synced, not reported' : 'log synced, not reported';
}

function apply(image: LogImage, operation: Operation): void {
  if (operation.kind === 'reset') {
    image.previous = { index: operation.index, term: operation.term };
    image.entries = [];
    return;
  }
  const { hardState, entries } = operation.write;
  if (hardState !== null) image.hardState = hardState;
  const first = entries[0];
  if (first === undefined) return;
  const keptCount = first.index - image.previous.index - 1;
  assert(keptCount >= 0 && keptCount <= image.entries.length, 'the log has no gaps');
  image.entries.length = keptCount;
  image.entries.push(...entries);
}

function release(image: LogImage, index: Index): void {
  const count = index - image.previous.index;
  if (count <= 0) return;
  image.previous = { index, term: image.entries[count - 1]!.term };
  image.entries.splice(0, count);
}
