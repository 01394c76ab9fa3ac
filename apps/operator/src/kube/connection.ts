import { StringDecoder } from 'node:string_decoder';

import { HttpClient, retryAfterMsOf } from '@env-cli/http';
import type { ClusterAccess } from '@env-cli/provider-kubernetes/access';

import { type FailureStatus, KubeError } from './kube-error.ts';

export interface KubeRequest {
  readonly method: 'GET' | 'POST' | 'PATCH' | 'DELETE';
  readonly path: string;
  readonly query?: Readonly<Record<string, string | undefined>>;
  readonly body?: object;
  readonly contentType?: string;
  readonly accept?: string | undefined;
  readonly signal?: AbortSignal | undefined;
}

const callMsMax = 30_000;
/** Longer than the time between two renewals of the lease, so that they share a connection. */
const idleMsMax = 30_000;
/** The longest response or event. A page of a list is much shorter. */
const charactersMax = 128 * 2 ** 20;

/** HTTP calls to the API server. */
export class Connection {
  readonly #access: ClusterAccess;
  readonly #onResponse: (method: string, status: number) => void;
  readonly #client: HttpClient;

  constructor(access: ClusterAccess, onResponse: (method: string, status: number) => void) {
    this.#access = access;
    this.#onResponse = onResponse;
    this.#client = new HttpClient({ env: access.proxyEnv, idleMsMax });
  }

  /** Returns the body of a successful response. Rejects with a {@link KubeError} for other responses. */
  async call<T>(sent: KubeRequest): Promise<T> {
    return parsed(await textOf(await this.#open(sent, callMsMax))) as T;
  }

  /** Returns the JSON lines of a response. Calls `onOpen` when the server has accepted the request. */
  async *lines<T>(sent: KubeRequest, timeoutMs: number, onOpen: () => void): AsyncIterable<T> {
    const response = await this.#open(sent, timeoutMs);
    onOpen();
    let rest = '';
    for await (const chunk of response) {
      const lines = limited(rest + chunk).split('\n');
      rest = lines.pop()!;
      for (const line of lines) yield parsed(line) as T;
    }
  }

  async #open(sent: KubeRequest, timeoutMs: number): Promise<AsyncIterable<string>> {
    const { method, path, body, accept = 'application/json', contentType = 'application/json' } = sent;
    const { server, serverName, impersonation } = this.#access;
    const { token, ...tls } = await this.#access.identity(sent.signal ?? new AbortController().signal);
    const url = new URL(`${server}${path}`);
    for (const [name, value] of Object.entries(sent.query ?? {})) if (value !== undefined) url.searchParams.set(name, value);
    const headers = {
      accept,
      'user-agent': 'env-cli-operator',
      ...impersonation,
      ...(body && { 'content-type': contentType }),
      ...(token !== undefined && { authorization: `Bearer ${token}` }),
    };
    const response = await this.#client.open({
      url,
      method,
      headers,
      body: body && JSON.stringify(body),
      tls: { ...tls, serverName },
      signal: sent.signal,
      timeoutMs,
      // A watch has no end. The readers limit each response or event.
      responseBytesMax: Infinity,
    });
    const { status } = response;
    this.#onResponse(method, status);
    if (status < 300) return decoded(response.body);
    if (status === 401) this.#access.renew();
    const text = await textOf(decoded(response.body));
    const failure = text.startsWith('{') ? (parsed(text) as FailureStatus) : {};
    throw new KubeError(`${method} ${path}`, status, failure, retryAfterMsOf(response.headers['retry-after']));
  }
}

async function* decoded(body: AsyncIterable<Buffer>): AsyncIterable<string> {
  const decoder = new StringDecoder();
  for await (const chunk of body) yield decoder.write(chunk);
}

async function textOf(response: AsyncIterable<string>): Promise<string> {
  let text = '';
  for await (const chunk of response) text = limited(text + chunk);
  return text;
}

function limited(text: string): string {
  if (text.length > charactersMax) throw new Error(`a response of the API server has more than ${charactersMax} characters`);
  return text;
}

/** The errors of `JSON.parse` quote its input, which can contain a secret. */
function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    throw new Error('a response of the API server is not JSON');
  }
}
