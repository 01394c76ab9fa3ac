import { HttpError } from './http-error.ts';
import { type Destination, isExcluded } from './no-proxy.ts';

/** Environment variables. Only `HTTPS_PROXY`, `HTTP_PROXY` and `NO_PROXY` are read, in upper and in lower case. */
export type ProxyEnvironment = Readonly<Record<string, string | undefined>>;

export interface Proxy {
  /** Can contain a password. Messages show only its `origin`. */
  readonly url: URL;
  /** `user:password`, decoded. Null: the proxy needs none. */
  readonly credentials: string | null;
  /** The variable that names the proxy. */
  readonly variable: string;
}

/**
 * The proxy for a URL, by the rules in docs/operate/operating.md#outgoing-proxy. Null: the server is reached directly.
 *
 * Throws {@link HttpError} (`proxy`) if the variable that applies is not valid, because a call must not bypass a proxy silently.
 */
export function proxyFor(url: string | URL, env: ProxyEnvironment): Proxy | null {
  const target = typeof url === 'string' ? new URL(url) : url;
  const variable = (target.protocol === 'https:' ? ['https_proxy', 'HTTPS_PROXY'] : ['http_proxy', 'HTTP_PROXY']).find(
    (name) => (env[name] ?? '').trim() !== '',
  );
  if (variable === undefined) return null;
  const destination = destinationOf(target);
  if (isExcluded(destination, `${env['no_proxy'] ?? ''},${env['NO_PROXY'] ?? ''}`)) return null;
  const proxy = parsed(env[variable]!.trim());
  if (proxy !== null) return { ...proxy, variable };
  const problem = `${variable} is not the URL of an HTTP proxy, such as http://proxy.example.com:3128`;
  throw new HttpError('proxy', 'ERR_PROXY_INVALID_CONFIG', `${problem}: correct it, or add ${destination.host} to NO_PROXY`);
}

export function destinationOf({ hostname, port, protocol }: URL): Destination {
  return { host: hostname.replace(/^\[|\]$/g, ''), port: Number(port || (protocol === 'https:' ? 443 : 80)) };
}

function parsed(value: string): Omit<Proxy, 'variable'> | null {
  try {
    const url = new URL(value.includes('://') ? value : `http://${value}`);
    if (url.protocol !== 'http:' && url.protocol !== 'https:') return null;
    const credentials = `${decodeURIComponent(url.username)}:${decodeURIComponent(url.password)}`;
    return { url, credentials: credentials === ':' ? null : credentials };
  } catch {
    return null;
  }
}
