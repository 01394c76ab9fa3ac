import { retryAfterMsOf } from '@env-cli/http';
import type { FailureClass } from '@env-cli/mirroring';
import { TargetDenial, TargetError } from '@env-cli/outbox';
import { CredentialsFailure } from '@env-cli/provider-common';

import { notFromAzure, permissionHeader, reasonHeader } from './pipeline.ts';

type Row = readonly [FailureClass, string];

const permission = 'the identity has no permission: see docs/mirrors/azure.md, Permissions';

const workloadPermission = 'the identity has no permission: see docs/mirrors/azure-workloads.md, Permissions';

const proxyPage: Row = ['connection-lost', 'the response is not from Azure: a proxy may block the call'];

/** The class and explanation of errors of Azure, by their most exact code. The HTTP status classifies all other errors. */
const failuresByCode: Readonly<Record<string, Row>> = {
  ObjectIsBeingDeleted: ['unavailable', 'the vault is still deleting the secret'],
  ObjectIsBeingRecovered: ['unavailable', 'the vault is still recovering the secret'],
  ObjectIsDeletedButRecoverable: ['conflict', 'another program deleted the secret'],
  'key-locked': ['refused', 'it is read-only at the target: unlock it'],
  ForbiddenByRbac: ['refused', permission],
  ForbiddenByPolicy: ['refused', permission],
  ForbiddenByGovernancePolicy: [
    'refused',
    'an Azure Policy denies it, whatever the role allows: if the policy limits the validity of secrets, set --version-validity',
  ],
  RequestDisallowedByPolicy: [
    'refused',
    'an Azure Policy denies it, whatever the role allows: the activity log names the policy',
  ],
  AccessDenied: ['refused', permission],
  AuthorizationFailed: ['refused', workloadPermission],
  SubscriptionNotFound: ['refused', 'the subscription does not exist, or the identity cannot see it'],
  ResourceGroupNotFound: ['refused', 'the resource group does not exist: check its name and the subscription'],
  // A write during another operation (documentation "Container group remains in transitioning state").
  ContainerGroupTransitioning: ['unavailable', 'Azure still executes another operation'],
  InvalidContainerGroupUpdate: ['refused', 'Azure would have to delete the container group and create it again'],
  ScopeLocked: ['refused', 'a lock at Azure protects it: remove the lock'],
  ForbiddenByFirewall: ['refused', 'the firewall of the vault does not allow the address of this member'],
  'ip-address-rejected': [
    'refused',
    'the network rules of the store do not allow the address of this member: allow it, or use a private endpoint',
  ],
  'nsp-rejected': ['refused', 'the network security perimeter of the store does not allow this member: add an inbound rule'],
  ForbiddenByConnection: ['refused', 'the vault accepts only private endpoints, and this member does not use one'],
};

const failuresByStatus: Readonly<Record<number, Row>> = {
  400: ['refused', 'Azure does not accept the name, the value or a tag'],
  // The next attempt gets a new token.
  401: ['unavailable', 'Azure does not accept the token: check the tenant and the identity of the mirror'],
  403: ['refused', permission],
  404: ['conflict', 'it no longer exists'],
  408: ['timed-out', 'Azure did not receive the request in time'],
  409: ['conflict', 'its current state does not allow the call'],
  412: ['conflict', 'another program changed it'],
  413: ['refused', 'the value is too large'],
  429: ['throttled', 'Azure requests fewer calls'],
};

const connectionCodes = new Set([
  'ECONNREFUSED',
  'ECONNRESET',
  'EPIPE',
  'ENOTFOUND',
  'EAI_AGAIN',
  'EHOSTUNREACH',
  'ENETUNREACH',
  'ETIMEDOUT',
  // The SDK uses it for errors without a code.
  'REQUEST_SEND_ERROR',
]);

/** Codes of Node.js for certificates that it does not accept. */
const certificateCodes = /CERT|INVALID_CA|INVALID_PURPOSE|UNABLE_TO_(GET|VERIFY|DECODE)|HOSTNAME_MISMATCH/;

/** Converts an error of the SDK. Keeps only its code, status and request ID, because the message of Azure can quote the value. */
export function targetErrorOf(error: unknown, doing: string): unknown {
  if (error instanceof TargetError) return error;
  const { name, code, status, reason, action, requestId, retryAfterMs } = partsOf(error);
  const where = requestId === '' ? '' : ` (request ${requestId})`;
  const failed = ([failure, what]: Row) => new TargetError(failure, `${doing}: ${what}${where}`, retryAfterMs);
  if (name === 'AbortError') return failed(['timed-out', 'there was no response in time']);
  if (credentialErrors.has(name)) return credentialFailure(error, doing);
  if (status === 0) {
    if (certificateCodes.test(code)) {
      const solution =
        'if a proxy or an endpoint of your own presents it, name the file of its CA in NODE_EXTRA_CA_CERTS and restart the member';
      return failed(['unavailable', `the certificate of the endpoint is not accepted (${code}): ${solution}`]);
    }
    // These messages are from our own agent.
    if (code.startsWith('ERR_PROXY_')) return failed(['connection-lost', textOf(field(error, 'message'))]);
    if (code === 'PARSE_ERROR') return failed(proxyPage);
    if (connectionCodes.has(code))
      return failed(['connection-lost', `the connection failed or was lost before the response (${code})`]);
  }
  if (reason === notFromAzure) return failed(proxyPage);
  const row = Object.hasOwn(failuresByCode, reason) ? failuresByCode[reason] : failuresByStatus[status];
  if (row !== undefined) {
    const known = failed([row[0], `${reason === '' ? `HTTP ${status}` : reason}: ${row[1]}`]);
    return action !== '' && [permission, workloadPermission].includes(row[1]) ? new TargetDenial(known, action) : known;
  }
  if (status >= 500) return failed(['unavailable', `Azure has a fault (HTTP ${status})`]);
  if (status >= 400) return failed(['refused', `${reason} (HTTP ${status})`]);
  // The SDK compares the name of the vault with the service for which the endpoint requests a token.
  if (textOf(field(error, 'message')).startsWith('The challenge')) {
    return failed([
      'refused',
      'the endpoint requests a token for another service: check the host and ENV_CLI_AZURE_ENDPOINT_URL',
    ]);
  }
  // The SDK could not use a successful response.
  return failed(proxyPage);
}

/** The most exact code of an error of Azure, such as `SecretNotFound` or `ObjectIsBeingDeleted`; empty if there is none. */
export function reasonOf(error: unknown): string {
  return partsOf(error).reason;
}

const credentialErrors = new Set([
  'CredentialUnavailableError',
  'AuthenticationError',
  'AggregateAuthenticationError',
  'AuthenticationRequiredError',
]);

/** Names the codes of Microsoft Entra, such as `invalid_client` and `AADSTS7000215` for a wrong client secret. Keeps nothing else of the message. */
function credentialFailure(error: unknown, doing: string): TargetError {
  const message = textOf(field(error, 'message'));
  const failed = (problem: string): TargetError => new TargetError('unavailable', `${doing}: ${problem}`);
  if (/acquire tokens for tenant/.test(message))
    return failed('the vault belongs to another tenant than the identity: set its tenant in the mirror');
  if (/network_error|endpoints_resolution_error/.test(message))
    return failed('the service that issues tokens cannot be reached: check the tenant, the network, HTTPS_PROXY and NO_PROXY');
  const codes = [/^[a-z]+(?:_[a-z]+)+(?=:)/, /AADSTS\d{1,9}/].flatMap((pattern) => pattern.exec(message)?.[0] ?? []);
  const what = codes.length === 0 ? 'there are no credentials' : `Microsoft Entra issues no token (${codes.join(' ')})`;
  return new CredentialsFailure('unavailable', `${doing}: ${what}: see docs/mirrors/azure.md, Credentials`);
}

interface Parts {
  readonly name: string;
  readonly code: string;
  /** 0: there was no response. */
  readonly status: number;
  readonly reason: string;
  /** The action of a forbidden request, or an empty string. */
  readonly action: string;
  readonly requestId: string;
  readonly retryAfterMs: number | null;
}

/** Checks the fields instead of the class, because two versions of the SDK have two classes. */
function partsOf(error: unknown): Parts {
  const headers = field(field(error, 'response'), 'headers') as { get?: (name: string) => string | undefined } | undefined;
  const header = (name: string) => headers?.get?.(name) ?? '';
  return {
    name: textOf(field(error, 'name')),
    code: textOf(field(error, 'code')),
    status: Number(field(error, 'statusCode') ?? 0),
    reason: header(reasonHeader),
    action: header(permissionHeader),
    requestId: /^[A-Za-z0-9-]{1,64}$/.exec(header('x-ms-request-id'))?.[0] ?? '',
    retryAfterMs: millisecondsOf(header('retry-after-ms')) ?? retryAfterMsOf(header('retry-after')),
  };
}

function field(value: unknown, name: string): unknown {
  return typeof value === 'object' && value !== null ? (value as Record<string, unknown>)[name] : undefined;
}

function textOf(value: unknown): string {
  return typeof value === 'string' ? value : '';
}

function millisecondsOf(header: string): number | null {
  return /^\d{1,9}$/.test(header) ? Number(header) : null;
}
