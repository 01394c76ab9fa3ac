import { bytesOfBinaryString, type ReadTables, type StateTransaction } from '@env-cli/keyspace';
import { ByteReader } from '@env-cli/support';

import type { StateCaches } from '../apply/state-caches.ts';
import type { WriteBody } from '../commands/command.ts';
import { readWrite } from '../commands/write-codec.ts';
import type { ChangeRequest, Closure, Obstacle } from './change-request.ts';
import { decodeMarks, encodeMarks, type OutdatedMarks } from './outdated-marks.ts';
import { addTo, dueSubjects, marker, numberIn, putNumber, requestKeys, rowsWith, sortable } from './request-keys.ts';
import { requestLimits } from './request-limits.ts';
import { encodeRequest, readRequest } from './request-row-codec.ts';

export function findRequest(tables: ReadTables, number: number): ChangeRequest | null {
  const get = (prefix: string): Uint8Array | undefined => tables.get('requests', bytesOfBinaryString(prefix + sortable(number)));
  const bytes = get(requestKeys.open) ?? get(requestKeys.closed);
  return bytes === undefined ? null : requestIn(bytes, marksIn(tables));
}

function marksIn(tables: ReadTables): OutdatedMarks {
  return decodeMarks(tables.get('requests', bytesOfBinaryString(requestKeys.outdated)));
}

function requestIn(bytes: Uint8Array, marks: OutdatedMarks): ChangeRequest {
  const request = readRequest(new ByteReader(bytes));
  const outdated = marks.get(request.number);
  return outdated === undefined ? request : { ...request, outdated, version: Math.max(request.version, outdated.version) };
}

export function findSubmission(tables: ReadTables, submission: Uint8Array): ChangeRequest | null {
  return findRequest(tables, numberIn(tables.get('requests', bytesOfBinaryString(requestKeys.submission(submission)))));
}

/** The request must be open. */
export function writeOfRequest(tables: ReadTables, { number }: ChangeRequest): WriteBody {
  return readWrite(new ByteReader(tables.get('requests', bytesOfBinaryString(requestKeys.write(number)))!));
}

/** The open or the closed requests with a higher number than `after`, in their order. */
export function* requestsAfter(tables: ReadTables, state: 'open' | 'closed', after = 0): Generator<ChangeRequest, undefined> {
  const [prefix, marks] = [requestKeys[state], marksIn(tables)];
  for (const { value } of rowsWith(tables, prefix, prefix + sortable(after + 1))) yield requestIn(value, marks);
}

/** The authors and the stored sizes of the open and the closed requests with a higher number than `after`. */
export function* requestSizesAfter(
  tables: ReadTables,
  after: number,
): Generator<{ readonly author: string; readonly bytes: number }, undefined> {
  for (const prefix of [requestKeys.open, requestKeys.closed])
    for (const { value } of rowsWith(tables, prefix, prefix + sortable(after + 1))) {
      const { number, author } = readRequest(new ByteReader(value));
      const write = tables.get('requests', bytesOfBinaryString(requestKeys.write(number)));
      yield { author: author.principal, bytes: value.length + (write?.length ?? 0) };
    }
}

export function* dueRequests(tables: ReadTables, nowMs: number): Generator<ChangeRequest> {
  for (const number of dueSubjects(tables, requestKeys.dueRequests, nowMs)) yield findRequest(tables, Number(number))!;
}

/** Changes the rows of requests during a transaction. */
export class RequestRows {
  readonly #transaction: StateTransaction;
  readonly #caches: Pick<StateCaches, 'pinned'>;

  constructor(transaction: StateTransaction, caches: Pick<StateCaches, 'pinned'>) {
    this.#transaction = transaction;
    this.#caches = caches;
  }

  count(key: string): number {
    return numberIn(this.#transaction.requests.get(key));
  }

  add(request: ChangeRequest, write: Uint8Array): void {
    const { requests: table } = this.#transaction;
    putNumber(table, requestKeys.lastNumber, request.number);
    putNumber(table, requestKeys.submission(request.submission), request.number);
    table.put(requestKeys.write(request.number), write);
    this.#countOpen(request, 1);
    this.update(request, {});
    this.#caches.pinned?.add(request);
  }

  update(before: ChangeRequest, changes: Partial<Pick<ChangeRequest, 'approvals' | 'voidApprovals' | 'dueMs'>>): void {
    const { requests: table } = this.#transaction;
    const after = { ...before, ...changes, version: this.#nextVersion() };
    table.remove(dueKeyOf(before));
    table.put(dueKeyOf(after), marker);
    table.put(requestKeys.open + sortable(after.number), encodeRequest(after));
  }

  /** The requests must be open, and not outdated yet. They get their versions by number, because the order of a cache differs between members. */
  outdate(obstacles: ReadonlyMap<number, Obstacle>): void {
    const { requests: table, entryStampMs: timeMs } = this.#transaction;
    const marks = decodeMarks(table.get(requestKeys.outdated));
    for (const [number, obstacle] of [...obstacles].toSorted(([a], [b]) => a - b)) {
      marks.set(number, { obstacle, timeMs, version: this.#nextVersion() });
      this.#caches.pinned?.remove(number);
    }
    table.put(requestKeys.outdated, encodeMarks(marks));
  }

  /** The request loses its values. */
  close(request: ChangeRequest, closure: Closure): void {
    const { requests: table } = this.#transaction;
    const { number } = request;
    for (const key of [requestKeys.open + sortable(number), requestKeys.write(number), dueKeyOf(request)]) table.remove(key);
    this.#countOpen(request, -1);
    this.#unmark(number);
    this.#caches.pinned?.remove(number);
    const closed = { ...request, rights: [], pins: [], version: this.#nextVersion(), closure };
    table.put(requestKeys.closed + sortable(number), encodeRequest(closed));
    const sequence = addTo(table, requestKeys.closedCount, 1);
    putNumber(table, requestKeys.closing(sequence), number);
    if (sequence > requestLimits.closedRequestsMax) this.#forget(sequence - requestLimits.closedRequestsMax);
  }

  #unmark(number: number): void {
    const { requests: table } = this.#transaction;
    const marks = decodeMarks(table.get(requestKeys.outdated));
    if (!marks.delete(number)) return;
    if (marks.size === 0) table.remove(requestKeys.outdated);
    else table.put(requestKeys.outdated, encodeMarks(marks));
  }

  #forget(sequence: number): void {
    const { requests: table } = this.#transaction;
    const key = requestKeys.closed + sortable(this.count(requestKeys.closing(sequence)));
    const { submission, version } = readRequest(new ByteReader(table.get(key)!));
    for (const each of [key, requestKeys.closing(sequence), requestKeys.submission(submission)]) table.remove(each);
    putNumber(table, requestKeys.forgottenVersion, version);
  }

  #countOpen({ author }: ChangeRequest, difference: number): void {
    for (const key of [requestKeys.openCount, requestKeys.countOfAuthor(author.principal)])
      addTo(this.#transaction.requests, key, difference);
  }

  /** A restore raises the revision beyond all lost versions. */
  #nextVersion(): number {
    const version = Math.max(this.count(requestKeys.version), this.#transaction.progress.revision) + 1;
    putNumber(this.#transaction.requests, requestKeys.version, version);
    return version;
  }
}

function dueKeyOf({ dueMs, number }: ChangeRequest): string {
  return requestKeys.dueRequests + sortable(dueMs) + sortable(number);
}
