import type { ServerHttp2Session } from 'node:http2';

import type { CertificateIdentity } from '../../base/tls/certificate-identity.ts';
import type { TlsIdentity } from '../../base/tls/tls-identity.ts';
import { GrpcConnection } from './grpc-connection.ts';

/** What a call knows about its client from its HTTP/2 connection. */
export abstract class ConnectionCall {
  readonly #tls: TlsIdentity | null;

  constructor(tls: TlsIdentity | null) {
    this.#tls = tls;
  }

  /** Undefined after the call has ended. */
  protected abstract connection(): ServerHttp2Session | undefined;

  certificate(): CertificateIdentity | null {
    return this.#tls?.identityOf(this.connection()) ?? null;
  }

  clientAddress(): string {
    return GrpcConnection.of(this.connection())?.address ?? 'unknown';
  }

  noteCaller(name: string, isProven: boolean): void {
    GrpcConnection.of(this.connection())?.noteCaller(name, isProven);
  }
}
