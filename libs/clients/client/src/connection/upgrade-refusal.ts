import type { WebSocketResponse } from '@env-cli/http/web-socket';

import type { ConnectFailure } from './connect-failure.ts';

const messageLengthMax = 400;
const page = 'docs/operate/reverse-proxy.md';

const lasting = (why: string): ConnectFailure => ({ problem: 'proxy', why, isLasting: true });

/** Explains why a WebSocket was not opened. The response can come from a member, a proxy, a gateway or any other server. */
export function causeOfRefusedUpgrade({
  status,
  headers,
  body,
}: Extract<WebSocketResponse, { kind: 'refused' }>): ConnectFailure {
  const { reason, message } = refusalOfMember(body);
  if (reason !== '') return status === 503 || status === 429 ? { problem: 'proxy', why: message } : lasting(message);
  // Node.js responds in this way at a port that serves only HTTP/2.
  if (status === 403 && body.includes('ALPN Protocol')) return lasting('this is a gRPC port: write the address without https://');
  const gateway = 'set ENV_CLI_HEADERS to the headers with which it admits programs';
  if (status >= 300 && status < 400)
    return lasting(
      `the proxy redirects to ${originIn(headers.location)} (HTTP ${status}), as a login page in front of the member does: ${gateway}, or use that address`,
    );
  if ([200, 401, 403].includes(status))
    return lasting(
      `a login page or another program responds in place of the member (HTTP ${status}): check the address, or ${gateway}`,
    );
  if (status >= 502 && status <= 530)
    return {
      problem: 'proxy',
      why: `the proxy cannot reach a member (HTTP ${status}): check that one runs, and its port in the proxy. If the proxy connects without TLS, set http.plain_from_proxy`,
    };
  const why = `the proxy does not pass the request to a member (HTTP ${status}): check its routes, and that it allows WebSockets (${page})`;
  return status === 429 || status >= 500 ? { problem: 'proxy', why } : lasting(why);
}

/** Both are empty unless the body is an error of a member. */
function refusalOfMember(body: string): { readonly reason: string; readonly message: string } {
  try {
    const { reason, message } = JSON.parse(body) as Record<string, unknown>;
    if (typeof reason === 'string' && /^[A-Z_]+$/.test(reason) && typeof message === 'string')
      return { reason, message: message.slice(0, messageLengthMax).replaceAll(/[^ -~]/g, '?') };
  } catch {
    // A page of a proxy.
  }
  return { reason: '', message: '' };
}

/** The path and the query of a login page can be secret. */
function originIn(location = ''): string {
  return /^https?:\/\/[\w.:[\]-]{1,260}(?=[/?#]|$)/.exec(location)?.[0] ?? 'another page';
}
