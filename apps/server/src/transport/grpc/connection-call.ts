import type { ServerHttp2Session, ServerHttp2Stream } from 'node:http2';

import { type CertificateIdentity, noCertificate } from '../../base/tls/certificate-identity.ts';
import type { TlsIdentity } from '../../base/tls/tls-identity.ts';
import { GrpcConnection } from './grpc-connection.ts';

/** What a call knows about its client from its HTTP/2 connection. */
export abstract class ConnectionCall {
  readonly #tls: TlsIdentity | null;

  constructor(tls: TlsIdentity | null) {
    this.#tls = tls;
  }

  /** It has no session after the call has ended. */
  protected abstract stream(): ServerHttp2Stream;

  /** A WebSocket is encrypted, also at a member without TLS. Its caller needs a token, and cannot claim to be a member. */
  certificate(): CertificateIdentity | null {
    const stream = this.stream();
    if (GrpcConnection.isInWebSocket(stream)) return noCertificate;
    return this.#tls?.identityOf(stream.session as ServerHttp2Session | undefined) ?? null;
  }

  clientAddress(): string {
    return GrpcConnection.of(this.stream())?.address ?? 'unknown';
  }

  noteCaller(name: string, isProven: boolean): void {
    GrpcConnection.of(this.stream())?.noteCaller(name, isProven);
  }
}
