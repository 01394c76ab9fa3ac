import { isClockSkewCorrectedError, isThrottlingError, isTransientError } from '@smithy/core/retry';
import { HttpError, retryAfterMsOf } from '@env-cli/http';
import type { FailureClass } from '@env-cli/mirroring';
import { TargetDenial, TargetError } from '@env-cli/outbox';
import { CredentialsFailure, unansweredCall } from '@env-cli/provider-common';

/** The class and explanation of errors, by name. The SDK and the HTTP status classify all other errors. */
const failuresByName: Readonly<Record<string, readonly [FailureClass, string]>> = {
  TooManyUpdates: ['unavailable', 'another program changes it at the same time'],
  CredentialsProviderError: ['unavailable', 'there are no credentials: see docs/mirrors/aws.md, Credentials'],
  TokenProviderError: ['unavailable', 'the SSO token is missing or has expired: log in again on this member'],
  ParameterAlreadyExists: ['conflict', 'another program created it'],
  ParameterNotFound: ['conflict', 'it no longer exists'],
  ParameterVersionNotFound: ['conflict', 'another program changed it'],
  ResourceExistsException: ['conflict', 'another program created it'],
  ResourceNotFoundException: ['conflict', 'it no longer exists'],
  InvalidResourceId: ['conflict', 'it no longer exists'],
  PreconditionFailedException: ['conflict', 'another program changed it'],
  ResourceConflictException: ['conflict', 'another change of it is not complete'],
  InvalidRequestException: ['conflict', 'its current state does not allow the call'],
  AccessDeniedException: ['refused', 'the credentials have no permission: see docs/mirrors/aws.md, Permissions'],
  AccessDenied: ['refused', 'the credentials have no permission: see docs/mirrors/aws.md, Permissions'],
  ParameterLimitExceeded: ['refused', 'the account cannot have more parameters: raise its quota, or use the layout blob'],
  ParameterMaxVersionLimitExceeded: ['refused', 'its oldest version has a label and blocks new versions: move the label'],
  HierarchyLevelLimitExceededException: ['refused', 'its name has too many levels'],
  HierarchyTypeMismatchException: [
    'refused',
    'AWS does not change its type, and it may be older than the mirror: create it again with the new type',
  ],
  TooManyTagsError: ['refused', 'it has no space for the tags of a stamp: remove some of its tags'],
  ParameterPatternMismatchException: ['refused', 'the value does not match the pattern that the parameter allows'],
  // The SDK classifies this name as throttling. Secrets Manager uses it for quotas that do not recover.
  LimitExceededException: ['refused', 'a quota of the account is exhausted: raise it, or use the layout blob'],
  CodeStorageExceededException: ['refused', 'the account cannot store more versions of functions: delete old ones'],
  DecryptionFailure: ['refused', 'the KMS key cannot be used: see docs/mirrors/aws.md, Permissions'],
  EncryptionFailure: ['refused', 'the KMS key cannot be used: see docs/mirrors/aws.md, Permissions'],
  InvalidKeyId: ['refused', 'the KMS key cannot be used: see docs/mirrors/aws.md, Permissions'],
  ValidationException: ['refused', 'AWS does not accept the name or the value'],
  InvalidParameterValueException: ['refused', 'AWS does not accept the name or the value'],
  InvalidParameterException: ['refused', 'AWS does not accept the name or the value'],
};

const expired = 'the credentials have expired';
const unknownKey = 'AWS does not know the access key';
const wrongSignature = 'the secret access key does not belong to the access key, or the clock is wrong';
const wrongClock = 'the clock of this member or of a proxy is wrong, or the request was delayed';

/**
 * Errors of credentials and signatures, by name. They are retried, because the next attempt reads the credentials again. AWS also
 * needs some seconds to accept a new access key.
 */
const credentialErrors: Readonly<Record<string, string>> = {
  ExpiredTokenException: expired,
  ExpiredToken: expired,
  InvalidIdentityToken: 'the web identity token is not valid',
  UnrecognizedClientException: unknownKey,
  InvalidClientTokenId: unknownKey,
  AuthFailure: unknownKey,
  InvalidSignatureException: wrongSignature,
  SignatureDoesNotMatch: wrongSignature,
  RequestExpired: wrongClock,
  RequestTimeTooSkewed: wrongClock,
  RequestInTheFuture: wrongClock,
};

/** The errors that another access key can fix. */
const keyErrors = [
  'CredentialsProviderError',
  ...Object.keys(credentialErrors).filter((name) => credentialErrors[name] !== wrongClock),
];

/** The action in the message of a denial. It can differ from the call, which also needs actions for its tags and its KMS key. */
const deniedAction = /not authorized to perform:? ((?:ssm|secretsmanager|kms|sts|lambda|ecs|iam):[A-Za-z]{1,64})\b/;

/** IAM User Guide, "Troubleshoot access denied error messages". */
export const denyingPolicy =
  /explicit deny in (an? (?:resource-based|identity-based|service control|resource control|session|VPC endpoint) policy)/;

/** The actions for which organizations often require tags or a KMS key. */
const creations = ['secretsmanager:CreateSecret', 'ssm:PutParameter'];

/** The explanation for an incomplete or invalid response. */
export const unreadableResponse = 'the response could not be read';

/** The SDK reads the credentials of containers and instances with its own client. */
const connectionCodes = [
  'ECONNREFUSED',
  'ECONNRESET',
  'EPIPE',
  'ENOTFOUND',
  'EAI_AGAIN',
  'EHOSTUNREACH',
  'ENETUNREACH',
  'ETIMEDOUT',
];

/** Converts an error of the SDK. Keeps only its name, status, denied action and request ID, because the message of AWS can quote the value. */
export function targetErrorOf(error: unknown, doing: string): unknown {
  if (error instanceof HttpError) return unansweredCall(error, doing);
  if (error instanceof TargetError || !isErrorLike(error)) return error;
  const { name, code, status, requestId, retryAfterMs } = partsOf(error);
  const where = requestId === '' ? '' : ` (request ${requestId})`;
  const Kind = keyErrors.includes(name) ? CredentialsFailure : TargetError;
  const failed = (failure: FailureClass, what: string) => new Kind(failure, `${doing}: ${what}${where}`, retryAfterMs);
  if (isClockSkewCorrectedError(error) === true) {
    return failed('unavailable', `${name}: the clock of this member is wrong. The next attempt corrects the difference`);
  }
  const row = Object.hasOwn(failuresByName, name) ? failuresByName[name] : undefined;
  if (row !== undefined) {
    const known = failed(row[0], `${name}: ${row[1]}`);
    const action = name.startsWith('AccessDenied') ? deniedAction.exec(error.message)?.[1] : undefined;
    if (action === undefined) return known;
    if (!error.message.includes('explicit deny')) return new TargetDenial(known, action);
    return new TargetDenial(failed('refused', `${name}: ${explicitDenialOf(action, error)}`), action, { isExplicit: true });
  }
  if (isCredentialError(error)) return failed('unavailable', `${name}: ${credentialErrors[name]}`);
  if (isThrottlingError(error)) return failed('throttled', `${name}: AWS requests fewer calls`);
  if (status >= 500) return failed('unavailable', `${name}: AWS has a fault (HTTP ${status})`);
  // Only credentials are read from files.
  if (code === 'ENOENT' || code === 'EACCES') return failed('unavailable', `a credentials file cannot be read (${code})`);
  // The SDK also classifies a reset connection as a time-out.
  if (connectionCodes.includes(code))
    return failed('connection-lost', `the connection failed or was lost before the response (${code})`);
  if (name === 'TimeoutError') return failed('timed-out', 'there was no response in time');
  if (name === 'AbortError') return failed('timed-out', 'the call was aborted');
  // AWS names all its errors. The SDK uses these names for responses that have none or cannot be read.
  if (status >= 400 && (name === 'SyntaxError' || name === 'Unknown')) {
    return failed('connection-lost', `the response is not from AWS (HTTP ${status}): a proxy may block the call`);
  }
  // Other network errors have no name and no response.
  if (name === 'Error' && status === 0) return failed('connection-lost', 'there was no response');
  if (status >= 400 && isTransientError(error)) return failed('unavailable', `${name}: AWS requests another attempt`);
  if (status >= 400) return failed('refused', `${name} (HTTP ${status})`);
  // The response was truncated, or another program sent it.
  if (name === 'SyntaxError' || status > 0) return failed('connection-lost', unreadableResponse);
  return error;
}

function explicitDenialOf(action: string, { message }: SdkError): string {
  const next = creations.includes(action) ? '. If it requires tags or a KMS key, give the mirror --tag or --kms-key-id' : '';
  return `${denyingPolicy.exec(message)?.[1] ?? 'a policy'} explicitly denies ${action}${next}`;
}

/** Returns an error that another attempt would not change, such as a denial. Throws all others. */
export function refusalOf(error: unknown): TargetError {
  if (error instanceof TargetError && error.class === 'refused') return error;
  throw error;
}

/** Whether AWS rejected the credentials of a call, so that new credentials can succeed. */
export function isCredentialError(error: unknown): boolean {
  return Object.hasOwn(credentialErrors, nameOfError(error));
}

/** The name of an error in the API of AWS. */
export function nameOfError(error: unknown): string {
  return isErrorLike(error) ? error.name : '';
}

/** Checks the fields instead of the class, because errors of Node.js have another class in a VM context. */
function isErrorLike(error: unknown): error is SdkError {
  return typeof error === 'object' && error !== null && 'name' in error && typeof error.name === 'string';
}

interface Parts {
  readonly name: string;
  readonly code: string;
  /** 0: there was no response. */
  readonly status: number;
  readonly requestId: string;
  readonly retryAfterMs: number | null;
}

type SdkError = Parameters<typeof isTransientError>[0] & { readonly code?: unknown };

function partsOf(error: SdkError): Parts {
  const { $metadata, $response } = error;
  const id = $metadata?.requestId ?? '';
  return {
    name: /^[A-Za-z0-9_.]{1,80}$/.test(error.name) ? error.name : 'an unknown error',
    code: typeof error.code === 'string' ? error.code : '',
    status: $metadata?.httpStatusCode ?? $response?.statusCode ?? 0,
    requestId: /^[A-Za-z0-9-]{1,64}$/.test(id) ? id : '',
    retryAfterMs: retryAfterMsOf($response?.headers?.['retry-after']),
  };
}
