import { Code, ConnectError } from '@connectrpc/connect';
import { ErrorInfoSchema, type Reason, reasonTable } from '@env-cli/wire/messages';

/** An error as the console shows it and reacts to it. */
export interface Problem {
  readonly message: string;
  /** Null if the console itself has refused the input. */
  readonly reason: Reason | null;
  readonly metadata: Readonly<Record<string, string>>;
}

const connectionCodes = new Set([Code.Unknown, Code.Unavailable, Code.DeadlineExceeded, Code.Canceled]);

export function problemOf(error: unknown): Problem {
  if (!(error instanceof ConnectError)) return { message: (error as Error).message, reason: null, metadata: {} };
  const [info] = error.findDetails(ErrorInfoSchema);
  if (info === undefined && connectionCodes.has(error.code)) {
    return { message: 'The cluster does not respond. Check your connection.', reason: 'CONNECTION_LOST', metadata: {} };
  }
  const reason = info !== undefined && Object.hasOwn(reasonTable, info.reason) ? (info.reason as Reason) : 'OTHER';
  return { message: error.rawMessage, reason, metadata: info?.metadata ?? {} };
}

/** Whether the same call can succeed later. */
export function isTemporary(error: unknown): boolean {
  const { reason } = problemOf(error);
  return reason !== null && ['again', 'elsewhere', 'same-session'].includes(reasonTable[reason].remedy);
}

export function needsLogin(error: unknown): boolean {
  return error instanceof ConnectError && error.code === Code.Unauthenticated;
}
