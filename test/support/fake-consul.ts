import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';

/** Connections that wait to be accepted. The system can have a lower limit. */
const backlog = 16_384;

interface Operation {
  readonly Verb: 'get' | 'cas';
  readonly Key: string;
  readonly Value?: string;
  readonly Index?: number;
}

interface Entry {
  readonly Key: string;
  /** Base64. */
  readonly Value: string;
  readonly ModifyIndex: number;
}

type Reply = readonly [status: number, body?: object];

/**
 * A fake of the calls to Consul that deliver an environment, written from https://developer.hashicorp.com/consul/api-docs/txn.
 * It lists no deeper folders and deletes nothing. Its user decides when it responds.
 */
export class FakeConsul {
  /** Number of requests that wait for their response, and the highest such number. */
  #inFlight = 0;
  inFlightMax = 0;
  requests = 0;
  /** Number of transactions that wrote keys. */
  #writes = 0;
  readonly #delay: (respond: () => void) => void;
  /** The entries by folder and key. */
  readonly #folders = new Map<string, Map<string, Entry>>();
  // Like Consul, the server keeps unused connections.
  readonly #server = createServer({ keepAliveTimeout: 0 }, (request, response) => this.#receive(request, response));

  /** `delay` is called for each request. */
  constructor(delay: (respond: () => void) => void) {
    this.#delay = delay;
  }

  /** Returns the URL. */
  async listen(): Promise<string> {
    await once(this.#server.listen({ port: 0, host: '127.0.0.1', backlog }), 'listening');
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  close(): void {
    this.#server.close().closeAllConnections();
  }

  /** Null: the key does not exist. */
  value(key: string): string | null {
    const entry = this.#entry(key);
    return entry === undefined ? null : Buffer.from(entry.Value, 'base64').toString();
  }

  #receive(request: IncomingMessage, response: ServerResponse): void {
    let text = '';
    request.on('data', (chunk: Buffer) => (text += chunk.toString()));
    request.on('end', () => {
      this.requests++;
      this.inFlightMax = Math.max(this.inFlightMax, ++this.#inFlight);
      this.#delay(() => {
        this.#inFlight--;
        const [status, body] = request.method === 'PUT' ? this.#transact(text) : this.#list(request.url!);
        response.statusCode = status;
        response.setHeader('content-type', 'application/json').setHeader('x-consul-index', this.#writes + 1);
        response.end(JSON.stringify(body));
      });
    });
  }

  #list(url: string): Reply {
    const folder = this.#folders.get(decodeURIComponent(url.slice('/v1/kv/'.length).split('?')[0]!));
    return folder === undefined ? [404] : [200, [...folder.keys()]];
  }

  #transact(text: string): Reply {
    const operations = (JSON.parse(text) as readonly { readonly KV: Operation }[]).map(({ KV }) => KV);
    const Errors = operations.flatMap(({ Verb, Key, Index }, OpIndex) => {
      const index = this.#entry(Key)?.ModifyIndex ?? 0;
      if (Verb === 'get') return index === 0 ? [{ OpIndex, What: `key "${Key}" doesn't exist` }] : [];
      return index === Index ? [] : [{ OpIndex, What: 'index is stale' }];
    });
    if (Errors.length > 0) return [409, { Results: null, Errors }];
    if (operations.some(({ Verb }) => Verb === 'cas')) this.#writes++;
    const Results = operations.map((each) => ({ KV: each.Verb === 'get' ? this.#entry(each.Key) : this.#write(each) }));
    return [200, { Results, Errors: null }];
  }

  #entry(key: string): Entry | undefined {
    return this.#folders.get(folderOf(key))?.get(key);
  }

  #write({ Key, Value = '' }: Operation): object {
    const folder = this.#folders.get(folderOf(Key)) ?? new Map<string, Entry>();
    this.#folders.set(folderOf(Key), folder.set(Key, { Key, Value, ModifyIndex: this.#writes }));
    return { Key, Value: null, ModifyIndex: this.#writes };
  }
}

function folderOf(key: string): string {
  return key.slice(0, key.lastIndexOf('/') + 1);
}
