import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import type { Random } from './random.ts';
import type { TraceRecord } from './trace.ts';

/** The content of a directory after a crash: its directories (parents first) and its files, by relative path. */
export interface Image {
  readonly directories: readonly string[];
  readonly files: Map<string, Uint8Array>;
}

/** Writes the image to a directory, which must not exist yet. */
export function writeImage(image: Image, directory: string): void {
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  for (const path of image.directories) mkdirSync(join(directory, path), { mode: 0o700 });
  for (const [path, bytes] of image.files) writeFileSync(join(directory, path), bytes, { mode: 0o600 });
}

/** Reads the current content of a directory. */
export function readImage(directory: string): Image {
  const directories: string[] = [];
  const files = new Map<string, Uint8Array>();
  const visit = (path: string): void => {
    for (const entry of readdirSync(join(directory, path), { withFileTypes: true })) {
      const inside = join(path, entry.name);
      if (entry.isDirectory()) {
        directories.push(inside);
        visit(inside);
      } else if (entry.isFile()) files.set(inside, readFileSync(join(directory, inside)));
    }
  };
  visit('');
  return { directories, files };
}

/**
 * The unit that a disk writes atomically, and the positions at which it can be torn. LMDB files are written in pages, which can
 * be torn between sectors. Other files are written in sectors, which can be torn at any byte.
 */
function unitOf(path: string): { readonly bytes: number; readonly tornAtBytes: number } {
  return path.endsWith('.mdb') ? { bytes: 4096, tornAtBytes: 512 } : { bytes: 512, tornAtBytes: 1 };
}

type Change =
  | { readonly sequence: number; readonly kind: 'write'; readonly offset: number; readonly data: Uint8Array }
  | { readonly sequence: number; readonly kind: 'size'; readonly length: number };

/** The amount of data without a sync that a crash destroys. */
interface Severity {
  /** All changes from this sequence number on are lost, and earlier ones survive. Null if each unit is decided separately. */
  readonly lostFrom: number | null;
  /** The probability that a unit or a directory change has its newest version. */
  readonly newest: number;
  /** The probability that a unit contains parts of two versions. */
  readonly torn: number;
}

class FileBytes {
  /** The content that survives every crash. */
  #durable = new Uint8Array(0);
  #durableBytes = 0;
  #pending: Change[] = [];

  constructor(durable: Uint8Array) {
    this.#durable = new Uint8Array(durable);
    this.#durableBytes = durable.length;
  }

  change(change: Change): void {
    this.#pending.push(change);
  }

  /** Marks all changes before `sequence` as durable. */
  markDurable(sequence: number): void {
    const rest: Change[] = [];
    for (const change of this.#pending) {
      if (change.sequence >= sequence) rest.push(change);
      else if (change.kind === 'write') {
        this.#fit(change.offset + change.data.length);
        this.#durable.set(change.data, change.offset);
      } else {
        if (change.length < this.#durableBytes) this.#durable.fill(0, change.length, this.#durableBytes);
        else this.#fit(change.length);
        this.#durableBytes = change.length;
      }
    }
    this.#pending = rest;
  }

  /** Marks the previous writes to the bytes from `from` to `to` as durable, after a synchronous write to this range. */
  markRangeDurable(from: number, to: number): void {
    const rest: Change[] = [];
    for (const change of this.#pending) {
      const begin = change.kind === 'write' ? Math.max(change.offset, from) : 0;
      const end = change.kind === 'write' ? Math.min(change.offset + change.data.length, to) : 0;
      if (change.kind !== 'write' || begin >= end) {
        rest.push(change);
        continue;
      }
      this.#fit(end);
      this.#durable.set(change.data.subarray(begin - change.offset, end - change.offset), begin);
      const { offset, data } = change;
      if (offset < begin) rest.push({ ...change, data: data.subarray(0, begin - offset) });
      if (end < offset + data.length) rest.push({ ...change, offset: end, data: data.subarray(end - offset) });
    }
    this.#pending = rest;
  }

  /** The content that a running process sees. */
  current(): Uint8Array {
    const copy = new FileBytes(this.#durable.subarray(0, this.#durableBytes));
    copy.#pending = this.#pending;
    copy.markDurable(Infinity);
    return copy.#durable.slice(0, copy.#durableBytes);
  }

  crash(path: string, random: Random, severity: Severity): Uint8Array {
    const sizes = [this.#durableBytes];
    for (const change of this.#pending) {
      const before = sizes.at(-1) ?? 0;
      sizes.push(change.kind === 'size' ? change.length : Math.max(before, change.offset + change.data.length));
    }
    const { lostFrom } = severity;
    const survivingChanges = lostFrom === null ? this.#pending : this.#pending.filter((change) => change.sequence < lostFrom);
    if (lostFrom !== null) return this.#upTo(survivingChanges, Math.max(...sizes)).subarray(0, sizes[survivingChanges.length]);

    const unit = unitOf(path);
    const bytes = new Uint8Array(Math.max(...sizes));
    bytes.set(this.#durable.subarray(0, this.#durableBytes));
    for (const [at, changes] of this.#byUnit(unit.bytes, bytes.length)) {
      const end = Math.min(at + unit.bytes, bytes.length);
      const one = chosenVersion(changes.length, random, severity);
      const other = random.chance(severity.torn) ? random.below(changes.length + 1) : one;
      if (one === other) apply(bytes, changes.slice(0, one), at, end);
      else if (unit.tornAtBytes === 1) {
        const edge = at + random.below(end - at + 1);
        apply(bytes, changes.slice(0, one), at, edge);
        apply(bytes, changes.slice(0, other), edge, end);
      } else {
        for (let sector = at; sector < end; sector += unit.tornAtBytes) {
          apply(bytes, changes.slice(0, random.chance(0.5) ? one : other), sector, Math.min(sector + unit.tornAtBytes, end));
        }
      }
    }
    const size = random.chance(severity.newest) ? sizes.at(-1) : sizes[random.below(sizes.length)];
    return bytes.subarray(0, size);
  }

  #upTo(changes: readonly Change[], capacityBytes: number): Uint8Array {
    const bytes = new Uint8Array(capacityBytes);
    bytes.set(this.#durable.subarray(0, this.#durableBytes));
    apply(bytes, changes, 0, capacityBytes);
    return bytes;
  }

  /** Groups the pending changes by unit. Returns the offset of each changed unit with its changes in order. */
  #byUnit(unitBytes: number, fileBytes: number): Map<number, Change[]> {
    const units = new Map<number, Change[]>();
    for (const change of this.#pending) {
      const from = change.kind === 'write' ? change.offset : change.length;
      const to = change.kind === 'write' ? change.offset + change.data.length : fileBytes;
      for (let at = from - (from % unitBytes); at < to; at += unitBytes) {
        const changes = units.get(at);
        if (changes === undefined) units.set(at, [change]);
        else changes.push(change);
      }
    }
    return units;
  }

  #fit(bytes: number): void {
    if (bytes > this.#durable.length) {
      const grown = new Uint8Array(Math.max(bytes, this.#durable.length * 2));
      grown.set(this.#durable.subarray(0, this.#durableBytes));
      this.#durable = grown;
    }
    this.#durableBytes = Math.max(this.#durableBytes, bytes);
  }
}

/** Draws the number of changes of a unit that reached the disk: usually all or none, sometimes only the first ones. */
function chosenVersion(changes: number, random: Random, severity: Severity): number {
  if (random.chance(severity.newest)) return changes;
  return random.chance(0.8) ? 0 : random.below(changes);
}

/** Applies changes only to the bytes from `from` to `to`. */
function apply(bytes: Uint8Array, changes: readonly Change[], from: number, to: number): void {
  for (const change of changes) {
    if (change.kind === 'size') {
      // The truncated part is zero when the file grows again. Growing a file changes no existing byte.
      bytes.fill(0, Math.max(change.length, from), Math.max(to, change.length, from));
      continue;
    }
    const begin = Math.max(change.offset, from);
    const end = Math.min(change.offset + change.data.length, to);
    if (begin < end) bytes.set(change.data.subarray(begin - change.offset, end - change.offset), begin);
  }
}

type Node = FileBytes | Names;

interface NamesChange {
  readonly sequence: number;
  readonly set: readonly (readonly [string, Node])[];
  readonly removed: readonly string[];
}

/** A directory. Its changes are durable after a sync of the directory. Until then, a crash can undo each of them. */
class Names {
  readonly now = new Map<string, Node>();
  readonly #durable = new Map<string, Node>();
  #pending: NamesChange[] = [];

  change(change: NamesChange): void {
    applyNamesChange(this.now, change);
    this.#pending.push(change);
  }

  markDurable(sequence: number): void {
    for (const change of this.#pending) if (change.sequence < sequence) applyNamesChange(this.#durable, change);
    this.#pending = this.#pending.filter((change) => change.sequence >= sequence);
  }

  crash(random: Random, severity: Severity): Map<string, Node> {
    const names = new Map(this.#durable);
    for (const change of this.#pending) {
      const happened = severity.lostFrom === null ? random.chance(severity.newest) : change.sequence < severity.lostFrom;
      if (happened) applyNamesChange(names, change);
    }
    return names;
  }
}

function applyNamesChange(names: Map<string, Node>, change: NamesChange): void {
  for (const name of change.removed) names.delete(name);
  for (const [name, node] of change.set) names.set(name, node);
}

/**
 * A disk that replays a trace and can crash at any point.
 *
 * Synced data survives. All other data is decided separately for each unit (a 4 KiB page of LMDB, a 512-byte sector of other
 * files): it is old, new or torn. The same applies to file sizes, and to creations, renames and removals in a directory without a
 * later sync.
 *
 * The amount of lost data differs between images. An image that loses half of the pages cannot show the faults that appear when
 * one page in fifty is lost.
 */
export class Disk {
  readonly #root = new Names();
  readonly #byInode = new Map<number, Node>();
  readonly #begun = new Map<string, number>();
  #sequence = 0;

  /** A disk with the synced content of `base`. Without it, the disk is empty. */
  constructor(base?: Image) {
    for (const path of base?.directories ?? [])
      this.#parentOf(path).change({ sequence: 0, set: [[basename(path), new Names()]], removed: [] });
    for (const [path, bytes] of base?.files ?? [])
      this.#parentOf(path).change({ sequence: 0, set: [[basename(path), new FileBytes(bytes)]], removed: [] });
    const markDurable = (names: Names): void => {
      names.markDurable(1);
      for (const node of names.now.values()) if (node instanceof Names) markDurable(node);
    };
    markDurable(this.#root);
  }

  play(record: TraceRecord): void {
    const sequence = ++this.#sequence;
    switch (record.kind) {
      case 'open':
        if (record.created) {
          const file = new FileBytes(new Uint8Array(0));
          this.#byInode.set(record.inode, file);
          this.#parentOf(record.path).change({ sequence, set: [[basename(record.path), file]], removed: [] });
        } else {
          const node = this.#at(record.path);
          this.#byInode.set(record.inode, node);
          if (record.truncated && node instanceof FileBytes) node.change({ sequence, kind: 'size', length: 0 });
        }
        return;
      case 'write':
        this.#file(record.inode).change({ sequence, kind: 'write', offset: record.offset, data: record.data });
        return;
      case 'settle':
        this.#file(record.inode).markRangeDurable(record.offset, record.offset + record.length);
        return;
      case 'truncate':
        this.#file(record.inode).change({ sequence, kind: 'size', length: record.length });
        return;
      case 'allocate': {
        const file = this.#file(record.inode);
        const length = Math.max(file.current().length, record.offset + record.length);
        file.change({ sequence, kind: 'size', length });
        return;
      }
      case 'rename': {
        const node = this.#at(record.from);
        const [from, to] = [this.#parentOf(record.from), this.#parentOf(record.to)];
        if (from === to) from.change({ sequence, set: [[basename(record.to), node]], removed: [basename(record.from)] });
        else {
          to.change({ sequence, set: [[basename(record.to), node]], removed: [] });
          from.change({ sequence, set: [], removed: [basename(record.from)] });
        }
        return;
      }
      case 'unlink':
        this.#parentOf(record.path).change({ sequence, set: [], removed: [basename(record.path)] });
        return;
      case 'makeDirectory': {
        const names = new Names();
        this.#byInode.set(record.inode, names);
        this.#parentOf(record.path).change({ sequence, set: [[basename(record.path), names]], removed: [] });
        return;
      }
      case 'syncBegin':
        this.#begun.set(record.token, sequence);
        return;
      case 'syncEnd': {
        const begun = this.#begun.get(record.token);
        this.#begun.delete(record.token);
        if (begun !== undefined && !record.failed) this.#byInode.get(record.inode)?.markDurable(begun);
        return;
      }
      case 'mapped':
      case 'mark':
        return;
    }
  }

  /** The content that a running process sees. */
  current(): Image {
    return collect(
      this.#root,
      (names) => names.now,
      (_path, file) => file.current(),
    );
  }

  /**
   * Returns the content after a power loss at this point, of the whole disk or of one directory. The result depends on the random
   * generator. The disk itself does not change.
   */
  crash(random: Random, directory = ''): Image {
    const severity: Severity = {
      // Loses the last records in order, like a disk without a volatile cache.
      lostFrom: random.chance(0.15) ? this.#sequence + 1 - Math.floor(random.next() ** 2 * 200) : null,
      newest: random.pick([0, 0.05, 0.3, 0.5, 0.7, 0.95, 1]),
      torn: random.pick([0, 0.1, 0.5]),
    };
    const root = this.#at(directory);
    if (!(root instanceof Names)) throw new Error(`${directory} is not a directory`);
    return collect(
      root,
      (names) => names.crash(random, severity),
      (path, file) => file.crash(path, random, severity),
    );
  }

  #at(path: string): Node {
    let node: Node = this.#root;
    for (const name of path === '' ? [] : path.split('/')) {
      const next: Node | undefined = node instanceof Names ? node.now.get(name) : undefined;
      if (next === undefined) throw new Error(`the trace contains ${path}, which does not exist`);
      node = next;
    }
    return node;
  }

  #parentOf(path: string): Names {
    const parent = dirname(path);
    const node = this.#at(parent === '.' ? '' : parent);
    if (!(node instanceof Names)) throw new Error(`the trace uses ${parent} as a directory, but it is a file`);
    return node;
  }

  #file(inode: number): FileBytes {
    const node = this.#byInode.get(inode);
    if (!(node instanceof FileBytes)) throw new Error(`the trace writes to inode ${inode}, which was not opened`);
    return node;
  }
}

function collect(
  root: Names,
  namesOf: (names: Names) => Map<string, Node>,
  bytesOf: (path: string, file: FileBytes) => Uint8Array,
): Image {
  const directories: string[] = [];
  const files = new Map<string, Uint8Array>();
  const visit = (names: Names, path: string): void => {
    for (const [name, node] of namesOf(names)) {
      const inside = join(path, name);
      if (node instanceof Names) {
        directories.push(inside);
        visit(node, inside);
      } else files.set(inside, bytesOf(inside, node));
    }
  };
  visit(root, '');
  return { directories, files };
}
