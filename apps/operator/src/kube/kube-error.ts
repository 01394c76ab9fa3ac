/** The body of a failed response. */
export interface FailureStatus {
  readonly reason?: string;
  readonly details?: { readonly causes?: readonly { readonly field?: string }[] };
}

/** The API server refused a call. The message contains no text of the response, because that can quote a value. */
export class KubeError extends Error {
  /** The status of HTTP. */
  readonly status: number;
  /** For example `Conflict` or `AlreadyExists`. */
  readonly reason: string;
  /** The paths of invalid or conflicting fields. */
  readonly fields: readonly string[];
  /** The wait that the server requested. Null: none. */
  readonly retryAfterMs: number | null;

  constructor(call: string, status: number, { reason = '', details }: FailureStatus, retryAfterMs: number | null = null) {
    const fields = details?.causes?.flatMap(({ field }) => field ?? []) ?? [];
    super(`${call}: HTTP ${status} ${reason}${fields.length === 0 ? '' : ` (${fields.join(', ')})`}`);
    this.status = status;
    this.reason = reason;
    this.fields = fields;
    this.retryAfterMs = retryAfterMs;
  }
}

export function hasStatus(error: unknown, ...statuses: readonly number[]): error is KubeError {
  return error instanceof KubeError && statuses.includes(error.status);
}

/** The longest wait that the API server can request. Its own values are a few seconds. */
const requestedWaitMsMax = 60_000;

/** The time to wait at least after an error, before the next call. */
export function requestedWaitMsOf(error: unknown): number {
  return error instanceof KubeError ? Math.min(error.retryAfterMs ?? 0, requestedWaitMsMax) : 0;
}
