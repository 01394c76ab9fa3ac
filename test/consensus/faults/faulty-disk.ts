import { spawnSync } from 'node:child_process';
import { closeSync, constants as flags, existsSync, openSync, readSync, writeSync } from 'node:fs';
import { constants } from 'node:os';
import { join } from 'node:path';

/** The system calls that change files, with their bits in faulty.c. */
const kindBits = { write: 1, sync: 2, rename: 4, unlink: 8, truncate: 16, mkdir: 32 } as const;

export type DiskCall = keyof typeof kindBits;

const actionCodes = { 'kill before': 1, 'kill after': 2, fail: 3, slow: 4, hang: 5 } as const;

/** A fault of a disk, and the calls that trigger it. */
export interface DiskFault {
  readonly calls: readonly DiskCall[];
  /** A pattern for the whole path, in the syntax of fnmatch(3). `*` also matches slashes. A rename is matched by its new path. */
  readonly pattern: string;
  /** `fail`, `slow` and `hang` affect all calls from the n-th on. `kill before` and `kill after` affect only the n-th call. */
  readonly action: keyof typeof actionCodes;
  /** If set, calls are counted only after the first call on a path that matches this pattern. */
  readonly prelude?: string;
  /** The number n of the first affected call, counted from 1. Defaults to 1. */
  readonly number?: number;
  /** The error for the action `fail`. Defaults to EIO. */
  readonly error?: 'EIO' | 'ENOSPC';
  /** The delay for the action `slow`. */
  readonly delayMicros?: number;
}

/** The reason why disk faults are not available on this machine, or null. */
export function faultyMissing(): string | null {
  if (process.platform !== 'linux') return `preloading the library needs Linux, and this machine runs ${process.platform}`;
  if (spawnSync('cc', ['--version']).status !== 0) return 'no C compiler is installed under the name cc';
  return null;
}

const controlBytes = 512;
const patternOffset = 36;
const preludeOffset = 276;

/** The disk of one process. Faults can be added and removed while the process runs. */
export class FaultyDisk {
  readonly #library: string;
  readonly #control: string;

  /** `directory` must exist. It receives the library and the control file. */
  constructor(directory: string, name: string) {
    this.#library = buildFaulty(directory);
    this.#control = join(directory, `${name}.control`);
    this.disarm();
  }

  /** The environment variables for the process. */
  get env(): Record<string, string> {
    // With io_uring, libuv would write without the C library, and the preloaded library would not see these writes.
    return { LD_PRELOAD: this.#library, UV_USE_IO_URING: '0', FAULTY_CONTROL: this.#control };
  }

  arm(fault: DiskFault): void {
    const block = Buffer.alloc(controlBytes);
    const words = [
      0,
      fault.calls.reduce((bits, call) => bits | kindBits[call], 0),
      actionCodes[fault.action],
      fault.number ?? 1,
      constants.errno[fault.error ?? 'EIO'],
      fault.delayMicros ?? 0,
    ];
    words.forEach((word, i) => block.writeUInt32LE(word, i * 4));
    put(block, fault.pattern, patternOffset, preludeOffset);
    put(block, fault.prelude ?? '', preludeOffset, controlBytes);
    this.#write(block);
    // Set the first word last, because the process reads the rest of the block only after this word is set.
    const armed = Buffer.alloc(4);
    armed.writeUInt32LE(1);
    this.#write(armed);
  }

  disarm(): void {
    this.#write(Buffer.alloc(controlBytes));
  }

  /** The number of calls that were affected since the fault was armed. */
  get done(): number {
    const file = openSync(this.#control, 'r');
    try {
      const word = Buffer.alloc(4);
      readSync(file, word, 0, 4, 28);
      return word.readUInt32LE();
    } finally {
      closeSync(file);
    }
  }

  /** Overwrites the control file in place, because the process has mapped it into memory. */
  #write(bytes: Buffer): void {
    const file = openSync(this.#control, flags.O_RDWR | flags.O_CREAT, 0o600);
    try {
      writeSync(file, bytes, 0, bytes.length, 0);
    } finally {
      closeSync(file);
    }
  }
}

function put(block: Buffer, text: string, offset: number, end: number): void {
  const bytes = Buffer.from(text);
  // A zero byte must follow the pattern.
  if (bytes.length >= end - offset)
    throw new RangeError(`a pattern must have at most ${end - offset - 1} bytes, and this one has ${bytes.length}`);
  block.set(bytes, offset);
}

/** Builds the library in a directory, unless it exists. */
function buildFaulty(directory: string): string {
  const library = join(directory, 'faulty.so');
  if (existsSync(library)) return library;
  const source = join(import.meta.dirname, 'faulty.c');
  const args = ['-O2', '-Wall', '-Wextra', '-Werror', '-shared', '-fPIC', '-o', library, source];
  const built = spawnSync('cc', args, { encoding: 'utf8' });
  if (built.status !== 0) throw new Error(`cc could not build ${source}:\n${built.stderr}`);
  return library;
}
