import { once } from 'node:events';
import { type ClientRequest, request as requestPlain } from 'node:http';
import { Agent, type AgentOptions, request as requestSecure, type RequestOptions } from 'node:https';
import { isIPv6 } from 'node:net';
import type { Duplex } from 'node:stream';
import { connect as connectTls } from 'node:tls';

import { proxyFailureOf } from './diagnosis.ts';
import { destinationOf, type Proxy, type ProxyEnvironment, proxyFor } from './proxy.ts';

/** Time for a proxy to connect to the server. It is shorter than the limits of most calls, so that the error names the proxy. */
const tunnelMsMax = 8_000;

/** Time for a TLS handshake on an open connection. A request that gives up cannot close a socket that it has not received yet. */
const handshakeMsMax = 30_000;

/**
 * An agent for HTTPS that decides for each connection whether it leads through a proxy.
 *
 * With the option `socket`, it serves one request on this connection to the server or to the proxy.
 *
 * The option `proxyEnv` of Node.js knows no ranges in `NO_PROXY`, reads the response of a proxy without a limit, and is missing in Node.js 20.
 */
export class TunnelAgent extends Agent {
  readonly #env: ProxyEnvironment;
  readonly #opening = new Set<ClientRequest | Duplex>();

  constructor(env: ProxyEnvironment, options: AgentOptions) {
    super(options);
    this.#env = env;
  }

  override createConnection(
    options: RequestOptions,
    connected: (error: Error | null, socket: Duplex) => void,
  ): Duplex | undefined {
    const host = options.host ?? 'localhost';
    const authority = `${isIPv6(host) ? `[${host}]` : host}:${options.port}`;
    const fail = connected as (error: unknown) => void;
    // Node.js also calls this method for queued requests, where an exception would end the process.
    try {
      const proxy = options.socketPath === undefined ? proxyFor(`https://${authority}`, this.#env) : null;
      const { socket: given } = this.options;
      if (proxy === null && given === undefined) return super.createConnection(options) ?? undefined;
      const secure = (socket: Duplex): Promise<Duplex> =>
        this.#secured(socket, () => super.createConnection({ ...options, socket } as RequestOptions)!);
      const secured = proxy === null ? secure(given!) : this.#tunnel(proxy, host, authority).then(secure);
      secured.then((socket) => connected(null, socket), fail);
    } catch (error) {
      fail(error);
    }
    return undefined;
  }

  override destroy(): void {
    for (const each of this.#opening) each.destroy(Object.assign(new Error('the agent was closed'), { code: 'ECONNRESET' }));
    super.destroy();
  }

  async #tunnel(proxy: Proxy, host: string, authority: string): Promise<Duplex> {
    const { url, credentials } = proxy;
    const { host: proxyHost, port } = destinationOf(url);
    const headers = {
      host: authority,
      connection: 'keep-alive',
      ...(credentials !== null && { 'proxy-authorization': `Basic ${Buffer.from(credentials).toString('base64')}` }),
    };
    // Without a server name, Node.js would expect the name in the header `host` in the certificate of the proxy.
    const servername = /^[\d.]+$|:/.test(proxyHost) ? '' : proxyHost;
    const { socket: given } = this.options;
    const toProxy =
      given !== undefined && url.protocol === 'https:'
        ? await this.#secured(given, () => connectTls({ socket: given, host: proxyHost, servername })).catch((error: Error) => {
            throw proxyFailureOf(error, host, proxy);
          })
        : given;
    const way = toProxy === undefined ? { agent: false } : { createConnection: () => toProxy };
    const options = { host: proxyHost, port, servername, method: 'CONNECT', path: authority, headers, ...way };
    return await new Promise((resolve, reject) => {
      const request = (url.protocol === 'https:' ? requestSecure : requestPlain)(options);
      const timer = setTimeout(() => request.destroy(Object.assign(new Error(), { code: 'ETIMEDOUT' })), tunnelMsMax);
      this.#opening.add(request);
      request.on('close', () => {
        clearTimeout(timer);
        this.#opening.delete(request);
      });
      request.on('error', (error) => reject(proxyFailureOf(error, host, proxy)));
      request.on('connect', ({ statusCode = 0 }, socket) => {
        if (statusCode >= 200 && statusCode < 300) {
          resolve(socket);
          return;
        }
        socket.destroy();
        reject(proxyFailureOf(statusCode, host, proxy));
      });
      request.end();
    });
  }

  /**
   * Starts TLS on an open connection, and resolves after the handshake. Node.js 24.24 resets a request that gets a connected socket
   * with unread bytes, which a fast server's hello would be.
   *
   * This is not ideal, because a session ticket that arrives during the last step of the handshake has the same effect. Node.js has
   * no public way to detect it. The request has not been sent then.
   */
  async #secured(plain: Duplex, startTls: () => Duplex): Promise<Duplex> {
    let socket = plain;
    const timer = setTimeout(() => socket.destroy(Object.assign(new Error(), { code: 'ETIMEDOUT' })), handshakeMsMax);
    try {
      socket = startTls();
      this.#opening.add(socket);
      await once(socket, 'secureConnect');
      return socket;
    } catch (error) {
      plain.destroy();
      throw error;
    } finally {
      clearTimeout(timer);
      this.#opening.delete(socket);
    }
  }
}
