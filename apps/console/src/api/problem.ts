import { Code, ConnectError } from '@connectrpc/connect';
import { ErrorInfoSchema, type Reason, reasonTable } from '@env-cli/wire/messages';

import { capitalized } from '../base/wording.ts';

/** An error as the console shows it and reacts to it. */
export interface Problem {
  readonly message: string;
  /** Null if the console itself has refused the input. */
  readonly reason: Reason | null;
  readonly metadata: Readonly<Record<string, string>>;
  /** The path of the wrong field in the request, such as `operations[2].variables[0].value`. */
  readonly field?: string;
}

const connectionCodes = new Set([Code.Unknown, Code.Unavailable, Code.DeadlineExceeded, Code.Canceled]);

const fieldReasons: ReadonlySet<Reason> = new Set(['INVALID_FIELD', 'TOO_LARGE']);
const fieldStart = /^((?:\w+(?:\[\d+\])?\.)*(\w+(?:\[\d+\])?)): (.*)$/s;

export function problemOf(error: unknown): Problem {
  if (!(error instanceof ConnectError)) return { message: (error as Error).message, reason: null, metadata: {} };
  const [info] = error.findDetails(ErrorInfoSchema);
  if (info === undefined && connectionCodes.has(error.code)) {
    return { message: 'The cluster does not respond. Check your connection.', reason: 'CONNECTION_LOST', metadata: {} };
  }
  const reason = info !== undefined && Object.hasOwn(reasonTable, info.reason) ? (info.reason as Reason) : 'OTHER';
  const metadata = info?.metadata ?? {};
  const [, field, last, rest] = fieldReasons.has(reason) ? (fieldStart.exec(error.rawMessage) ?? []) : [];
  if (field === undefined) return { message: error.rawMessage, reason, metadata };
  // A user knows the label of a field, and not its place in the request.
  const label = capitalized(last!.replace(/s\[\d+\]$|\[.*/, '').replaceAll('_', ' '));
  return { message: `${label}: ${rest}`, reason, metadata, field };
}

/** Whether the same call can succeed later. */
export function isTemporary(error: unknown): boolean {
  const { reason } = problemOf(error);
  return reason !== null && ['again', 'elsewhere', 'same-session'].includes(reasonTable[reason].remedy);
}

export function needsLogin(error: unknown): boolean {
  return error instanceof ConnectError && error.code === Code.Unauthenticated;
}
