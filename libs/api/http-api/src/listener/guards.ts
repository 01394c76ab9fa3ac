import type { IncomingHttpHeaders } from 'node:http';
import { isIP } from 'node:net';

import { refusal } from '../failure.ts';

/** How clients reach the listener. */
export interface Site {
  /** `proxy`: a trusted proxy ends TLS, and passes requests on as plain HTTP. */
  readonly encryption: 'own' | 'proxy' | 'none';
  readonly publicUrl: URL | null;
  /** The listener has no TLS, and its owner relies on loopback to keep other machines out. */
  readonly isLocalOnly: boolean;
}

/** No public name server can resolve these. Docker and Podman give the last two to the machine of a container. */
const localNames = ['localhost', 'host.docker.internal', 'host.containers.internal'];

function hostOf(headers: IncomingHttpHeaders): string {
  return String(headers[':authority'] ?? headers.host ?? '').toLowerCase();
}

/** A page can point its own name to this machine (DNS rebinding). With TLS, the browser then refuses the certificate. */
export function requireKnownHost(headers: IncomingHttpHeaders, { encryption, publicUrl }: Site): void {
  if (encryption !== 'none') return;
  const name = hostOf(headers).replace(/:\d+$/, '');
  if (localNames.includes(name) || name === publicUrl?.hostname || isIP(name.replace(/^\[(.*)\]$/, '$1')) !== 0) return;
  throw refusal(
    'REQUEST_REFUSED',
    `the header Host has an unknown name. Without TLS, use localhost, an IP address or ${publicUrl?.origin ?? 'the host of http.public_url'}`,
  );
}

export function requireSameOrigin(headers: IncomingHttpHeaders, { encryption, publicUrl }: Site): void {
  const scheme = encryption === 'none' ? 'http' : 'https';
  const { origin, 'sec-fetch-site': site = 'same-origin' } = headers;
  const isOwn = origin === undefined || origin === publicUrl?.origin || origin === `${scheme}://${hostOf(headers)}`;
  if (isOwn && site === 'same-origin') return;
  const next =
    publicUrl === null
      ? 'Behind a proxy, set http.public_url'
      : `Open the console at ${publicUrl.origin}. If that address is wrong, correct http.public_url`;
  throw refusal('REQUEST_REFUSED', `a browser can call the API only from the console of the same origin. ${next}`);
}

/** Traefik writes `wss` for a WebSocket. Each proxy of a chain can append its own value. */
const encryptedSchemes = /^(?:https|wss)(?: *, *(?:https|wss))*$/i;

/** Whether a reverse proxy has passed the request on. The sidecars of a service mesh set only `X-Forwarded-Proto: http`. */
export function isFromOutside(headers: IncomingHttpHeaders): boolean {
  const { 'x-forwarded-proto': scheme, 'x-forwarded-for': client, 'x-real-ip': realClient } = headers;
  return (client ?? realClient) !== undefined || (scheme !== undefined && encryptedSchemes.test(String(scheme)));
}

const withoutTls =
  'the member has no TLS, and trusts no proxy to end it. Set http.plain_from_proxy (docs/operate/reverse-proxy.md)';

function untrusted(host: string): string {
  return `the member does not trust ${host.replace(/^::ffff:(?=\d+\.)/, '')} as a proxy. If this is your proxy, add it to http.trusted_proxies`;
}

/** A port for plain HTTP from proxies serves nothing that came another way. `peer` is the other end of the connection. */
export function requireEncryptedWay(
  headers: IncomingHttpHeaders,
  peer: { readonly host: string; readonly isProxy: boolean },
  { encryption, publicUrl, isLocalOnly }: Site,
): void {
  if (isLocalOnly && isFromOutside(headers)) throw refusal('PROXY_MISCONFIGURED', withoutTls);
  if (encryption !== 'proxy') return;
  const scheme = headers['x-forwarded-proto']?.toString();
  if (peer.isProxy && encryptedSchemes.test(scheme ?? '')) return;
  const problem = !peer.isProxy
    ? untrusted(peer.host)
    : scheme === undefined
      ? 'the request has no header X-Forwarded-Proto. Let the proxy set it to https'
      : 'the header X-Forwarded-Proto says that the request was not encrypted. Let the proxy that ends TLS set it to https';
  throw refusal('PROXY_MISCONFIGURED', `${problem}. Clients must use ${publicUrl!.origin}`);
}

/** A client that reaches this port by itself has a better way, also for its certificate. */
export function requireGrpcProxy(
  headers: IncomingHttpHeaders,
  peer: { readonly host: string; readonly isProxy: boolean },
  site: Site,
): void {
  if (site.encryption === 'proxy') return requireEncryptedWay(headers, peer, site);
  if (site.encryption === 'own' && peer.isProxy) return;
  if (isFromOutside(headers))
    throw refusal('PROXY_MISCONFIGURED', site.encryption === 'none' ? withoutTls : untrusted(peer.host));
  const url = site.encryption === 'own' ? ', or give env-cli this address with https://' : '';
  throw refusal('PROXY_MISCONFIGURED', `this is an HTTP port. Use the gRPC port of the member, usually 7371${url}`);
}

/** A page of any site can open a WebSocket, and the browser adds its cookies and its certificate. Only browsers send `Origin`. */
export function requireProgramWithTls(headers: IncomingHttpHeaders, { encryption }: Site): void {
  if (headers.origin !== undefined)
    throw refusal('REQUEST_REFUSED', 'a browser cannot open this WebSocket. Send no header Origin');
  if (encryption === 'none') throw refusal('PROXY_MISCONFIGURED', withoutTls);
}
