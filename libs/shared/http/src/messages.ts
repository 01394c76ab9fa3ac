import type { IncomingHttpHeaders, OutgoingHttpHeaders } from 'node:http';

/** Certificates and keys are in PEM. An empty string counts as missing. Calls with different settings do not share connections. */
export interface TlsSettings {
  /** The trusted CAs. Defaults to those of Node.js, which include `NODE_EXTRA_CA_CERTS`. */
  readonly ca?: string | undefined;
  /** The client certificate. */
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
  /** The name in the certificate of the server. Defaults to the host of the URL. */
  readonly serverName?: string | undefined;
}

export interface HttpRequest {
  readonly url: string | URL;
  /** Replaces the path and the query of `url`, and is sent unchanged. A URL would lose segments such as `..`. */
  readonly path?: string;
  /** Sends the request to this Unix socket, without a proxy. */
  readonly socketPath?: string;
  /** Defaults to `GET`. */
  readonly method?: string;
  readonly headers?: OutgoingHttpHeaders;
  readonly body?: string | Uint8Array | undefined;
  readonly tls?: TlsSettings | undefined;
  readonly signal?: AbortSignal | undefined;
  /** Time for the whole call, up to the end of the response. Defaults to 30 seconds. Null: only `signal` ends the call. */
  readonly timeoutMs?: number | null;
  /** Size of the body of the response. Defaults to 1 MiB. */
  readonly responseBytesMax?: number;
}

export interface HttpResponse<Body = Buffer> {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Body;
}
