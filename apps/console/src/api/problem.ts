import { Code, ConnectError } from '@connectrpc/connect';
import { BadRequestSchema, ErrorInfoSchema, type Reason, reasonTable } from '@env-cli/wire/messages';

import { withLabels } from '../base/option-labels.ts';
import { capitalized } from '../base/wording.ts';
import { wordingOf } from './refusal-wording.ts';

export { namesOfPath } from './refusal-wording.ts';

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
  /** The setting that causes the problem, if `field` does not name it. */
  readonly setting?: string | undefined;
  /** The message for the field of that setting. */
  readonly atSetting?: string;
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

export function problemOf(error: unknown): Problem {
  if (!(error instanceof ConnectError)) {
    const { message } = error as Error;
    return { message, reason: null, metadata: {}, ...(error instanceof FieldError && { field: error.field, atField: message }) };
  }
  const [info] = error.findDetails(ErrorInfoSchema);
  if (info === undefined && connectionCodes.has(error.code)) {
    return { message: 'The cluster does not respond. Check your connection.', reason: 'CONNECTION_LOST', metadata: {} };
  }
  // A slow upload has its own reason in the HTTP API. Both mean that the request was not executed.
  const sent = info?.reason === 'REQUEST_INCOMPLETE' ? 'DEADLINE_EXCEEDED' : (info?.reason ?? '');
  const reason = Object.hasOwn(reasonTable, sent) ? (sent as Reason) : 'OTHER';
  const metadata = info?.metadata ?? {};
  const wording = wordingOf(reason, error.rawMessage, error.findDetails(BadRequestSchema)[0]?.fieldViolations[0]);
  const { atField } = wording;
  if (atField === undefined) return { reason, metadata, ...wording };
  const { setting, short_problem: short } = metadata;
  const atSetting = short === undefined ? atField : capitalized(withLabels(wordingOf(reason, short).message));
  return { reason, metadata, ...wording, setting, atSetting };
}

/** Whether the same call can succeed later. */
export function isTemporary(error: unknown): boolean {
  const { reason } = problemOf(error);
  return reason !== null && ['again', 'elsewhere', 'same-session'].includes(reasonTable[reason].remedy);
}

export function needsLogin(error: unknown): boolean {
  return error instanceof ConnectError && error.code === Code.Unauthenticated;
}
