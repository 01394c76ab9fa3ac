import { HttpClient, type HttpError, type HttpResponse, retryAfterMsOf } from '@env-cli/http';
import { TargetDenial, TargetError } from '@env-cli/outbox';
import { unansweredCall } from '@env-cli/provider-common';

import { addressOf, type MemberEnvironment, type ServerVariables, tlsOf, tokenExposure, tokenOf } from './server-access.ts';

/** A response with a status below 500, except 401, 403 and 429. */
export interface ApiResponse {
  readonly status: number;
  /** The parsed JSON; null for an empty body and for a body that is not JSON. */
  readonly body: unknown;
  readonly headers: HttpResponse['headers'];
}

export interface ApiRequest {
  readonly method: 'GET' | 'PUT' | 'DELETE';
  /** The path, already encoded, with its query. */
  readonly path: string;
  readonly body?: string;
  /** Names the call in error messages. */
  readonly doing: string;
  /** What the ACL policy must allow for the call. */
  readonly permission?: string;
}

export interface ApiAccess {
  readonly variables: ServerVariables;
  readonly env: MemberEnvironment;
  readonly tokenHeader: string;
  /** The header of every response that the server itself made, in lower case. Proxies do not send it. */
  readonly indexHeader: string;
  /** Further headers of every request. */
  readonly headers?: Readonly<Record<string, string>>;
  /** The page about the permissions of the token. */
  readonly help: string;
}

/** The largest response: a list of all keys below a prefix, or the values of a transaction. */
const responseBytesMax = 64 * 1024 * 1024;

/**
 * The HTTP API of Consul, Nomad or Vault. The messages of its errors contain no text of a response, because that can quote a value.
 *
 * It uses no package: the mirrors need only five endpoints, and npm has no maintained client for the variables of Nomad.
 */
export class HttpApi {
  readonly #access: ApiAccess;
  readonly #url: URL;
  readonly #client: HttpClient;

  /** Throws {@link TargetError} (`refused`) if the variables name no server. */
  constructor(access: ApiAccess) {
    const { variables, env } = access;
    this.#access = access;
    this.#url = new URL(addressOf(variables, env));
    const names = {
      ca: variables.caFile,
      clientCertificate: `${variables.certFile} and ${variables.keyFile}`,
      serverName: variables.serverName,
    };
    // Without TLS, a proxy could read the token and the values.
    this.#client = new HttpClient({ env: this.#url.protocol === 'https:' ? env : {}, names });
  }

  /** Rejects with a {@link TargetError} if the server did not process the request. `signal` must have a time limit. */
  async send(sent: ApiRequest, signal: AbortSignal): Promise<ApiResponse> {
    const { doing } = sent;
    const { indexHeader } = this.#access;
    const { status, body, headers } = await this.#exchange(sent, signal);
    const text = body.toString();
    const failed = (failure: 'throttled' | 'unavailable' | 'refused' | 'connection-lost', problem: string) =>
      new TargetError(failure, `${doing}: ${problem} (HTTP ${status})`, retryAfterMsOf(headers['retry-after']));
    // The page of a proxy must not count as a missing key.
    if ((status === 404 && headers[indexHeader] === undefined) || (status >= 300 && status < 400)) {
      throw failed('connection-lost', 'the response is not from the server');
    }
    // This is the response of Go to a request without TLS at a port with TLS.
    if (status === 400 && text.startsWith('Client sent an HTTP request to an HTTPS server')) {
      const next = `start ${this.#access.variables.address} with https://, and replace the token, which was sent without encryption`;
      throw failed('refused', `the server requires TLS: ${next}`);
    }
    if (status === 429) throw failed('throttled', 'the server requests fewer calls');
    if (status === 401 || status === 403) {
      const error = failed('refused', `the token is missing, unknown or has no permission: see ${this.#access.help}`);
      const isUnknownToken = /^ACL (?:token )?not found/.test(text);
      throw sent.permission === undefined || isUnknownToken ? error : new TargetDenial(error, sent.permission);
    }
    if (status >= 500) throw failed('unavailable', 'the server has a fault or no leader');
    return { status, body: parsed(text), headers };
  }

  close(): void {
    this.#client.close();
  }

  /** Reads the token and the certificates for every call, so that new ones need no restart. */
  async #exchange({ method, path, body, doing }: ApiRequest, signal: AbortSignal): Promise<HttpResponse> {
    const { tokenHeader, variables, env } = this.#access;
    const exposure = tokenExposure(variables, env);
    if (exposure !== null) throw new TargetError('refused', `the server ${exposure}`);
    const token = tokenOf(variables, env);
    const headers = {
      ...this.#access.headers,
      ...(body === undefined ? {} : { 'content-type': 'application/json' }),
      ...(token === null ? {} : { [tokenHeader]: token }),
    };
    const tls = this.#url.protocol === 'https:' ? tlsOf(variables, env) : undefined;
    return await this.#client
      .send({ url: this.#url, path, method, headers, body, tls, signal, timeoutMs: null, responseBytesMax })
      .catch((error: HttpError) => Promise.reject(unansweredCall(error, doing)));
  }
}

function parsed(text: string): unknown {
  if (text === '') return null;
  try {
    // The flags of a key in Consul have 64 bits, and a number would lose digits.
    return JSON.parse(text.replaceAll(/"Flags": ?([1-9]\d*)/g, '"Flags":"$1"'));
  } catch {
    return null;
  }
}
