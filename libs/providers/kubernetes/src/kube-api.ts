import { HttpClient, type HttpError, type HttpResponse, retryAfterMsOf } from '@env-cli/http';
import { TargetError } from '@env-cli/outbox';
import { unansweredCall } from '@env-cli/provider-common';

import type { ClusterAccess, ClusterIdentity } from './cluster-access.ts';

/** A response that the caller has to interpret: a success, 404, 409 or 422. */
export interface ApiResponse {
  readonly status: number;
  /** The parsed JSON. */
  readonly body: unknown;
}

export interface ApiRequest {
  readonly method: 'GET' | 'POST' | 'PATCH' | 'DELETE';
  /** The path, already encoded, with its query. */
  readonly path: string;
  readonly body?: object;
  readonly contentType?: string;
  readonly accept?: string;
  /** Names the call in error messages. */
  readonly doing: string;
}

const connectionsMax = 20;
/** The longest response. A page of a list is much shorter, and an endless response must not fill the memory of the member. */
const responseBytesMax = 64 * 1_048_576;
const names = {
  ca: 'certificate-authority of the kubeconfig file',
  clientCertificate: 'client-certificate and client-key of the kubeconfig file',
  serverName: 'tls-server-name',
};

/** The API of one cluster. The messages of its errors contain no text of a response, because that can quote a value. */
export class KubeApi {
  readonly #access: ClusterAccess;
  readonly #client: HttpClient;

  constructor(access: ClusterAccess) {
    this.#access = access;
    this.#client = new HttpClient({ env: access.proxyEnv, connectionsMax, names });
  }

  /** Rejects with a {@link TargetError} if the server did not process the request. */
  async send(sent: ApiRequest, signal: AbortSignal): Promise<ApiResponse> {
    const { doing } = sent;
    let response = await this.#exchange(sent, await this.#access.identity(signal), signal);
    if (response.status === 401 && this.#access.renew()) {
      response = await this.#exchange(sent, await this.#access.identity(signal), signal);
    }
    const { status, headers } = response;
    const failed = (failure: 'throttled' | 'unavailable' | 'refused' | 'connection-lost', problem: string) =>
      new TargetError(failure, `${doing}: ${problem} (HTTP ${status})`, retryAfterMsOf(headers['retry-after']));
    if (status === 429) throw failed('throttled', 'the API server requests fewer calls');
    // For a short time after its start, an API server returns 401 and 403 for valid calls.
    if (status === 401) throw failed('unavailable', 'the API server does not accept the credentials of the member');
    if (status === 403) throw failed('unavailable', 'the permission is missing: see the Role in docs/mirrors-kubernetes.md');
    if (status >= 500 || status === 410) throw failed('unavailable', 'the API server has a temporary fault');
    const body = parsed(response.body.toString());
    if (body === null) throw failed('connection-lost', 'the response is not from an API server of Kubernetes');
    if (status >= 400 && ![404, 409, 422].includes(status)) throw failed('refused', 'the API server rejects the request');
    return { status, body };
  }

  close(): void {
    this.#client.close();
  }

  async #exchange(
    { method, path, body, contentType = 'application/json', accept = 'application/json', doing }: ApiRequest,
    { token, ...certificates }: ClusterIdentity,
    signal: AbortSignal,
  ): Promise<HttpResponse> {
    const { server, serverName, impersonation } = this.#access;
    const headers = {
      accept,
      ...impersonation,
      ...(body === undefined ? {} : { 'content-type': contentType }),
      ...(token === undefined ? {} : { authorization: `Bearer ${token}` }),
    };
    const content = body === undefined ? undefined : JSON.stringify(body);
    return await this.#client
      .send({
        url: `${server}${path}`,
        method,
        headers,
        body: content,
        tls: { ...certificates, serverName },
        signal,
        responseBytesMax,
      })
      .catch((error: HttpError) => Promise.reject(unansweredCall(error, doing)));
  }
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
}
