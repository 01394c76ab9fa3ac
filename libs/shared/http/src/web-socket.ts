import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { SecureContext } from 'node:tls';

import { diagnosisOf } from './diagnosis.ts';
import type { TlsSettingNames } from './http-error.ts';
import { destinationOf, type ProxyEnvironment, proxyFor } from './proxy.ts';
import { TunnelAgent } from './tunnel-agent.ts';
import { streamOfWebSocket, webSocketOptions } from './web-socket-stream.ts';

/** The start of a refusal is enough to name its cause. */
const refusalBytesMax = 4 * 1024;

export interface WebSocketRequest {
  /** With the scheme `https`. */
  readonly url: URL;
  readonly headers: Readonly<Record<string, string>>;
  readonly env: ProxyEnvironment;
  readonly secureContext: SecureContext;
  readonly hasClientCertificate: boolean;
  readonly names: TlsSettingNames;
  /** A TCP connection to the server, or to the proxy that `env` names for it. Without it, a new one is opened. */
  readonly socket?: Socket;
  /** Ends the handshake. An open WebSocket stays. */
  readonly signal: AbortSignal;
  /** Is called when TLS is established and the request has been sent. */
  readonly onSent?: () => void;
}

export type WebSocketResponse =
  | { readonly kind: 'open'; readonly stream: Duplex; readonly socket: Socket }
  | { readonly kind: 'refused'; readonly status: number; readonly headers: IncomingHttpHeaders; readonly body: string };

/** Follows no redirect. Rejects with an `HttpError` if there is no response. */
export async function openWebSocket(request: WebSocketRequest): Promise<WebSocketResponse> {
  const { url, headers, env, secureContext, hasClientCertificate, names, socket, signal, onSent } = request;
  // A program that has no such address never loads the package.
  const { WebSocket } = await import('ws');
  const agent = new TunnelAgent(env, { secureContext, ...(socket && { socket }) });
  const call = { host: destinationOf(url).host, proxy: proxyFor(url, env), hasClientCertificate, names };
  let opening: InstanceType<typeof WebSocket> | undefined;
  const end = (): void => {
    if (opening?.readyState === WebSocket.OPEN) return;
    opening?.terminate();
    agent.destroy();
  };
  signal.addEventListener('abort', end);
  try {
    return await new Promise<WebSocketResponse>((resolve, reject) => {
      signal.throwIfAborted();
      const webSocket = new WebSocket(url, { ...webSocketOptions, agent, headers, finishRequest: (sent) => sent.end(onSent) });
      opening = webSocket;
      webSocket.on('error', reject);
      webSocket.once('upgrade', (response) =>
        webSocket.once('open', () => resolve({ kind: 'open', stream: streamOfWebSocket(webSocket), socket: response.socket })),
      );
      webSocket.once('unexpected-response', (_, response) => resolve(refusalIn(response)));
    });
  } catch (error) {
    throw diagnosisOf(error, call);
  } finally {
    signal.removeEventListener('abort', end);
    end();
  }
}

function refusalIn(response: IncomingMessage): Promise<WebSocketResponse> {
  const { statusCode: status = 0, headers } = response;
  let body = '';
  return new Promise((resolve) => {
    const end = (): void => resolve({ kind: 'refused', status, headers, body });
    response.setEncoding('utf8').on('error', end).on('close', end);
    response.on('data', (text: string) => {
      body = (body + text).slice(0, refusalBytesMax);
      if (body.length === refusalBytesMax) end();
    });
  });
}
