/** Why a call has no response. */
export type HttpFailure =
  /** The name of the server has no address. */
  | 'name-lookup'
  /** The connection was refused or lost. */
  | 'connection'
  /** The proxy is not valid, cannot be reached, or does not connect to the server. */
  | 'proxy'
  /** The certificate of the server is not trusted, has expired, or is for another name. */
  | 'untrusted-server'
  /** The server requires a client certificate, or it refuses the one that it got. */
  | 'client-certificate'
  /** Another fault of TLS: the server has no TLS, or the own certificate or key cannot be used. */
  | 'tls'
  | 'timeout'
  /** The signal of the caller ended the call. */
  | 'aborted'
  /** The response exceeds its limit. */
  | 'too-large';

/** The names of the settings that a user can change. Messages propose them. */
export interface TlsSettingNames {
  /** Defaults to `NODE_EXTRA_CA_CERTS`. */
  readonly ca?: string;
  readonly clientCertificate?: string;
  readonly serverName?: string;
}

/** A call without a response. The message says what to do next. It contains no path, header, body or password. */
export class HttpError extends Error {
  override readonly name = 'HttpError';
  readonly failure: HttpFailure;
  /** The code of Node.js, such as `ECONNREFUSED`. */
  readonly code: string;

  constructor(failure: HttpFailure, code: string, message: string) {
    super(message);
    this.failure = failure;
    this.code = code;
  }
}
