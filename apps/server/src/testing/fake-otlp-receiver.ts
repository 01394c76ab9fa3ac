import { createServer, type IncomingHttpHeaders, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { createServer as createSecureServer, Server as SecureServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { gunzipSync } from 'node:zlib';

/** A response. Null closes the connection without one. */
export type FakeResponse = { readonly status: number; readonly headers?: Record<string, string>; readonly body?: string } | null;

interface LogRecord {
  readonly timeUnixNano: string;
  readonly severityNumber: number;
  readonly eventName: string;
  readonly attributes: readonly { readonly key: string; readonly value: Readonly<Record<string, unknown>> }[];
}

export interface FakeRequest {
  readonly headers: IncomingHttpHeaders;
  readonly records: readonly LogRecord[];
  readonly bytes: number;
}

/** Requests that the receiver refuses in the way of the specification. */
const badRequest: FakeResponse = { status: 400, body: '{"message":"the request is malformed"}' };

/**
 * A contract fake: a receiver of OTLP over HTTP that was written from the specification of OTLP 1.10, and not tested against another
 * client. It listens on 127.0.0.1. `test/security/audit/collector.long.test.ts` uses a real receiver.
 */
export class FakeOtlpReceiver {
  readonly requests: FakeRequest[] = [];
  /** The next responses. Without one, the receiver accepts all records. */
  readonly responses: FakeResponse[] = [];
  /** The numbers of all records in accepted requests. */
  readonly accepted: number[] = [];
  /** Whether the receiver refuses a request with these records. */
  refuses: (sequences: readonly number[]) => boolean = () => false;
  /** Whether requests get no response. */
  isSilent = false;
  readonly #firstRequest = Promise.withResolvers<void>();
  readonly #server: Server;

  private constructor(server: Server) {
    this.#server = server;
    server.on('request', (request: IncomingMessage, response: ServerResponse) => void this.#serve(request, response));
  }

  /** `tls` contains a certificate and its key as PEM. Without it, the receiver uses plain HTTP. */
  static async start(tls?: { readonly cert: Buffer; readonly key: Buffer }): Promise<FakeOtlpReceiver> {
    const server = tls === undefined ? createServer() : createSecureServer(tls);
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    return new FakeOtlpReceiver(server);
  }

  /** Resolves when the receiver has the first request. */
  get requested(): Promise<void> {
    return this.#firstRequest.promise;
  }

  get address(): string {
    return `${this.#server instanceof SecureServer ? 'https' : 'http'}://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  async close(): Promise<void> {
    this.#server.closeAllConnections();
    await new Promise((resolve) => this.#server.close(resolve));
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const chunks: Buffer[] = [];
    for await (const chunk of request) chunks.push(chunk as Buffer);
    this.#firstRequest.resolve();
    if (this.isSilent) return;
    const reply = this.#replyTo(request, Buffer.concat(chunks));
    if (reply === null) {
      request.socket.destroy();
      return;
    }
    response.writeHead(reply.status, { 'content-type': 'application/json', ...reply.headers }).end(reply.body ?? '{}');
  }

  #replyTo(request: IncomingMessage, body: Buffer): FakeResponse {
    const content = contentOf(request, body);
    if (content === null) return badRequest;
    this.requests.push({ headers: request.headers, ...content });
    const sequences = content.records.map(sequenceOf);
    if (this.refuses(sequences)) return badRequest;
    const planned = this.responses.shift();
    if (planned !== undefined) return planned;
    this.accepted.push(...sequences);
    return { status: 200 };
  }
}

/** Null if the request is not an `ExportLogsServiceRequest` in the JSON form of OTLP. */
function contentOf({ method, url, headers }: IncomingMessage, body: Buffer): Omit<FakeRequest, 'headers'> | null {
  if (method !== 'POST' || url !== '/v1/logs' || headers['content-type'] !== 'application/json') return null;
  const text = (headers['content-encoding'] === 'gzip' ? gunzipSync(body) : body).toString();
  const { resourceLogs } = JSON.parse(text) as {
    readonly resourceLogs: readonly { readonly scopeLogs: readonly { readonly logRecords: readonly LogRecord[] }[] }[];
  };
  const records = resourceLogs.flatMap(({ scopeLogs }) => scopeLogs.flatMap(({ logRecords }) => logRecords));
  // The JSON form has strings for 64-bit integers and numbers for enums.
  const isValid = records.every((record) => /^\d+$/.test(record.timeUnixNano) && Number.isInteger(record.severityNumber));
  return isValid ? { records, bytes: text.length } : null;
}

function sequenceOf({ attributes }: LogRecord): number {
  return Number(attributes.find(({ key }) => key === 'env_cli.sequence')?.value['intValue']);
}
