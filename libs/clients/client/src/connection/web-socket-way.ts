// gRPC inside a WebSocket to the HTTP port (docs/decisions/0170-grpc-in-a-web-socket.md).

import type { Socket } from 'node:net';
import * as nodeTls from 'node:tls';

import type { HttpError } from '@env-cli/http';
import { destinationOf, type Proxy, proxyFor } from '@env-cli/http/proxy';
import type { WebSocketResponse } from '@env-cli/http/web-socket';
import { webSocketPath } from '@env-cli/wire';
import { CallCredentials, ChannelCredentials, type experimental } from '@grpc/grpc-js';

import { EnvCliError } from '../errors/error.ts';
import type { ConnectFailure } from './connect-failure.ts';
import { systemCas } from './system-cas.ts';
import { type TlsFiles, type TlsSettings, withTlsFiles } from './tls.ts';
import { causeOfRefusedUpgrade } from './upgrade-refusal.ts';

const names = { ca: 'caFile (--ca)', clientCertificate: 'certFile and keyFile (--cert, --key)' } as const;

/** A proxy can wait for its members longer than a client waits for the proxy. */
const noResponse: ConnectFailure = {
  problem: 'proxy',
  why: 'the proxy has accepted the connection, but no member has responded: check that one runs, and its port in the proxy',
};

/** The addresses whose certificates have needed the second attempt, with all CAs of the system. */
const ofSystemCa = new Set<string>();

/**
 * Replaces TLS for one channel. grpc-js opens a TCP connection to {@link firstHop}, and these credentials turn it into a WebSocket.
 * They are the experimental interface of grpc-js for other kinds of security.
 */
export class WebSocketWay extends ChannelCredentials {
  /** `host:port` of the server, or of the proxy in `HTTPS_PROXY`. */
  readonly firstHop: string;
  readonly proxy: Proxy | null;
  /** Why the last handshake failed. Null if none has. */
  failure: ConnectFailure | null = null;
  /** Why the present handshake has not ended. Null if that is not known. */
  delay: ConnectFailure | null = null;
  readonly #url: URL;
  readonly #files: TlsFiles;
  readonly #headers: () => Readonly<Record<string, string>>;
  readonly #sockets = new Set<Socket>();
  #context: nodeTls.SecureContext;
  /** Whether the CAs of the system count, and {@link #context} does not have them yet. */
  #lacksSystemCas: boolean;
  #holdsProcess = false;

  /** Throws INVALID_FIELD if the files of `tls`, the proxy or this version of Node.js cannot be used. */
  constructor(address: string, tls: TlsSettings | null, headers: () => Readonly<Record<string, string>>) {
    super();
    requireFixedHttp2();
    this.#url = new URL(webSocketPath, address);
    this.#headers = headers;
    try {
      this.proxy = proxyFor(this.#url, process.env);
    } catch (error) {
      throw new EnvCliError({ reason: 'INVALID_FIELD', message: (error as HttpError).message, next: 'Correct the variable.' });
    }
    const hop = this.proxy?.url ?? this.#url;
    this.firstHop = `${hop.hostname}:${destinationOf(hop).port}`;
    const trustsSystem = tls?.systemCas ?? !(tls?.caFile ?? tls?.ca);
    const usesSystemCas = trustsSystem && ofSystemCa.has(address);
    this.#lacksSystemCas = trustsSystem && !usesSystemCas;
    [this.#files, this.#context] = withTlsFiles(tls ?? {}, (files) => [files, contextOf(files, usesSystemCas)] as const);
  }

  /** grpc-js lets a process end while a connection has no call. It cannot do that through a WebSocket. */
  holdProcess(holds: boolean): void {
    this.#holdsProcess = holds;
    for (const socket of this.#sockets) socket[holds ? 'ref' : 'unref']();
  }

  override _isSecure(): boolean {
    return true;
  }

  override _equals(other: ChannelCredentials): boolean {
    return this === other;
  }

  override _createSecureConnector(): experimental.SecureConnector {
    const closed = new AbortController();
    return {
      waitForReady: () => Promise.resolve(),
      connect: async (socket) => ({ socket: await this.#upgrade(socket, closed.signal), secure: false }),
      getCallCredentials: () => CallCredentials.createEmpty(),
      destroy: () => closed.abort(),
    };
  }

  async #upgrade(given: Socket, signal: AbortSignal): Promise<Socket> {
    // grpc-js has removed its listener, and TLS takes the connection only in a later turn.
    given.on('error', () => undefined);
    const response = await this.#open(given, signal).catch((error: HttpError) => {
      if (!signal.aborted) this.failure = causeOf(error);
      throw error;
    });
    if (response.kind === 'refused') {
      this.failure = causeOfRefusedUpgrade(response);
      throw new Error('the WebSocket was refused');
    }
    const { stream, socket } = response;
    this.#sockets.add(socket.once('close', () => this.#sockets.delete(socket)));
    this.holdProcess(this.#holdsProcess);
    // grpc-js passes it to HTTP/2, which takes any stream.
    return stream as Socket;
  }

  async #open(socket: Socket, signal: AbortSignal): Promise<WebSocketResponse> {
    const { openWebSocket } = await import('@env-cli/http/web-socket');
    const [url, files] = [this.#url, this.#files];
    const onSent = (): void => void (this.delay = noResponse);
    const hasClientCertificate = Boolean(files.cert);
    const request = { url, headers: this.#headers(), env: process.env, hasClientCertificate, names, signal, onSent };
    const canRetry = this.#lacksSystemCas;
    try {
      return await openWebSocket({ ...request, secureContext: this.#context, socket });
    } catch (error) {
      // The first attempt has used the given CA, or the list of Node.js. That of the system takes much longer to load.
      if ((error as HttpError).failure !== 'untrusted-server' || !canRetry) throw error;
      const secureContext = contextOf(files, true);
      const response = await openWebSocket({ ...request, secureContext });
      this.#context = secureContext;
      this.#lacksSystemCas = false;
      ofSystemCa.add(url.origin);
      return response;
    }
  }
}

/** Earlier versions of Node.js can write to a stream after they have closed its HTTP/2 session. That fails an assertion, and ends the process. */
function requireFixedHttp2(): void {
  const [major = 0, minor = 0] = process.versions.node.split('.').map(Number);
  if (major > 20 || minor >= 11) return;
  throw new EnvCliError({
    reason: 'INVALID_FIELD',
    message: `an https:// address needs Node.js 20.11 or newer, and this is ${process.versions.node}`,
    next: 'Update Node.js, or use the gRPC addresses of the members.',
  });
}

function contextOf({ ca, cert, key }: TlsFiles, usesSystemCas: boolean): nodeTls.SecureContext {
  const trusted = usesSystemCas ? [...(ca ? [ca] : []), ...systemCas()] : (ca ?? undefined);
  return nodeTls.createSecureContext({ ca: trusted, cert: cert ?? undefined, key: key ?? undefined });
}

function causeOf({ failure, message: why }: HttpError): ConnectFailure {
  if (failure === 'untrusted-server') return { problem: 'tls', why, certificateRefused: true };
  if (failure === 'client-certificate') return { problem: 'client-certificate', why, certificateRefused: true };
  return { problem: failure === 'tls' ? 'tls' : failure === 'proxy' ? 'proxy' : 'other', why };
}
