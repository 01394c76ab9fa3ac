import { once } from 'node:events';
import { createServer, type IncomingMessage, request, type Server } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import { type AddressInfo, connect } from 'node:net';
import { type Duplex, pipeline } from 'node:stream';

/** An HTTP proxy on loopback. It resolves no name: each call goes to its port on 127.0.0.1, so no call leaves the machine. */
export class TestProxy {
  /** `host:port` of each tunnel, and the URL of each call without TLS. */
  readonly reached: string[] = [];
  /** The header `Proxy-Authorization` of each call that has one. */
  readonly authorizations: string[] = [];
  /** The status with which the proxy refuses all calls. Null: it passes them on. */
  refusal: number | null = null;
  readonly #server: Server;
  readonly #scheme: string;
  readonly #tunnels = new Set<Duplex>();

  /** With `tls`, clients reach the proxy itself over TLS. */
  static async start(tls?: { readonly cert: string; readonly key: string }): Promise<TestProxy> {
    const proxy = tls === undefined ? new TestProxy(createServer(), 'http') : new TestProxy(createSecureServer(tls), 'https');
    await once(proxy.#server.listen(0, '127.0.0.1'), 'listening');
    return proxy;
  }

  private constructor(server: Server, scheme: string) {
    this.#server = server;
    this.#scheme = scheme;
    server.on('connect', (incoming, client) => this.#tunnel(incoming, client));
    server.on('request', (incoming, response) => {
      this.#record(incoming);
      if (this.refusal !== null) {
        response.writeHead(this.refusal).end();
        return;
      }
      const { port, pathname, search } = new URL(incoming.url ?? '');
      const { method, headers } = incoming;
      const outgoing = request({ host: '127.0.0.1', port, path: pathname + search, method, headers, agent: false }, (answer) =>
        pipeline(answer, response.writeHead(answer.statusCode ?? 502, answer.headers), () => {}),
      );
      incoming.pipe(outgoing.on('error', () => response.destroy()));
    });
  }

  get url(): string {
    return `${this.#scheme}://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  /** Variables that send all calls through this proxy, also those for loopback addresses. */
  get env(): Readonly<Record<string, string>> {
    return { HTTPS_PROXY: this.url, HTTP_PROXY: this.url, NO_PROXY: '<-loopback>' };
  }

  close(): void {
    for (const tunnel of this.#tunnels) tunnel.destroy();
    this.#server.close().closeAllConnections();
  }

  #tunnel(incoming: IncomingMessage, client: Duplex): void {
    this.#record(incoming);
    this.#tunnels.add(client.on('error', () => {}).on('close', () => this.#tunnels.delete(client)));
    if (this.refusal !== null) return void client.end(`HTTP/1.1 ${this.refusal} Refused\r\ncontent-length: 0\r\n\r\n`);
    const upstream = connect(Number(incoming.url?.split(':').at(-1)), '127.0.0.1', () => client.write('HTTP/1.1 200 OK\r\n\r\n'));
    // Either side may end the connection at any time, and then the other one ends as well.
    pipeline(client.setMaxListeners(20), upstream, client, () => {});
  }

  #record({ url = '', headers }: IncomingMessage): void {
    this.reached.push(url);
    if (headers['proxy-authorization'] !== undefined) this.authorizations.push(headers['proxy-authorization']);
  }
}
