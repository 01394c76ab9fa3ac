import { TargetDenial, TargetError } from '@env-cli/outbox';
import { batchesOf } from '@env-cli/provider-common';

import type { ApiResponse, HttpApi } from './http-api.ts';

/** Maximum number of operations in a transaction. */
export const operationsMax = 64;

const noBytes = new Uint8Array();

/** One operation of a transaction. `Value` is Base64. */
export interface Operation {
  readonly Verb: 'get' | 'cas' | 'check-index' | 'delete-cas';
  readonly Key: string;
  readonly Value?: string;
  /** 0: the key must not exist. */
  readonly Index?: number;
  /** In decimal digits. A write without them sets the flags to 0. */
  readonly Flags?: string;
}

/** A key of Consul with its value. */
export interface Entry {
  readonly bytes: Uint8Array;
  readonly index: number;
  /** The index of the transaction that created the key. */
  readonly createdIndex: number;
  /** A number that programs keep with the key, in decimal digits. Empty for 0. */
  readonly flags: string;
  /** Whether a session holds the key. */
  readonly isLocked: boolean;
}

/** Why an operation prevented its transaction. */
export type OperationProblem = 'missing' | 'changed' | 'no-permission';

/** The result of a transaction. If an operation fails, Consul executes none. The problems are listed by the number of the operation. */
export type TransactionResult =
  | { readonly kind: 'committed'; readonly entries: ReadonlyMap<string, Entry> }
  | { readonly kind: 'rejected'; readonly problems: ReadonlyMap<number, OperationProblem> };

/** Reads the existing ones of `keys`. */
export async function readEntries(
  keys: readonly string[],
  execute: (operations: readonly Operation[]) => Promise<TransactionResult>,
): Promise<Map<string, Entry>> {
  const found = new Map<string, Entry>();
  for (const batch of batchesOf(keys, operationsMax)) {
    // Consul rejects a transaction that reads missing keys, and names them.
    let left = batch;
    while (left.length > 0) {
      const operations = left.map((Key): Operation => ({ Verb: 'get', Key }));
      const doing = `reading ${left[0]}`;
      const result = await execute(operations);
      if (result.kind === 'committed') {
        // Consul leaves out keys that the token must not read.
        if (left.some((key) => !result.entries.has(key))) throw refusedBy(doing, 'key:read');
        for (const key of left) found.set(key, result.entries.get(key)!);
        break;
      }
      const { problems } = result;
      if (problems.size === 0 || [...problems.values()].some((problem) => problem !== 'missing'))
        throw refusedBy(doing, 'key:read');
      left = left.filter((_key, index) => !problems.has(index));
    }
  }
  return found;
}

/** Makes the call of one transaction. `query` selects the datacenter. */
export async function sendTransaction(
  api: HttpApi,
  query: string,
  operations: readonly Operation[],
  signal: AbortSignal,
): Promise<TransactionResult> {
  // The operations can belong to several environments, and the status of one must not name the keys of another.
  const doing = operations[0]?.Verb === 'get' ? 'reading keys' : 'writing keys';
  const body = JSON.stringify(operations.map((KV) => ({ KV }))).replaceAll(/"Flags":"(\d+)"/g, '"Flags":$1');
  return resultOf(await api.send({ method: 'PUT', path: `/v1/txn${query}`, body, doing }, signal), doing);
}

/** The approximate size of operations in a request. */
export function bytesOf(operations: readonly Operation[]): number {
  return operations.reduce((sum, { Key, Value }) => sum + Key.length + (Value?.length ?? 0) + 64, 0);
}

export function refusedBy(doing: string, permission: 'key:read' | 'key:write'): TargetError {
  return new TargetDenial(
    new TargetError('refused', `${doing}: the token has no permission: see docs/mirrors/hashicorp.md`),
    permission,
  );
}

interface RawEntry {
  readonly Key: string;
  readonly Value: string | null;
  readonly CreateIndex: number;
  readonly ModifyIndex: number;
  readonly Flags?: string | 0;
  readonly Session?: string;
}

interface TransactionBody {
  readonly Results?: readonly { readonly KV?: RawEntry }[] | null;
  readonly Errors?: readonly { readonly OpIndex: number; readonly What: string }[] | null;
}

function resultOf({ status, body }: ApiResponse, doing: string): TransactionResult {
  if (status === 413) throw new TargetError('refused', `${doing}: the transaction is larger than Consul accepts`);
  if (body === null || typeof body !== 'object' || (status !== 200 && status !== 409)) {
    const failure = status === 200 ? 'connection-lost' : 'refused';
    throw new TargetError(failure, `${doing}: the response is not from Consul, or Consul rejects the request (HTTP ${status})`);
  }
  const { Results, Errors } = body as TransactionBody;
  if (status === 409)
    return { kind: 'rejected', problems: new Map((Errors ?? []).map(({ OpIndex, What }) => [OpIndex, problemOf(What)])) };
  const entries = new Map<string, Entry>();
  for (const { KV } of Results ?? []) if (KV !== undefined) entries.set(KV.Key, entryOf(KV));
  return { kind: 'committed', entries };
}

/** The only place that reads a message of Consul. The message is not passed on. */
function problemOf(message: string): OperationProblem {
  if (/permission denied/i.test(message)) return 'no-permission';
  return /doesn't exist/.test(message) ? 'missing' : 'changed';
}

function entryOf({ Value, CreateIndex, ModifyIndex, Flags, Session = '' }: RawEntry): Entry {
  const bytes = Value ? new Uint8Array(Buffer.from(Value, 'base64')) : noBytes;
  return { bytes, index: ModifyIndex, createdIndex: CreateIndex, flags: Flags || '', isLocked: Session !== '' };
}
