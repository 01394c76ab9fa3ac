import type { FailureClass } from '@env-cli/mirroring';
import { TargetDenial, TargetError } from '@env-cli/outbox';
import { CredentialsFailure } from '@env-cli/provider-common';

/** The codes of gRPC that callers handle themselves. */
export const cancelled = 1;
export const unknown = 2;
export const notFound = 5;
export const alreadyExists = 6;
const permissionDenied = 7;
export const failedPrecondition = 9;
export const unauthenticated = 16;

const documentation = 'see docs/mirrors/google.md';

/** The name, class and explanation of each gRPC code. */
const failuresByCode: Readonly<Record<number, readonly [string, FailureClass, string]>> = {
  [cancelled]: ['CANCELLED', 'timed-out', 'the call was aborted'],
  [unknown]: [
    'UNKNOWN',
    'unavailable',
    `Google has a fault, or the credentials could not be renewed: ${documentation}, Credentials`,
  ],
  3: ['INVALID_ARGUMENT', 'refused', 'Google does not accept the name, the value or an option of the mirror'],
  4: ['DEADLINE_EXCEEDED', 'timed-out', 'there was no response in time'],
  [notFound]: ['NOT_FOUND', 'conflict', 'it no longer exists'],
  [alreadyExists]: ['ALREADY_EXISTS', 'conflict', 'another program created it'],
  [permissionDenied]: [
    'PERMISSION_DENIED',
    'refused',
    `the credentials have no permission, or the API is not enabled: ${documentation}, Permissions`,
  ],
  8: ['RESOURCE_EXHAUSTED', 'throttled', 'Google requests fewer calls'],
  [failedPrecondition]: ['FAILED_PRECONDITION', 'conflict', 'another program changed it'],
  10: ['ABORTED', 'conflict', 'another program changes it at the same time'],
  11: ['OUT_OF_RANGE', 'refused', 'Google does not accept the call'],
  12: ['UNIMPLEMENTED', 'refused', 'the endpoint does not have this call'],
  13: ['INTERNAL', 'unavailable', 'Google has a fault'],
  14: ['UNAVAILABLE', 'unavailable', 'Google requests another attempt'],
  15: ['DATA_LOSS', 'unavailable', 'Google has a fault'],
  [unauthenticated]: ['UNAUTHENTICATED', 'unavailable', `Google rejected the credentials: ${documentation}, Credentials`],
};

/**
 * Messages of gRPC for a connection that failed or was lost, and for a response of another server, such as a proxy. They quote no
 * response.
 */
const connectionMessages =
  /No connection established|Connection dropped|ECONN|ENOTFOUND|EAI_AGAIN|ETIMEDOUT|EPIPE|HTTP status code/;

/** Messages of Node.js for certificates that it does not accept. They follow the message of gRPC for a failed connection. */
const certificateMessages = /certificate|altnames|self[- ]signed/i;

/** The gRPC code of an error; null if it has none. */
export function codeOf(error: unknown): number | null {
  const code = typeof error === 'object' && error !== null && 'code' in error ? error.code : null;
  return typeof code === 'number' ? code : null;
}

/** The class and explanation of FAILED_PRECONDITION for a call that cannot lose a race. */
export type Precondition = readonly [FailureClass, string];

/** A call that creates an object. */
export const creationRefused: Precondition = [
  'refused',
  `Google does not allow this object: check the policies of the organization and the KMS key, and ${documentation}, Locations`,
];

/** A call that adds a version. */
export const versionRefused: Precondition = ['unavailable', 'Google cannot store the value: check that it can use the KMS key'];

/** Converts an error of the SDK. Keeps only its code and reason, because the message of Google can quote the value. */
export function targetErrorOf(error: unknown, doing: string, precondition?: Precondition): unknown {
  const code = codeOf(error);
  if (error instanceof TargetError) return error;
  // The SDK rejects with a string if its client was closed, for example because Google rejected the credentials of another call.
  if (typeof error === 'string') return new TargetError('connection-lost', `${doing}: the connection was closed`);
  if (code === null) return error;
  // A failure of the credentials can have the code of another protocol.
  const row = failuresByCode[code] ?? failuresByCode[unknown]!;
  const [name, ...usual] = row;
  const { message = '', reason = '', statusDetails } = error as GoogleErrorFields;
  const constraint = constraintOf(statusDetails);
  const special = constraint === null ? precondition : policyViolated(constraint);
  const [failure, explanation] = code === failedPrecondition ? (special ?? usual) : usual;
  if ((code === 14 || code === 2) && connectionMessages.test(message)) return connectionErrorOf(message, doing);
  const why = /^[A-Z0-9_]{1,63}$/.test(reason) ? ` (${reason})` : '';
  const isDenied = code === permissionDenied && ['', 'IAM_PERMISSION_DENIED'].includes(reason);
  const Kind = isDenied ? DeniedByIam : code === unauthenticated ? CredentialsFailure : TargetError;
  return new Kind(failure, `${doing}: ${name}${why}: ${explanation}`, retryDelayMsOf(statusDetails));
}

/** PERMISSION_DENIED without another cause, such as a disabled API. */
class DeniedByIam extends TargetError {}

/** Adds the permission of a call to its converted error, if IAM denied the call. */
export function withPermission(error: unknown, permission: string): unknown {
  return error instanceof DeniedByIam ? new TargetDenial(error, permission) : error;
}

/** The policy in a PreconditionFailure (google/rpc/error_details.proto), such as `constraints/gcp.resourceLocations`; null if there is none. */
function constraintOf(details: unknown): string | null {
  if (!Array.isArray(details)) return null;
  const violations = (details as ({ violations?: unknown } | null)[]).flatMap((detail) => detail?.violations ?? []);
  const types = (violations as ({ type?: unknown } | null)[]).map((violation) => String(violation?.type));
  return types.find((type) => /^(constraints|customConstraints)\/[\w.]{1,100}$/.test(type)) ?? null;
}

function policyViolated(constraint: string): Precondition {
  const next =
    constraint === 'constraints/gcp.resourceLocations'
      ? `choose allowed locations, ${documentation}, Locations`
      : 'ask for an exception';
  return ['refused', `the policy ${constraint} of the organization forbids it: ${next}`];
}

/** The part of an error response that this module uses (google/rpc/status.proto in JSON). */
interface RestError {
  readonly error?: {
    readonly status?: unknown;
    readonly details?: readonly { readonly reason?: unknown; readonly retryDelay?: unknown; readonly violations?: unknown }[];
  };
}

/** The gRPC code in the body of a failed REST call; null if the response is not from Google, but from a proxy. */
export function restCodeOf(body: unknown): number | null {
  const status = (body as RestError | null)?.error?.status;
  const found = Object.entries(failuresByCode).find(([, [name]]) => name === status);
  return found === undefined ? null : Number(found[0]);
}

/** Converts the body of a failed REST call. `code` is the result of {@link restCodeOf}. */
export function restErrorOf(code: number, body: unknown, doing: string, retryAfterMs: number | null = null): unknown {
  const details = (body as RestError).error?.details;
  const all = Array.isArray(details) ? details : [];
  const reason = all.find((detail) => typeof detail.reason === 'string')?.reason;
  // A duration in JSON is a string such as `2.5s`.
  const seconds = Number.parseFloat(String(all.find(({ retryDelay }) => retryDelay !== undefined)?.retryDelay));
  const delays = [seconds, (retryAfterMs ?? Number.NaN) / 1_000]
    .filter(Number.isFinite)
    .map((each) => ({ retryDelay: { seconds: each } }));
  const statusDetails = [...delays, ...all.map(({ violations }) => ({ violations }))];
  return targetErrorOf({ code, reason: reason ?? '', statusDetails }, doing);
}

/** Converts the failure of a connection. Its message only decides about the class. */
function connectionErrorOf(message: string, doing: string): TargetError {
  if (!certificateMessages.test(message)) {
    return new TargetError('connection-lost', `${doing}: the connection failed or was lost before the response`);
  }
  const next = 'name the file of its CA in NODE_EXTRA_CA_CERTS and restart the member';
  return new TargetError('unavailable', `${doing}: the certificate of the endpoint is not valid. If it is your own, ${next}`);
}

interface GoogleErrorFields {
  readonly message?: string;
  /** The reason in ErrorInfo, such as `SERVICE_DISABLED`. */
  readonly reason?: string;
  readonly statusDetails?: unknown;
}

/** The delay in a RetryInfo (google/rpc/error_details.proto); null if there is none. */
function retryDelayMsOf(details: unknown): number | null {
  if (!Array.isArray(details)) return null;
  for (const detail of details as { retryDelay?: { seconds?: unknown; nanos?: unknown } | null }[]) {
    const delay = detail?.retryDelay;
    const ms = Number(delay?.seconds ?? 0) * 1_000 + Number(delay?.nanos ?? 0) / 1_000_000;
    if (delay !== undefined && delay !== null && Number.isFinite(ms) && ms >= 0) return Math.ceil(ms);
  }
  return null;
}
