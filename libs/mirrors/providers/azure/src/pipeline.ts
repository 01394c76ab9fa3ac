import { isIP } from 'node:net';

import type { SecretClientOptions } from '@azure/keyvault-secrets';

import { permissionOf } from './permissions.ts';
import { type AzureSettings, endpointOf, usesEmulator } from './settings.ts';
import { transportOf } from './transport.ts';

type AddedPolicy = NonNullable<SecretClientOptions['additionalPolicies']>[number];
type PipelinePolicy = AddedPolicy['policy'];

/**
 * The options that all clients share. They make one attempt per call, because the mirror worker decides about retries and must see every
 * request for fewer calls. `onRejected` is called if Azure does not accept a token.
 */
export function clientOptionsOf(settings: AzureSettings, onRejected: () => void) {
  const endpoint = endpointOf(settings);
  const policies = [keepReasons(onRejected), ...(endpoint === null ? [] : [sendTo(endpoint, usesEmulator(settings))])];
  return {
    ...transportOf(settings),
    retryOptions: { maxRetries: 0 },
    additionalPolicies: policies.map((policy): AddedPolicy => ({ policy, position: 'perRetry' })),
  };
}

/** The header in which {@link keepReasons} puts the innermost code of an error. */
export const reasonHeader = 'x-env-cli-reason';
/** The header in which it puts the action of a forbidden request. */
export const permissionHeader = 'x-env-cli-permission';

/** The SDK drops the cause of some errors, for example of a list. This policy keeps its code, such as `ForbiddenByFirewall`. */
function keepReasons(onRejected: () => void): PipelinePolicy {
  return {
    name: 'envCliReasons',
    sendRequest: async (request, next) => {
      const response = await next(request);
      const body = response.bodyAsText ?? '';
      if (response.status === 403)
        response.headers.set(permissionHeader, permissionOf(request.method, new URL(request.url).pathname));
      if (response.status >= 400) response.headers.set(reasonHeader, innermostCode(body));
      else if (body !== '' && !/json/.test(response.headers.get('Content-Type') ?? '')) throw unreadable();
      else if (response.status < 300 && request.method === 'GET' && !isComplete(request.url, body)) throw unreadable();
      // The first request to a vault has no token, because its response names the tenant.
      if (response.status === 401 && request.headers.has('Authorization')) onRejected();
      return response;
    },
  };
}

/**
 * Whether the body of a successful read can be from Azure. The SDK would take an empty response or the page of a proxy for an empty list, and
 * a withdrawal would then report success.
 */
function isComplete(url: string, body: string): boolean {
  const path = new URL(url).pathname;
  const field = /^\/kv\/?$/.test(path) ? 'items' : /^\/secrets(\/[^/]+\/versions)?\/?$/.test(path) ? 'value' : null;
  if (field === null) return body !== '';
  try {
    return Array.isArray(JSON.parse(body)?.[field]);
  } catch {
    return false;
  }
}

/** The error for a successful response that is not from Azure. */
export function unreadable(): Error {
  return Object.assign(new Error('the response is not the expected JSON'), { code: 'PARSE_ERROR' });
}

/** The reason of an error whose response is not JSON, for example because it is the page of a proxy. */
export const notFromAzure = 'not-from-azure';

/**
 * The code of the innermost error in a response, without its text, which could quote a value. App Configuration has the code at the end of a URL.
 */
function innermostCode(body: string): string {
  let code = '';
  try {
    // App Service returns some errors without the usual object `error`.
    const { type, error, Code } = JSON.parse(body);
    if (typeof type === 'string') code = type.slice(type.lastIndexOf('/') + 1);
    if (typeof Code === 'string') code = Code;
    for (let at = error; at != null; at = at.innererror) if (typeof at.code === 'string') code = at.code;
  } catch {
    return body === '' ? '' : notFromAzure;
  }
  return /^[A-Za-z0-9_.-]{1,80}$/.test(code) ? code : '';
}

/**
 * Sends the requests to another endpoint. They keep the name of the vault or store in the header `Host`. The SDK has already checked that the
 * token belongs to that name.
 */
function sendTo(endpoint: URL, isEmulator: boolean): PipelinePolicy {
  const address = endpoint.hostname.replaceAll(/[[\]]/g, '');
  return {
    name: 'envCliEndpoint',
    sendRequest: async (request, next) => {
      const original = request.url;
      const url = new URL(original);
      request.headers.set('Host', url.host);
      url.protocol = endpoint.protocol;
      url.host = endpoint.host;
      url.port = endpoint.port;
      request.url = url.href;
      // Node.js would expect a certificate for the name in `Host`. An address has no server name.
      request.requestOverrides = { ...request.requestOverrides, servername: isIP(address) === 0 ? address : '' };
      if (isEmulator) request.allowInsecureConnection = true;
      try {
        return await next(request);
      } finally {
        // The SDK compares the URL with the response: a token belongs to the vault.
        request.url = original;
      }
    },
  };
}
