import { type ChannelCredentials, credentials, type Server, ServerCredentials } from '@grpc/grpc-js';

/** An incoming call, reduced to the certificate of the caller. */
export interface SecuredCall {
  getAuthContext(): { readonly sslPeerCertificate?: { readonly subjectaltname?: string | undefined } };
}

/** How members authenticate each other. */
export interface PeerSecurity {
  readonly server: ServerCredentials;
  /** Credentials for a new connection. The other side must show the certificate of this member. */
  dial(memberId: number): ChannelCredentials;
  /** The member id in the caller's certificate; null if it names no member; undefined if certificates are not used. */
  callerOf(call: SecuredCall): number | null | undefined;
  /** Closes incoming connections whose certificate is no longer valid. */
  guard(server: Server): void;
  /** Why an open connection with these credentials is no longer trusted; null if it is. */
  untrustedReason(dialed: ChannelCredentials): string | null;
}

/** No authentication: members trust the id in a hello. */
export const noSecurity: PeerSecurity = {
  server: ServerCredentials.createInsecure(),
  dial: () => credentials.createInsecure(),
  callerOf: () => undefined,
  guard: () => undefined,
  untrustedReason: () => null,
};
