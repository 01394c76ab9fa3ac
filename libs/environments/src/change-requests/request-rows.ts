import { bytesOfBinaryString, type ReadTables, type StateTransaction } from '@env-cli/keyspace';
import { ByteReader } from '@env-cli/support';

import type { WriteBody } from '../commands/command.ts';
import { readWrite } from '../commands/write-codec.ts';
import { type ChangeRequest, type Closure, encodeRequest, readRequest } from './change-request.ts';
import { addTo, dueSubjects, marker, numberIn, putNumber, requestKeys, rowsWith, sortable } from './request-keys.ts';
import { requestLimits } from './request-limits.ts';

export function findRequest(tables: ReadTables, number: number): ChangeRequest | null {
  const get = (prefix: string): Uint8Array | undefined => tables.get('requests', bytesOfBinaryString(prefix + sortable(number)));
  const bytes = get(requestKeys.open) ?? get(requestKeys.closed);
  return bytes === undefined ? null : readRequest(new ByteReader(bytes));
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
  const prefix = requestKeys[state];
  for (const { value } of rowsWith(tables, prefix, prefix + sortable(after + 1))) yield readRequest(new ByteReader(value));
}

export function* dueRequests(tables: ReadTables, nowMs: number): Generator<ChangeRequest> {
  for (const number of dueSubjects(tables, requestKeys.dueRequests, nowMs)) yield findRequest(tables, Number(number))!;
}

/** Changes the rows of requests during a transaction. */
export class RequestRows {
  readonly #transaction: StateTransaction;

  constructor(transaction: StateTransaction) {
    this.#transaction = transaction;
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
  }

  update(before: ChangeRequest, changes: Partial<Pick<ChangeRequest, 'approvals' | 'dueMs'>>): void {
    const { requests: table } = this.#transaction;
    const after = { ...before, ...changes, version: this.#nextVersion() };
    table.remove(dueKeyOf(before));
    table.put(dueKeyOf(after), marker);
    table.put(requestKeys.open + sortable(after.number), encodeRequest(after));
  }

  /** The request loses its values. */
  close(request: ChangeRequest, closure: Closure): void {
    const { requests: table } = this.#transaction;
    const { number } = request;
    for (const key of [requestKeys.open + sortable(number), requestKeys.write(number), dueKeyOf(request)]) table.remove(key);
    this.#countOpen(request, -1);
    const closed = { ...request, rights: [], pins: [], version: this.#nextVersion(), closure };
    table.put(requestKeys.closed + sortable(number), encodeRequest(closed));
    const sequence = addTo(table, requestKeys.closedCount, 1);
    putNumber(table, requestKeys.closing(sequence), number);
    if (sequence > requestLimits.closedRequestsMax) this.#forget(sequence - requestLimits.closedRequestsMax);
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
