import { createServer, type RequestListener, type Server } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import type { AddressInfo, Socket } from 'node:net';

import type { TlsIdentity } from '../tls/tls-identity.ts';

/** The result of a health check and its reason. */
export interface HealthStatus {
  readonly ok: boolean;
  readonly why: string;
}

export interface HttpOptions {
  readonly host: string;
  readonly port: number;
  /** Serves HTTPS with the certificate of the member. Clients need no certificate. Null: HTTP. */
  readonly tls: TlsIdentity | null;
  readonly metrics: () => Promise<{ readonly contentType: string; readonly text: string }>;
  /** Liveness: if the check fails, a supervisor should restart the process. */
  readonly live: () => HealthStatus;
  /** Readiness: whether clients can send calls to this member. */
  readonly ready: () => HealthStatus;
}

export class HttpListener {
  readonly #server: Server;
  readonly #options: HttpOptions;

  constructor(options: HttpOptions) {
    this.#options = options;
    const limits = { requestTimeout: 10_000, maxHeaderSize: 8_192 };
    const handleRequest: RequestListener = (request, response) => {
      const respond = (code: number, text: string, contentType = 'text/plain; charset=utf-8'): void => {
        response.writeHead(code, { 'content-type': contentType }).end(text);
      };
      const respondWithStatus = ({ ok, why }: HealthStatus): void => respond(ok ? 200 : 503, `${why}\n`);
      if (request.method !== 'GET' && request.method !== 'HEAD') return respond(405, 'only GET is served here\n');
      switch ((request.url ?? '').split('?').at(0)!) {
        case '/livez':
          return respondWithStatus(options.live());
        case '/readyz':
          return respondWithStatus(options.ready());
        case '/metrics':
          options.metrics().then(
            ({ contentType, text }) => respond(200, text, contentType),
            () => respond(503, 'the metrics are not available at the moment\n'),
          );
          return undefined;
        default:
          return respond(404, 'served here: /metrics, /livez, /readyz\n');
      }
    };
    const { tls } = options;
    if (tls === null) {
      this.#server = createServer(limits, handleRequest);
      return;
    }
    const server = createSecureServer({ ...limits, cert: tls.material.cert, key: tls.material.key }, handleRequest);
    tls.onReloaded(({ cert, key }) => server.setSecureContext({ cert, key }));
    this.#server = server;
  }

  /** Calls `listener` with each TCP connection, before its handshake. */
  onConnection(listener: (socket: Socket) => void): void {
    this.#server.on('connection', listener);
  }

  /** Starts to listen and returns the port. */
  listen(): Promise<number> {
    return new Promise((resolve, reject) => {
      this.#server.once('error', reject);
      this.#server.listen(this.#options.port, this.#options.host, () => resolve((this.#server.address() as AddressInfo).port));
    });
  }

  close(): Promise<void> {
    return new Promise((resolve) => {
      this.#server.close(() => resolve());
      this.#server.closeAllConnections();
    });
  }
}
