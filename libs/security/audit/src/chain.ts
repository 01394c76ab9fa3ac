import { encodeUtf8Into } from '@env-cli/support';

import type { CountedEvent } from './event.ts';
import { lineOf } from './record.ts';

/**
 * Returns the SHA-256 of all parts in hexadecimal digits. The pure function of `@env-cli/support` is too slow for a flood of
 * records.
 */
export type TextHash = (...parts: readonly (string | Uint8Array)[]) => string;

/** A place between two records of a member. */
export interface ChainPosition {
  /** The number of the last record. 0 before the first one. */
  readonly sequence: number;
  /** The hash of the last batch. It depends on all records up to this place. */
  readonly hash: string;
}

/** The place before the first record of a member. */
export const chainStart: ChainPosition = { sequence: 0, hash: '' };

/** The first line of an audit file. The batches follow it. */
export interface AuditFileHeader {
  readonly clusterId: string;
  readonly member: number;
  /** The number in the name of the file. */
  readonly file: number;
  readonly timeMs: number;
  /** The end of the previous file, which stays known after that file was deleted. */
  readonly after: ChainPosition;
}

/** Starts the first line of a file. */
export const headerStart = '{"audit":1,';
/** Starts the last line of each batch. */
export const sealStart = '{"sealed":';

export function headerLineOf({ clusterId, member, file, timeMs, after }: AuditFileHeader): string {
  const fields = JSON.stringify({ cluster: clusterId, member, file, createdMs: timeMs, after });
  return `${headerStart}${fields.slice(1)}\n`;
}

export function hashOfBatch(hash: TextHash, previous: string, lines: Uint8Array): string {
  return hash(previous, '\n', lines);
}

/** Records that are written together. */
export interface AuditBatch {
  readonly after: ChainPosition;
  readonly end: ChainPosition;
  /** The lines of the batch. The last one contains its hash. No other data shares their buffer. */
  readonly bytes: Uint8Array<ArrayBuffer>;
}

/** Initial size of the buffer for a batch in bytes. */
const bufferBytes = 64 * 1024;

/** Collects records and ends each batch with the hash of its own lines and of the previous batch. */
export class AuditChain {
  readonly #member: number;
  readonly #hash: TextHash;
  #end: ChainPosition;
  #sequence: number;
  /** The lines are encoded at once, because strings that wait for the end of their batch cost more time than all other work. */
  #buffer = new Uint8Array(bufferBytes);
  #bytes = 0;

  constructor(options: { readonly member: number; readonly after: ChainPosition; readonly hash: TextHash }) {
    this.#member = options.member;
    this.#hash = options.hash;
    this.#end = options.after;
    this.#sequence = options.after.sequence;
  }

  /** The place after the last complete batch. */
  get end(): ChainPosition {
    return this.#end;
  }

  /** Number of bytes that wait for the end of their batch. */
  get bytes(): number {
    return this.#bytes;
  }

  add(event: CountedEvent): void {
    this.#append(lineOf({ ...event, member: this.#member, sequence: ++this.#sequence }));
  }

  /** Ends the batch. Null if it has no records. */
  seal(): AuditBatch | null {
    if (this.#bytes === 0) return null;
    const after = this.#end;
    const hash = hashOfBatch(this.#hash, after.hash, this.#buffer.subarray(0, this.#bytes));
    this.#end = { sequence: this.#sequence, hash };
    this.#append(`${sealStart}${this.#sequence},"hash":"${hash}"}\n`);
    const bytes = this.#buffer.slice(0, this.#bytes);
    this.#bytes = 0;
    if (this.#buffer.length > bufferBytes) this.#buffer = new Uint8Array(bufferBytes);
    return { after, end: this.#end, bytes };
  }

  #append(line: string): void {
    const neededBytes = this.#bytes + 3 * line.length;
    if (neededBytes > this.#buffer.length) {
      const larger = new Uint8Array(2 * neededBytes);
      larger.set(this.#buffer.subarray(0, this.#bytes));
      this.#buffer = larger;
    }
    this.#bytes += encodeUtf8Into(line, this.#buffer.subarray(this.#bytes));
  }
}
