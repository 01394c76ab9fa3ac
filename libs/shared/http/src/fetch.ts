import type { HttpClient } from './http-client.ts';
import type { HttpRequest } from './messages.ts';

/** The options of `fetch` that are read. */
interface FetchOptions {
  readonly method?: string | undefined;
  readonly headers?: RequestInit['headers'];
  readonly body?: unknown;
  readonly signal?: AbortSignal | null | undefined;
}

const statusesWithoutBody = [204, 205, 304];

/** A `fetch` for libraries that accept one. It returns redirects as responses, and rejects with an `HttpError`. */
export function fetchOf(
  client: HttpClient,
  settings: Pick<HttpRequest, 'tls' | 'timeoutMs' | 'responseBytesMax'> = {},
): (url: string | URL, options?: FetchOptions) => Promise<Response> {
  return async (url, { method = 'GET', headers: given, body: content, signal } = {}) => {
    // A response encodes all kinds of bodies, and knows their content type.
    const encoded = content === undefined || content === null ? null : new Response(content as string);
    const sent = { ...Object.fromEntries(encoded?.headers ?? []), ...Object.fromEntries(new Headers(given)) };
    const { status, headers, body } = await client.send({
      ...settings,
      url,
      method,
      // The client does not decompress.
      headers: { ...sent, 'accept-encoding': 'identity' },
      body: encoded === null ? undefined : new Uint8Array(await encoded.arrayBuffer()),
      signal: signal ?? undefined,
    });
    const received = Object.entries(headers).flatMap(([name, values = []]) =>
      [values].flat().map((value): [string, string] => [name, value]),
    );
    const response = new Response(statusesWithoutBody.includes(status) ? null : new Uint8Array(body), {
      status,
      headers: received,
    });
    return Object.defineProperty(response, 'url', { value: String(url) });
  };
}
