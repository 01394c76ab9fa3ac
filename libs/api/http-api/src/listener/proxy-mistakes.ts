import type { IncomingHttpHeaders } from 'node:http';

import type { Caller } from '../backend.ts';
import { isFromOutside, type Site } from './guards.ts';

/**
 * A mistake that lets requests succeed, so that no client notices it.
 *
 * - `without-tls`: each caller has all rights.
 * - `untrusted`, `no-address`: audit records and limits count all callers as one.
 */
export type ProxyMistake = 'without-tls' | 'untrusted' | 'no-address';

/** Null if the proxy is set up correctly. Undefined if the request shows no sign of a reverse proxy. */
export function proxyMistakeIn(
  headers: IncomingHttpHeaders,
  { address }: Caller,
  { isProxy }: { readonly isProxy: boolean },
  { encryption }: Site,
): ProxyMistake | null | undefined {
  if (!isFromOutside(headers)) return undefined;
  if (encryption === 'none') return 'without-tls';
  if (!isProxy) return 'untrusted';
  return address.endsWith(':0') ? null : 'no-address';
}
