import type { ServerHttp2Session } from 'node:http2';
import { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';

import type { Server } from '@grpc/grpc-js';
import { assert } from '@env-cli/support';

import { chainOf } from './certificate-chain.ts';
import { type Authorities, type CertificateIdentity, identityIn, noCertificate } from './certificate-identity.ts';
import { type CertificateUse, ClientCertificates } from './client-certificates.ts';

/** A connection with HTTP/2 or with HTTP/1.1. */
export type InboundConnection = ServerHttp2Session | Socket;

/** What the certificate of a connection proves. */
interface ConnectionTrust {
  readonly identity: CertificateIdentity;
  /** The CAs by which the identity was determined. */
  readonly authorities: Authorities;
  readonly use: CertificateUse | null;
}

/** The certificates that clients have used after `sinceMs`. `open` has those with an open connection. */
export interface ClientUses {
  readonly uses: readonly CertificateUse[];
  readonly open: ReadonlySet<CertificateUse>;
  readonly sinceMs: number;
}

/**
 * The open TLS connections to the servers of this process. A handshake verifies a certificate only once, but a connection can
 * stay open for months. This class closes connections whose certificate has expired or whose CA is no longer trusted.
 */
export class InboundConnections {
  readonly #servers = new Set<() => Iterable<InboundConnection>>();
  readonly #trust = new WeakMap<InboundConnection, ConnectionTrust>();
  readonly #clients = new ClientCertificates(Date.now());
  readonly #ended: (message: string) => void;

  /** `ended` receives a log message for each closed connection. */
  constructor(ended: (message: string) => void) {
    this.#ended = ended;
  }

  /** Adds the connections of a server. When a connection is closed, its calls end. */
  guard(server: Server): void {
    assert(sessionsOf(server) instanceof Map, 'grpc-js keeps the sessions of a server in a map');
    this.guardConnections(() => sessionsOf(server).keys());
  }

  /** Like {@link guard}, for a server that lists its connections. */
  guardConnections(connections: () => Iterable<InboundConnection>): void {
    this.#servers.add(connections);
  }

  /** Returns what the certificate of a connection proves. It is parsed once, not for each call. */
  identityOf(session: InboundConnection, authorities: Authorities): CertificateIdentity {
    const known = this.#trust.get(session);
    if (known?.authorities === authorities) return known.identity;
    const current = identityAt(session, authorities);
    // Calls in progress keep the identity with which they began. If the new CAs do not vouch for it, the connection has to end.
    const isSame = known === undefined || known.identity.principal === current.principal;
    const identity = isSame ? current : { ...known.identity, trustedUntilMs: 0 };
    this.#trust.set(session, { identity, authorities, use: known?.use ?? this.#clients.note(identity, Date.now()) });
    return identity;
  }

  /** Closes connections that are no longer trusted, and notes the use of each certificate. */
  closeUntrusted(authorities: Authorities, nowMs: number): void {
    for (const [session, { principal, unprovenName, trustedUntilMs }] of this.#all(authorities)) {
      const { use } = this.#trust.get(session)!;
      if (use !== null) use.lastUseMs = nowMs;
      if (nowMs <= trustedUntilMs) continue;
      const why = trustedUntilMs === 0 ? 'its certificate was not signed by a trusted CA' : 'its certificate has expired';
      session.destroy();
      this.#ended(`a connection of ${principal ?? unprovenName ?? 'a client without a name'} was closed: ${why}`);
    }
  }

  /**
   * Returns the earliest expiry time of the certificates of connected members or clients, in milliseconds since 1970. Null if
   * there are none. SPIFFE certificates do not count, because they last only hours and are renewed automatically.
   */
  firstEndMs(of: 'members' | 'clients', authorities: Authorities): number | null {
    let firstMs = Infinity;
    for (const [, { memberId, principal, trustedUntilMs }] of this.#all(authorities)) {
      if ((memberId !== null) !== (of === 'members') || principal?.startsWith('spiffe:') === true) continue;
      firstMs = Math.min(firstMs, trustedUntilMs);
    }
    return firstMs === Infinity ? null : firstMs;
  }

  clientUses(authorities: Authorities, nowMs: number): ClientUses {
    const open = new Set([...this.#all(authorities)].flatMap(([session]) => this.#trust.get(session)!.use ?? []));
    for (const use of open) use.lastUseMs = nowMs;
    return { ...this.#clients.recent(nowMs), open };
  }

  /** The connections with a certificate of a trusted CA. */
  *#all(authorities: Authorities): Generator<readonly [InboundConnection, CertificateIdentity]> {
    for (const connections of this.#servers) {
      for (const session of connections()) {
        const identity = this.identityOf(session, authorities);
        if (!session.destroyed && identity.hasCertificate) yield [session, identity];
      }
    }
  }
}

/**
 * This is not ideal because grpc-js keeps its connections in a private field. A check for each call would parse a certificate for
 * each call and would miss silent streams. A separate listener in front of grpc-js would have to repeat the work of `bindAsync`.
 * grpc-js fills the field only while channelz is on, which is its default.
 */
function sessionsOf(server: Server): Map<ServerHttp2Session, unknown> {
  return server['sessions'] as Map<ServerHttp2Session, unknown>;
}

function identityAt(session: InboundConnection, authorities: Authorities): CertificateIdentity {
  // A destroyed session has no socket.
  const socket = session.destroyed ? null : session instanceof Socket ? session : session.socket;
  if (!(socket instanceof TLSSocket)) return noCertificate;
  const shown = socket.getPeerCertificate(true);
  if (socket.authorized) return identityIn(shown, chainOf(shown), authorities);
  // The server may accept clients without a trusted certificate. The end of an expired one only explains the refusal of calls.
  const endMs = Date.parse(shown.valid_to);
  return endMs <= Date.now() ? { ...noCertificate, endMs } : noCertificate;
}
