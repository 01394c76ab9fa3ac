import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import type { AddressInfo, Server } from 'node:net';

import { refusedError } from '../errors/cli-error.ts';
import type { Address } from './address.ts';
import { errorReply, replyTo, type Site } from './routes.ts';
import type { SiteCertificate } from './site-certificate.ts';

const connectionsMax = 1024;
/** Maximum time that a client takes to send its request. */
const requestMsMax = 10_000;

export interface Listener {
  readonly url: string;
  /** Applies to new connections. */
  replaceCertificate(certificate: SiteCertificate): void;
  close(): void;
}

/** Serves a site by HTTP, or by HTTPS with a certificate. */
export async function listen(address: Address, site: Site, certificate: SiteCertificate | null = null): Promise<Listener> {
  const secure =
    certificate && createSecureServer({ ...certificate, requestTimeout: requestMsMax, handshakeTimeout: requestMsMax });
  const server = secure ?? createServer({ requestTimeout: requestMsMax });
  server.on('request', (request: IncomingMessage, response: ServerResponse) => void respond(request, response, site));
  return {
    url: `${secure === null ? 'http' : 'https'}://${await bind(server, address)}`,
    replaceCertificate: (next) => secure?.setSecureContext(next),
    close: () => server.close().closeAllConnections(),
  };
}

/** Starts a server, and returns its `host:port`. */
export async function bind(server: Server, { host, port }: Address): Promise<string> {
  server.maxConnections = connectionsMax;
  try {
    await once(server.listen(port, host.replaceAll(/[[\]]/g, '')), 'listening');
  } catch (error) {
    throw refusedError(
      `cannot listen on ${host}:${port} (${(error as NodeJS.ErrnoException).code}). Use a free port and an address of this machine`,
    );
  }
  return `${host}:${(server.address() as AddressInfo).port}`;
}

async function respond(request: IncomingMessage, response: ServerResponse, site: Site): Promise<void> {
  const left = new AbortController();
  response.once('close', () => left.abort());
  // The message of an unknown error could contain a value.
  const { status, body, headers } = await replyTo(request, site, left.signal).catch((error: Error) =>
    errorReply(500, 'internal', `the agent has a bug (${error.name})`),
  );
  response.writeHead(status, {
    'content-type': 'text/plain; charset=utf-8',
    ...(status !== 304 && { 'content-length': Buffer.byteLength(body) }),
    'cache-control': 'no-store',
    'x-content-type-options': 'nosniff',
    ...headers,
  });
  response.end(body);
}
