import { once } from 'node:events';
import { type IncomingHttpHeaders, type IncomingMessage, request as requestPlain } from 'node:http';
import { type ClientHttp2Session, connect } from 'node:http2';
import { request as requestSecure } from 'node:https';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';

export interface ClientTls {
  readonly ca: string;
  readonly cert?: string;
  readonly key?: string;
}

export interface Sent {
  /** Defaults to POST with a body, and to GET without one. */
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** A list is sent in parts, without a length. */
  readonly body?: string | Uint8Array | Uint8Array[];
  /** The request never ends. */
  readonly isUnfinished?: boolean;
  /** Closes the connection. */
  readonly signal?: AbortSignal;
}

export interface Reply<Body = Buffer> {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Body;
}

export interface WholeReply extends Reply {
  readonly text: string;
  /** Empty unless the body is JSON. */
  readonly json: Record<string, any>;
  /** The status and the reason: `403 ACCESS_DENIED`, or `200`. */
  readonly outcome: string;
}

/** Sends paths and headers exactly as they are given. */
export class HttpUser {
  readonly origin: string;
  /** Null for HTTP/1.1. */
  readonly session: ClientHttp2Session | null;
  readonly #tls: ClientTls | undefined;

  constructor(origin: string, tls?: ClientTls, version: 1 | 2 = 1) {
    this.origin = origin;
    this.#tls = tls;
    this.session = version === 2 ? connect(origin, tls).on('error', () => undefined) : null;
  }

  async open(
    path: string,
    { body, method = body === undefined ? 'GET' : 'POST', headers, isUnfinished, signal }: Sent = {},
  ): Promise<Reply<Readable>> {
    const stream = this.session?.request({ ':path': path, ':method': method, ...headers }, { endStream: false });
    const request = stream ?? (this.#tls ? requestSecure : requestPlain)(this.origin, { path, method, headers, ...this.#tls });
    const output: NodeJS.WritableStream = request;
    signal?.addEventListener('abort', () => (this.session ?? request).destroy());
    if (Array.isArray(body)) for (const part of body) output.write(part);
    if (isUnfinished !== true) output.end(Array.isArray(body) ? '' : (body ?? ''));
    output.on('error', () => undefined);
    const [response] = (await once(request, 'response')) as [IncomingMessage & IncomingHttpHeaders];
    if (stream !== undefined) return { status: Number(response[':status']), headers: response, body: stream };
    return { status: response.statusCode!, headers: response.headers, body: response };
  }

  async send(path: string, sent?: Sent): Promise<WholeReply> {
    const reply = await this.open(path, sent);
    const body = await buffer(reply.body);
    const text = body.toString();
    const json = (
      reply.headers['content-type'] === 'application/json' && text !== '' ? JSON.parse(text) : {}
    ) as WholeReply['json'];
    return { ...reply, body, text, json, outcome: `${reply.status} ${json['reason'] ?? ''}`.trim() };
  }

  /** `name` is a method such as `Environments/Get`, or a path. A string is sent as it is. */
  call(name: string, request: object | string = {}, headers: Sent['headers'] = {}): Promise<WholeReply> {
    const body = typeof request === 'string' || request instanceof Uint8Array ? request : JSON.stringify(request);
    return this.send(name.startsWith('/') ? name : `/envcli.v1.${name}`, {
      body,
      headers: { 'content-type': 'application/json', ...headers },
    });
  }

  /** The messages of `WatchSet`, including the last one of Connect. */
  async *watch(names: readonly string[], headers: Sent['headers'] = {}): AsyncGenerator<unknown, void> {
    const message = JSON.stringify({ requests: names.map((name, at) => ({ watchId: at + 1, start: { name } })) });
    const sent = { body: framed(Buffer.from(message)), headers: { 'content-type': 'application/connect+json', ...headers } };
    let rest = Buffer.alloc(0);
    for await (const part of (await this.open('/envcli.v1.Environments/WatchSet', sent)).body) {
      rest = Buffer.concat([rest, part as Buffer]);
      for (let end; rest.length >= 5 && rest.length >= (end = 5 + rest.readUInt32BE(1)); rest = rest.subarray(end))
        yield JSON.parse(rest.toString('utf8', 5, end));
    }
  }
}

export function framed(message: Uint8Array): Buffer {
  const prefix = Buffer.alloc(5);
  prefix.writeUInt32BE(message.length, 1);
  return Buffer.concat([prefix, message]);
}

/** A request of `Write` that creates an environment or sets its variables. Those whose names start with `SECRET` are secrets. */
export function writeOf(action: 'create' | 'set', environment: string, values: Readonly<Record<string, string>>): object {
  const variables = Object.entries(values).map(([name, value]) => ({ name, value, secret: name.startsWith('SECRET') }));
  return { operations: [{ environment, [action]: { variables } }] };
}

/** Reads a stream to its end. */
export function messagesOf(stream: AsyncIterable<unknown>): Promise<unknown[]> {
  return Readable.from(stream).toArray();
}
