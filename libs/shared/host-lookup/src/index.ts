// Name lookups for gRPC connections.
//
// The resolver of grpc-js starts a lookup for each connection, and discards it with the connection. If lookups take longer than an attempt
// to connect may, no attempt succeeds, and lookups accumulate in the thread pool. glibc needs 5 s if its first name server is down.
//
// Longer attempts would delay the switch from an address that drops packets. A client cannot connect to addresses that it has looked up
// before, because a target of grpc-js cannot contain both IPv4 and IPv6 addresses.

import dns, { type LookupAddress } from 'node:dns';
import { isIP } from 'node:net';
import { experimental, Metadata, status } from '@grpc/grpc-js';

const scheme = 'env-cli-dns';

/** The result of a lookup that took this many milliseconds can be too late for the attempt that started it. */
const slowMs = 500;
/** Time in milliseconds for which such a result is kept for the next attempts. Other results are not kept, because addresses change. */
const keptMs = 10_000;

interface Lookup {
  /** Never rejects. Empty if the lookup failed. */
  readonly addresses: Promise<readonly LookupAddress[]>;
  isPending: boolean;
}

/** The pending and the kept lookups of this thread, by host name. */
const lookups = new Map<string, Lookup>();

/** Returns the target for a gRPC client of `host:port`. All such clients share their lookups. */
export function targetOf(address: string): string {
  // With this variable, a user has chosen another way to look up names.
  const isOwnResolver = process.env['GRPC_NODE_USE_ALTERNATIVE_RESOLVER'] === 'true';
  return isOwnResolver || hostNameOf(address) === null ? address : `${scheme}:${address}`;
}

/** Explains why there is no connection to `host:port`, if the lookup of its name is pending. Otherwise null. */
export function pendingLookupOf(address: string): string | null {
  const host = hostNameOf(address);
  return host !== null && lookups.get(host)?.isPending === true ? `the DNS lookup of ${host} has not finished` : null;
}

/** Resolves when a connection to `host:port` no longer has to wait for a slow lookup. */
export async function lookUpAhead(address: string): Promise<void> {
  if (targetOf(address) !== address) await lookupOf(hostNameOf(address)!).addresses;
}

/** The shared lookup, for connections without gRPC. Empty if it failed. */
export function addressesOfHost(host: string): Promise<readonly LookupAddress[]> {
  return lookupOf(host).addresses;
}

/** The names whose lookup is pending. A lookup cannot be cancelled, and the thread cannot exit before it has finished. */
export function pendingLookups(): ReadonlyMap<string, Promise<unknown>> {
  return new Map([...lookups].filter(([, { isPending }]) => isPending).map(([host, { addresses }]) => [host, addresses]));
}

/** Null for an IP address, and if the string is not `host:port`. */
function hostNameOf(address: string): string | null {
  const host = /^([^:/[\]]+):\d+$/.exec(address)?.[1];
  return host === undefined || isIP(host) !== 0 ? null : host;
}

function lookupOf(host: string): Lookup {
  const known = lookups.get(host);
  if (known !== undefined) return known;
  const startMs = performance.now();
  const end = (addresses: readonly LookupAddress[]): readonly LookupAddress[] => {
    lookup.isPending = false;
    if (addresses.length > 0 && performance.now() - startMs >= slowMs) setTimeout(() => lookups.delete(host), keptMs).unref();
    else lookups.delete(host);
    return addresses;
  };
  // An invalid name throws at once. `dns.Resolver` could be cancelled, but it ignores /etc/hosts and search domains.
  const found = Promise.resolve().then(() => dns.promises.lookup(host, { all: true }));
  const lookup: Lookup = { isPending: true, addresses: found.then(end, () => end([])) };
  lookups.set(host, lookup);
  return lookup;
}

/** Minimum time in milliseconds between two lookups for one client. grpc-js asks again immediately after each failed connection. */
const intervalMs = 1_000;

class SharingResolver implements experimental.Resolver {
  readonly #address: string;
  readonly #listener: experimental.ResolverListener;
  /** The request that waits for its turn or for its result. */
  #request: NodeJS.Timeout | null = null;
  #nextMs = 0;

  constructor({ path }: experimental.GrpcUri, listener: experimental.ResolverListener) {
    this.#address = path;
    this.#listener = listener;
  }

  static getDefaultAuthority({ path }: experimental.GrpcUri): string {
    return path;
  }

  updateResolution(): void {
    if (this.#request !== null) return;
    const waitMs = Math.max(0, this.#nextMs - performance.now());
    this.#request = setTimeout(() => void this.#resolve(), waitMs);
    if (waitMs > 0) this.#request.unref();
  }

  /** grpc-js also calls this for a channel that becomes idle, and uses the resolver again later. */
  destroy(): void {
    clearTimeout(this.#request ?? undefined);
    this.#request = null;
  }

  async #resolve(): Promise<void> {
    const request = this.#request;
    const host = hostNameOf(this.#address)!;
    const port = Number(this.#address.slice(host.length + 1));
    const addresses = await lookupOf(host).addresses;
    if (this.#request !== request) return;
    this.#request = null;
    this.#nextMs = performance.now() + intervalMs;
    const endpoints = addresses.map(({ address }) => ({ addresses: [{ host: address, port }] }));
    const failure = { code: status.UNAVAILABLE, details: `Name resolution failed for ${host}`, metadata: new Metadata() };
    this.#listener(endpoints.length > 0 ? { ok: true, value: endpoints } : { ok: false, error: failure }, {}, null, '');
    // grpc-js expects that a resolver repeats a failed lookup.
    if (endpoints.length === 0) this.updateResolution();
  }
}

experimental.registerResolver(scheme, SharingResolver);
