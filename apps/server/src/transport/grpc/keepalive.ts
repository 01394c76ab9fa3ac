import type { ServerHttp2Session } from 'node:http2';

/** It also keeps a WebSocket open at a proxy, whose usual idle timeout is 60 s. */
export const pingIntervalMs = 30_000;
export const pingTimeoutMs = 10_000;
/** On a slow connection to the internet, a ping can wait behind a large message. */
export const webSocketPingTimeoutMs = 30_000;

/**
 * Closes the connection of a client that disappeared without closing it.
 *
 * Node.js sends no ping after GOAWAY. The keepalive of grpc-js takes that for a lost client, and would end the running calls.
 * From then on, only the keepalive of TCP detects a lost client.
 */
export function keepAlive(session: ServerHttp2Session, timeoutMs: number = pingTimeoutMs): void {
  const ping = (): void => {
    if (session.destroyed || session.closed) return;
    timer = setTimeout(() => session.destroy(), timeoutMs).unref();
    session.ping((error) => {
      if (error !== null) return;
      clearTimeout(timer);
      timer = setTimeout(ping, pingIntervalMs).unref();
    });
  };
  let timer = setTimeout(ping, pingIntervalMs).unref();
  session.once('close', () => clearTimeout(timer));
}
