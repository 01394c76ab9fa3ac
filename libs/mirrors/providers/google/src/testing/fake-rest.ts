import { readFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type RequestListener, type Server, type ServerResponse } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';

/** One call that arrived. */
export interface ReceivedRequest {
  readonly method: string;
  readonly path: string;
  readonly query: URLSearchParams;
  readonly body: any;
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
}

/** A failed call, as Google describes it in JSON (google/rpc/status.proto). The message quotes a value, as a vendor's message can. */
export class RestRefused extends Error {
  readonly status: number;
  readonly code: string;
  readonly details: readonly object[];

  constructor(status: number, code: string, message: string, details: readonly object[] = []) {
    super(message);
    this.status = status;
    this.code = code;
    this.details = details;
  }
}

/** A certificate for HTTPS. */
export interface CertificateFiles {
  readonly certFile: string;
  readonly keyFile: string;
}

/** The common part of our fakes of REST APIs of Google. */
export abstract class FakeRest {
  /** All calls in their order. */
  readonly requests: ReceivedRequest[] = [];
  /** Called before each call. It can throw {@link RestRefused}. */
  before: (request: ReceivedRequest) => void | Promise<void> = () => {};
  readonly #server: Server;
  port = 0;

  /** Without a certificate, the fake uses HTTP. */
  constructor(files: CertificateFiles | null = null) {
    const listener: RequestListener = (incoming, outgoing) => void this.#receive(incoming, outgoing);
    this.#server =
      files === null
        ? createServer(listener)
        : createTlsServer({ cert: readFileSync(files.certFile), key: readFileSync(files.keyFile) }, listener);
  }

  /** Listens on a free port of this machine. */
  async listen(): Promise<this> {
    await new Promise<void>((resolve) => this.#server.listen(0, '127.0.0.1', resolve));
    this.port = (this.#server.address() as AddressInfo).port;
    return this;
  }

  /** Starts or ends a deny policy of IAM for all changes (cloud.google.com/iam/docs/deny-overview). */
  denyWrites(isDenied: boolean): void {
    this.before = ({ method }) => {
      if (isDenied && method !== 'GET') throw new RestRefused(403, 'PERMISSION_DENIED', 'denied');
    };
  }

  stop(): void {
    this.#server.close();
    this.#server.closeAllConnections();
  }

  protected abstract handle(request: ReceivedRequest): object;

  async #receive(incoming: IncomingMessage, outgoing: ServerResponse): Promise<void> {
    const content = await text(incoming).catch(() => null);
    // The call was aborted.
    if (content === null) return;
    const { pathname, searchParams } = new URL(incoming.url!, 'http://localhost');
    const { method = '', headers } = incoming;
    const request = { method, path: pathname, query: searchParams, body: content === '' ? null : JSON.parse(content), headers };
    this.requests.push(request);
    const { status, body } = await this.#respond(request);
    outgoing.writeHead(status, { 'content-type': 'application/json; charset=UTF-8' }).end(JSON.stringify(body));
  }

  async #respond(request: ReceivedRequest): Promise<{ readonly status: number; readonly body: object }> {
    try {
      await this.before(request);
      return { status: 200, body: this.handle(request) };
    } catch (error) {
      if (!(error instanceof RestRefused)) throw error;
      const { status, code, message, details } = error;
      return { status, body: { error: { code: status, message, status: code, details } } };
    }
  }
}

/** One page. The server decides about its size. A small one tests that readers ask for all pages. */
export function restPageOf<T>(all: readonly T[], query: URLSearchParams): { entries: readonly T[]; nextPageToken?: string } {
  const size = Math.min(Number(query.get('pageSize') ?? '5'), 5);
  const start = Number(query.get('pageToken') ?? '0');
  const entries = all.slice(start, start + size);
  return start + size < all.length ? { entries, nextPageToken: String(start + size) } : { entries };
}
