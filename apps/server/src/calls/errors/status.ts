import {
  BadRequestSchema,
  ErrorInfoSchema,
  PreconditionFailureSchema,
  RetryInfoSchema,
  type Status as RpcStatus,
  StatusSchema,
  clusterReasons,
} from '@env-cli/wire';
import { create } from '@bufbuild/protobuf';
import { anyPack, type Any } from '@bufbuild/protobuf/wkt';
import { status } from '@grpc/grpc-js';

import type { ApiRefusal } from './refusal.ts';
import type { RefusalRow } from './refusal-row.ts';
import { refusalRows } from './rows.ts';

/** The domain of every reason. */
export const errorDomain = 'env-cli';

/** Maximum length of a message or of a metadata value. Clients accept at most 8 KiB of HTTP/2 trailers, which contain the status. */
const detailCharactersMax = 1_024;

/** Returns a refusal as `google.rpc.Status`. */
export function rpcStatusOf(refusal: ApiRefusal, moreMetadata: Readonly<Record<string, string>> = {}): RpcStatus {
  const row = rowOf(refusal);
  const metadata = Object.entries({ ...row.metadata?.(refusal), ...moreMetadata }).map(
    ([name, value]) => [name, cut(String(value))] as const,
  );
  const field = row.field?.(refusal);
  const precondition = row.precondition?.(refusal);
  const details: Any[] = [
    anyPack(
      ErrorInfoSchema,
      create(ErrorInfoSchema, { reason: row.reason, domain: errorDomain, metadata: Object.fromEntries(metadata) }),
    ),
  ];
  if (field !== undefined) {
    const violation = { field: cut(field.field), description: cut(field.description), reason: row.reason };
    details.push(anyPack(BadRequestSchema, create(BadRequestSchema, { fieldViolations: [violation] })));
  }
  if (precondition !== undefined) {
    const violation = { type: precondition.type, subject: cut(precondition.subject), description: cut(precondition.description) };
    details.push(anyPack(PreconditionFailureSchema, create(PreconditionFailureSchema, { violations: [violation] })));
  }
  if (row.retryAfterMs !== undefined) {
    const ms = typeof row.retryAfterMs === 'number' ? row.retryAfterMs : row.retryAfterMs(refusal);
    const retryDelay = { seconds: BigInt(Math.floor(ms / 1_000)), nanos: (ms % 1_000) * 1_000_000 };
    details.push(anyPack(RetryInfoSchema, create(RetryInfoSchema, { retryDelay })));
  }
  return create(StatusSchema, { code: codeOf(row), message: messageOf(refusal), details });
}

/** The code of a status. `google.rpc.Status` declares it as a plain number. */
export function codeIn({ code }: RpcStatus): status {
  // oxlint-disable-next-line typescript/no-unsafe-enum-assignment
  return code;
}

function codeOf({ reason }: RefusalRow<ApiRefusal>): status {
  return status[clusterReasons[reason].code];
}

/** Returns the problem and the next step. */
function messageOf(refusal: ApiRefusal): string {
  const row = rowOf(refusal);
  const problem = row.problem(refusal);
  if (row.namesNextStep === true || row.namesNextStep?.(refusal)) return cut(problem);
  const next = `. ${clusterReasons[row.reason].next}`;
  return cut(problem, detailCharactersMax - next.length) + next;
}

function rowOf(refusal: ApiRefusal): RefusalRow<ApiRefusal> {
  // The compiler cannot infer that the row and the refusal have the same code.
  return refusalRows[refusal.code] as RefusalRow<ApiRefusal>;
}

/** Shortens a string. A cut can split a surrogate pair, and grpc-js cannot send strings that are not well-formed. */
function cut(value: string, lengthMax = detailCharactersMax): string {
  return (value.length <= lengthMax ? value : `${value.slice(0, lengthMax - 1)}…`).toWellFormed();
}
