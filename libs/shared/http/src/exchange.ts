import { type Agent, type ClientRequest, type IncomingMessage, request as requestPlain } from 'node:http';
import { request as requestSecure, type RequestOptions } from 'node:https';
import { isIP } from 'node:net';
import { checkServerIdentity } from 'node:tls';

import { diagnosisOf, type FailedCall, failureOf, proxyFailureOf } from './diagnosis.ts';
import { HttpError } from './http-error.ts';
import type { HttpRequest, HttpResponse, TlsSettings } from './messages.ts';
import { destinationOf } from './proxy.ts';

const defaultTimeoutMs = 30_000;
const defaultResponseBytesMax = 1_048_576;

/** One request and its response, within the limits of the request. All methods reject with an {@link HttpError}. */
export class Exchange {
  readonly #request: HttpRequest;
  readonly #url: URL;
  readonly #call: FailedCall;
  readonly #agent: Agent;
  /** Why this side ended the call. Node.js then reports only a lost connection. */
  #ending: HttpError | null = null;
  #bodyBytes = 0;

  constructor(request: HttpRequest, url: URL, call: FailedCall, agent: Agent) {
    this.#request = request;
    this.#url = url;
    this.#call = call;
    this.#agent = agent;
  }

  /** Resolves when the headers have arrived. */
  async start(): Promise<HttpResponse<AsyncIterable<Buffer>>> {
    const response = await new Promise<IncomingMessage>((resolve, reject) => this.#send(reject, resolve));
    return { status: response.statusCode ?? 0, headers: response.headers, body: this.#chunksOf(response) };
  }

  /** Resolves when the body has arrived. It uses events, because an iterator is expensive for a short body. */
  complete(): Promise<HttpResponse> {
    return new Promise((resolve, reject) =>
      this.#send(reject, (response) => {
        const chunks: Buffer[] = [];
        response.on('data', (chunk: Buffer) => {
          if (this.#admits(chunk)) chunks.push(chunk);
          else response.destroy(this.#ending!);
        });
        response.on('error', (error) => reject(this.#explained(error)));
        response.on('end', () =>
          resolve({ status: response.statusCode ?? 0, headers: response.headers, body: Buffer.concat(chunks) }),
        );
      }),
    );
  }

  #send(reject: (error: HttpError) => void, receive: (response: IncomingMessage) => void): void {
    if (this.#request.signal?.aborted === true) return reject(this.#abortion());
    const { host, proxy } = this.#call;
    const fail = (error: unknown): void => reject(this.#explained(error));
    try {
      const send = this.#url.protocol === 'https:' ? requestSecure : requestPlain;
      const outgoing = send(optionsOf(this.#request, this.#url, this.#agent)).on('error', fail);
      outgoing.on('response', (response) => {
        // From now on, the response reports whether it is complete.
        outgoing.off('error', fail);
        if (response.statusCode !== 407 || proxy === null) return receive(response);
        response.destroy();
        reject(proxyFailureOf(response.statusCode, host, proxy));
      });
      this.#limit(outgoing, reject);
      outgoing.end(this.#request.body);
    } catch (error) {
      fail(error);
    }
  }

  /** A request that waits for a connection reports no error when it is destroyed, so this method also calls `reject`. */
  #limit(outgoing: ClientRequest, reject: (error: HttpError) => void): void {
    const { signal, timeoutMs = defaultTimeoutMs } = this.#request;
    const end = (error: HttpError): void => {
      this.#ending ??= error;
      release();
      reject(error);
      outgoing.destroy(error);
    };
    const abort = (): void => end(this.#abortion());
    const expire = (ms: number): void =>
      end(failureOf('timeout', 'ETIMEDOUT', `there was no response within ${ms / 1_000} s`, this.#call));
    const timer = timeoutMs === null ? undefined : setTimeout(expire, timeoutMs, timeoutMs);
    const release = (): void => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', abort);
    };
    signal?.addEventListener('abort', abort);
    outgoing.on('close', release).on('error', release);
  }

  async *#chunksOf(response: IncomingMessage): AsyncIterable<Buffer> {
    try {
      for await (const chunk of response as AsyncIterable<Buffer>) {
        if (!this.#admits(chunk)) break;
        yield chunk;
      }
    } catch (error) {
      throw this.#explained(error);
    }
    // A response without a length ends normally when its connection is closed.
    if (this.#ending !== null) throw this.#ending;
  }

  /** Counts a chunk of the body. False: the body exceeds its limit, and the call must end. */
  #admits({ length }: Buffer): boolean {
    const { responseBytesMax = defaultResponseBytesMax } = this.#request;
    this.#bodyBytes += length;
    if (this.#bodyBytes <= responseBytesMax) return true;
    this.#ending ??= new HttpError('too-large', 'EMSGSIZE', `the response has more than ${sizeOf(responseBytesMax)}`);
    return false;
  }

  #abortion(): HttpError {
    return failureOf('aborted', 'ABORT_ERR', 'there was no response in time', this.#call);
  }

  #explained(error: unknown): HttpError {
    if (this.#ending !== null) return this.#ending;
    const { host, proxy } = this.#call;
    const { syscall } = error as NodeJS.ErrnoException;
    // With a proxy, this process resolves and connects to no other host.
    if (proxy !== null && (syscall === 'connect' || syscall === 'getaddrinfo'))
      return proxyFailureOf(error as Error, host, proxy);
    return diagnosisOf(error, this.#call);
  }
}

function optionsOf(
  { path, socketPath, method = 'GET', headers, body, tls }: HttpRequest,
  url: URL,
  agent: Agent,
): RequestOptions {
  return {
    agent,
    ...(socketPath === undefined ? destinationOf(url) : { socketPath }),
    ...(tls !== undefined && tlsOptionsOf(tls)),
    method,
    path: path ?? `${url.pathname}${url.search}`,
    // Node.js sends the body of a DELETE without its length, and a server would read it as the next request.
    headers: body === undefined ? headers : { ...headers, 'content-length': Buffer.byteLength(body) },
  };
}

function tlsOptionsOf({ ca, cert, key, serverName }: TlsSettings): RequestOptions {
  const options: RequestOptions = { ...(ca && { ca }), ...(cert && { cert }), ...(key && { key }) };
  if (!serverName) return options;
  if (isIP(serverName) === 0) return { ...options, servername: serverName };
  // TLS does not permit an address as the name that a client sends.
  return { ...options, checkServerIdentity: (_, certificate) => checkServerIdentity(serverName, certificate) };
}

function sizeOf(bytes: number): string {
  return bytes % 1_048_576 === 0 ? `${bytes / 1_048_576} MiB` : `${bytes} bytes`;
}
