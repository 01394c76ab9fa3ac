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
  /** The message without the name of the field. */
  readonly atField?: string;
}

const connectionCodes = new Set([Code.Unknown, Code.Unavailable, Code.DeadlineExceeded, Code.Canceled]);

/** Input that the console itself refuses. A dialog shows the message at the field with this name. */
export class FieldError extends Error {
  readonly field: string;

  constructor(field: string, message: string) {
    super(message);
    this.field = field;
  }
}

const fieldReasons: ReadonlySet<Reason> = new Set(['INVALID_FIELD', 'TOO_LARGE']);
const fieldStart = /^((?:\w+(?:\[[^\]]*\])?\.)*\w+(?:\[[^\]]*\])?): (.*)$/s;
const indexedPath = /\b(?:\w+\.)*\w+\[\d+\](?:\.\w+(?:\[\d+\])?)*/g;
const option = /\s--[a-z][a-z-]*/;

/** The names in the path of a field, the innermost first. */
export const namesOfPath = (path: string): string[] =>
  path
    .replaceAll(/\[.*?\]/g, '')
    .split('.')
    .toReversed();

/** A user knows the label of a field, and not its place in the request. */
const labelOf = (path: string): string => namesOfPath(path.replace(/s\[\d+\]$/, ''))[0]!.replaceAll('_', ' ');

/** Removes the advice for the command line. The first sentence is the problem itself, and stays. */
function withoutOptions(message: string): string {
  const [problem, ...advice] = message.replaceAll(/ \(--[a-z][^)]*\)/g, '').split(/(?<=\.) (?=[A-Z])/);
  return [problem, ...advice.filter((sentence) => !option.test(sentence))].join(' ');
}

export function problemOf(error: unknown): Problem {
  if (!(error instanceof ConnectError)) {
    const { message } = error as Error;
    return { message, reason: null, metadata: {}, ...(error instanceof FieldError && { field: error.field, atField: message }) };
  }
  const [info] = error.findDetails(ErrorInfoSchema);
  if (info === undefined && connectionCodes.has(error.code)) {
    return { message: 'The cluster does not respond. Check your connection.', reason: 'CONNECTION_LOST', metadata: {} };
  }
  const reason = info !== undefined && Object.hasOwn(reasonTable, info.reason) ? (info.reason as Reason) : 'OTHER';
  const metadata = info?.metadata ?? {};
  const message = withoutOptions(error.rawMessage);
  if (!fieldReasons.has(reason)) return { message, reason, metadata };
  const [, field, rest = message] = fieldStart.exec(message) ?? [];
  const text = rest.replaceAll(indexedPath, labelOf);
  if (field === undefined) return { message: text, reason, metadata };
  return { message: `${capitalized(labelOf(field))}: ${text}`, reason, metadata, field, atField: capitalized(text) };
}

/** Whether the same call can succeed later. */
export function isTemporary(error: unknown): boolean {
  const { reason } = problemOf(error);
  return reason !== null && ['again', 'elsewhere', 'same-session'].includes(reasonTable[reason].remedy);
}

export function needsLogin(error: unknown): boolean {
  return error instanceof ConnectError && error.code === Code.Unauthenticated;
}
