import { buffer } from 'node:stream/consumers';

import { HttpError } from '@env-cli/http';
import { TargetDenial, TargetError } from '@env-cli/outbox';
import { setSecretCommand, unansweredCall } from '@env-cli/provider-common';

import type { ClusterAccess } from './cluster-access.ts';
import { type KubeRequest, KubeTransport } from './kube-transport.ts';

/** A response that the caller has to interpret: a success, 404, 409 or 422. */
export interface ApiResponse {
  readonly status: number;
  /** The parsed JSON. */
  readonly body: unknown;
}

export interface ApiRequest extends KubeRequest {
  /** Names the call in error messages. */
  readonly doing: string;
}

const connectionsMax = 20;
/** The longest response. A page of a list is much shorter, and an endless response must not fill the memory of the member. */
const responseBytesMax = 64 * 1_048_576;

/** The API of one cluster. The messages of its errors contain no text of a response, because that can quote a value. */
export class KubeApi {
  readonly #accessOf: () => Promise<ClusterAccess>;
  #last: { readonly access: ClusterAccess; readonly transport: KubeTransport } | null = null;

  /** `accessOf` runs for each call. It returns the same object while nothing has changed. */
  constructor(accessOf: () => Promise<ClusterAccess>) {
    this.#accessOf = accessOf;
  }

  /** Rejects with a {@link TargetError} if the server did not process the request. */
  async send(sent: ApiRequest, signal: AbortSignal): Promise<ApiResponse> {
    const { status, retryAfterMs, text } = await this.#exchange(sent, signal);
    const failed = (failure: 'throttled' | 'unavailable' | 'refused' | 'connection-lost', problem: string) =>
      new TargetError(failure, `${sent.doing}: ${problem} (HTTP ${status})`, retryAfterMs);
    if (status === 429) throw failed('throttled', 'the API server requests fewer calls');
    // For a short time after its start, an API server returns 401 and 403 for valid calls.
    if (status === 401) {
      const name = this.#last?.access.secretName;
      const renewal = name === undefined ? '' : `. Replace the token with ${setSecretCommand(name)}`;
      throw failed('unavailable', `the API server does not accept the credentials of the member${renewal}`);
    }
    if (status === 403)
      throw withPermission(failed('unavailable', 'the permission is missing: see the Role in docs/mirrors/kubernetes.md'), text);
    if (status >= 500 || status === 410) throw failed('unavailable', 'the API server has a temporary fault');
    const body = parsed(text);
    if (body === null) throw failed('connection-lost', 'the response is not from an API server of Kubernetes');
    if (status >= 400 && ![404, 409, 422].includes(status)) throw failed('refused', 'the API server rejects the request');
    return { status, body };
  }

  close(): void {
    this.#last?.transport.close();
  }

  /** A replaced transport finishes its calls, and its idle connections end by themselves. */
  async #transport(): Promise<KubeTransport> {
    const access = await this.#accessOf();
    if (this.#last?.access !== access) this.#last = { access, transport: new KubeTransport(access, { connectionsMax }) };
    return this.#last.transport;
  }

  async #exchange(sent: ApiRequest, signal: AbortSignal): Promise<{ status: number; retryAfterMs: number | null; text: string }> {
    try {
      const { body, ...head } = await (await this.#transport()).open(sent, { signal, responseBytesMax });
      return { ...head, text: (await buffer(body)).toString() };
    } catch (error) {
      throw error instanceof HttpError ? unansweredCall(error, sent.doing) : error;
    }
  }
}

/** Adds the verb and the resource that RBAC denied. Quotas and admission rules also return 403, but with other messages. */
function withPermission(error: TargetError, response: string): TargetError {
  const [, verb, resource] = /cannot ([a-z]{1,16}) resource \\"([a-z]{1,32})\\"/.exec(response) ?? [];
  return verb === undefined ? error : new TargetDenial(error, `${verb} ${resource}`);
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
}
