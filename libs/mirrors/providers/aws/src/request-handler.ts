import { Readable } from 'node:stream';

import { HttpClient, type ProxyEnvironment } from '@env-cli/http';
import { buildQueryString, type HttpRequest, HttpResponse } from '@smithy/core/protocols';

/** Maximum number of connections per mirror and host. This is also the default of the SDK. */
const connectionsMax = 50;
/** The largest response. Pages of lists have a few MiB at most. */
const responseBytesMax = 64 * 1_048_576;

/** Sends the calls of the SDK with the HTTP client of env-cli, so that they have its proxies, limits and errors. */
export class RequestHandler {
  readonly #client: HttpClient;
  readonly #limits: { readonly timeoutMs?: null };

  /** With a `timeoutMs` of null, only the signal of the caller ends a call. */
  constructor(env: ProxyEnvironment, limits: { readonly timeoutMs?: null } = {}) {
    this.#limits = limits;
    this.#client = new HttpClient({ env, connectionsMax });
  }

  async handle(request: HttpRequest, options: { readonly abortSignal?: unknown } = {}): Promise<{ response: HttpResponse }> {
    const { protocol, hostname, port, method, path } = request;
    const query = buildQueryString(request.query);
    const { status, headers, body } = await this.#client.send({
      url: `${protocol}//${hostname}${port === undefined ? '' : `:${port}`}`,
      path: query === '' ? path : `${path}?${query}`,
      method,
      headers: request.headers,
      body: (request.body ?? undefined) as string | Uint8Array | undefined,
      signal: options.abortSignal as AbortSignal | undefined,
      responseBytesMax,
      ...this.#limits,
    });
    const joined = Object.fromEntries(Object.entries(headers).map(([name, value]) => [name, String(value)]));
    return { response: new HttpResponse({ statusCode: status, headers: joined, body: Readable.from([body]) }) };
  }

  destroy(): void {
    this.#client.close();
  }

  /** The SDK requires this method. The handler has no settings that the SDK can change. */
  updateHttpClientConfig(): void {}

  httpHandlerConfigs(): Record<string, never> {
    return {};
  }
}
