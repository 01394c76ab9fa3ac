import type { ProxyMistake } from '@env-cli/http-api';
import { LRUCache } from 'lru-cache';

import { hostOf } from '../admission/client-address.ts';

const proxiesMax = 8;

/** A warning ends with a correct request of its proxy, or after this time without a wrong one. */
const warningMs = 3_600_000;

const allAsOne = 'Audit records and limits therefore count all its clients as one.';

const warnings = {
  'without-tls': () => ({
    kind: 'proxy-without-tls',
    description:
      'A reverse proxy passes requests to an HTTP port without TLS, where every caller has all rights. Set http.plain_from_proxy.',
  }),
  untrusted: (host) => ({
    kind: 'proxy-untrusted',
    description: `The proxy at ${host} is not trusted. ${allAsOne} If it is yours, add it to http.trusted_proxies.`,
  }),
  'no-address': (host) => ({
    kind: 'proxy-hides-clients',
    description: `The proxy at ${host} names no client. ${allAsOne} Let it set the header X-Forwarded-For.`,
  }),
} as const satisfies Record<ProxyMistake, (host: string) => object>;

/** The mistakes of the reverse proxies through which this member has recently served requests. */
export class ProxyWarnings {
  readonly #byHost = new LRUCache<string, { readonly host: string; readonly mistake: ProxyMistake; readonly atMs: number }>({
    max: proxiesMax,
  });
  readonly #log: (message: string) => void;
  readonly #logged = new Set<ProxyMistake>();

  constructor(log: (message: string) => void) {
    this.#log = log;
  }

  readonly note = (peerHost: string, mistake: ProxyMistake | null): void => {
    if (mistake === null) return void this.#byHost.delete(peerHost);
    const host = hostOf(`${peerHost}:0`);
    this.#byHost.set(peerHost, { host, mistake, atMs: performance.now() });
    if (!this.#logged.has(mistake)) this.#log(warnings[mistake](host).description);
    this.#logged.add(mistake);
  };

  current(): Record<'kind' | 'description' | 'command', string>[] {
    return [...this.#byHost.values()]
      .toReversed()
      .filter(({ atMs }) => performance.now() - atMs < warningMs)
      .map(({ host, mistake }) => ({ ...warnings[mistake](host), command: 'env-cli doctor' }));
  }
}
