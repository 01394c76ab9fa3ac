import { once } from 'node:events';
import { type IncomingMessage, type OutgoingHttpHeaders, request, type ServerResponse } from 'node:http';
import { createServer, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { type Duplex, pipeline } from 'node:stream';

import { selfSigned } from '@env-cli/http/testing';

import { useFolder, writeIn } from '../../kit/folder.ts';
import { closedAtEnd } from '../../kit/lifetime.ts';

/** A reverse proxy on loopback that ends TLS, and whose mistakes a test chooses. Other suites run nginx, Caddy and Traefik. */
export class FakeProxy {
  /** The file of its certificate, which is its own CA. */
  readonly caFile: string;
  /** The HTTP port of a member on 127.0.0.1. */
  upstreamPort = 0;
  /** They replace the headers that the proxy passes on. Undefined removes one. */
  headers: OutgoingHttpHeaders = {};
  /** The loopback address from which the proxy connects. */
  localAddress = '127.0.0.1';
  /** Returns the bytes of a response in place of the member's, or null. It sees upgrades and ordinary requests. */
  gateway: (request: IncomingMessage) => string | null = () => null;
  readonly #certificate = selfSigned('DNS:localhost,IP:127.0.0.1');
  readonly #server: Server;
  readonly #sockets = new Set<Duplex>();

  /** It ends with the running test, block or file. */
  static async start(): Promise<FakeProxy> {
    const proxy = closedAtEnd(new FakeProxy());
    await once(proxy.#server.listen(0, '127.0.0.1'), 'listening');
    return proxy;
  }

  private constructor() {
    const certificate = this.#certificate;
    this.caFile = writeIn(useFolder(), 'proxy.pem', certificate.cert);
    this.#server = createServer(certificate, (incoming, response) => this.#pass(incoming, response));
    this.#server.on('upgrade', (incoming, client) => this.#upgrade(incoming, client));
    this.#server.on('connection', (socket) => this.#sockets.add(socket.once('close', () => this.#sockets.delete(socket))));
  }

  get url(): string {
    return `https://localhost:${(this.#server.address() as AddressInfo).port}`;
  }

  /** Ends all connections, as a restart does. */
  cut(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  /** Restarts like Traefik, which shows a certificate of its own until it has loaded its files. Resolves after a client has seen that. */
  async restartWithOtherCertificate(): Promise<void> {
    this.#server.setSecureContext(selfSigned('DNS:default.test'));
    this.cut();
    const [socket] = (await once(this.#server, 'connection')) as [Duplex];
    await new Promise((resolve) => socket.once('close', resolve));
    this.#server.setSecureContext(this.#certificate);
  }

  close(): void {
    this.#server.close();
    this.cut();
  }

  #requestFor({ method, url: path, headers: own, socket }: IncomingMessage): ReturnType<typeof request> {
    const all = { ...own, 'x-forwarded-for': socket.remoteAddress, 'x-forwarded-proto': 'https', ...this.headers };
    const headers = Object.fromEntries(Object.entries(all).filter(([, value]) => value !== undefined));
    const { upstreamPort: port, localAddress } = this;
    return request({ host: '127.0.0.1', port, localAddress, method, path, headers, agent: false });
  }

  #pass(incoming: IncomingMessage, response: ServerResponse): void {
    const own = this.gateway(incoming);
    if (own !== null) return void incoming.resume().on('end', () => incoming.socket.end(own));
    const outgoing = this.#requestFor(incoming).on('error', () => response.destroy());
    outgoing.on('response', (sent) => {
      // A browser can close its connection before the response, and a pipeline would then throw.
      if (response.destroyed) sent.destroy();
      else pipeline(sent, response.writeHead(sent.statusCode!, sent.headers), () => {});
    });
    incoming.pipe(outgoing);
  }

  #upgrade(incoming: IncomingMessage, client: Duplex): void {
    client.on('error', () => {});
    const own = this.gateway(incoming);
    if (own !== null) return void client.end(own);
    const outgoing = this.#requestFor(incoming);
    outgoing.on('error', () => client.end('HTTP/1.1 502 Bad Gateway\r\ncontent-length: 0\r\n\r\n'));
    outgoing.on('response', (sent) => {
      client.write(headOf(sent));
      pipeline(sent, client, () => {});
    });
    outgoing.on('upgrade', (sent, member, head) => {
      client.write(Buffer.concat([Buffer.from(headOf(sent)), head]));
      member.setNoDelay().on('error', () => {});
      client.on('close', () => member.destroy()).pipe(member);
      member.on('close', () => client.end()).pipe(client);
    });
    outgoing.end();
  }
}

function headOf({ statusCode, headers }: IncomingMessage): string {
  const lines = Object.entries(headers).map(([name, value]) => `${name}: ${String(value)}\r\n`);
  return `HTTP/1.1 ${statusCode} -\r\n${lines.join('')}\r\n`;
}
