import { homeOfferedBy, reasonTable, type Reason, type StatusName } from '@env-cli/wire';

/** Structured details of an error. Never contains the value of a secret. */
export interface ErrorDetails {
  /** Metadata of the reason, for example `environment`, `current_revision` or `limit`. */
  readonly metadata: Readonly<Record<string, string>>;
  /** Invalid fields of the request, for example `operations[0].set.variables[1].name`. */
  readonly violations: readonly { readonly field: string; readonly description: string }[];
  /** Conditions of a write that do not hold. */
  readonly preconditions: readonly { readonly type: string; readonly subject: string; readonly description: string }[];
  /** Delay in milliseconds that the cluster suggests before another attempt; null if it suggests none. */
  readonly retryAfterMs: number | null;
}

/** The details of an error without details. */
export const noDetails: ErrorDetails = { metadata: {}, violations: [], preconditions: [], retryAfterMs: null };

/**
 * Why a connection failed:
 *
 * - `dns`: the host name cannot be resolved, or its lookup has not finished.
 * - `tls-required`: the member uses TLS, and the client does not.
 * - `certificate-required`: the member requires a client certificate.
 * - `client-certificate`: the member has rejected the certificate of the client.
 * - `member-certificate-expired`: the certificate of the member, or that of its CA, has expired.
 * - `tls`: another problem of the handshake.
 * - `proxy`: a proxy does not pass the WebSocket of an `https://` address on, or the member refuses it or does not respond.
 * - `other`: for example a closed port, or no response.
 */
export type ConnectionProblem =
  | 'dns'
  | 'tls-required'
  | 'certificate-required'
  | 'client-certificate'
  | 'member-certificate-expired'
  | 'tls'
  | 'proxy'
  | 'other';

/** The last attempt to connect to an address. */
export interface FailedConnection {
  readonly address: string;
  readonly problem: ConnectionProblem;
  /** The address and its problem, for a person. */
  readonly message: string;
}

interface EnvCliErrorOptions {
  readonly reason: Reason;
  /** The problem and its location. */
  readonly message: string;
  readonly code?: StatusName;
  readonly details?: ErrorDetails;
  readonly next?: string;
  readonly outcomeUnknown?: boolean;
  readonly cause?: unknown;
  readonly failedConnections?: readonly FailedConnection[];
}

/** The only error that this client throws. Branch on {@link EnvCliError.reason}. */
export class EnvCliError extends Error {
  override readonly name = 'EnvCliError';
  /** The reason, from a closed set. */
  readonly reason: Reason;
  /** The gRPC status, or the closest status for an error that the client raised. */
  readonly code: StatusName;
  readonly details: ErrorDetails;
  /** What to do next, in one sentence. */
  readonly next: string;
  /** Whether the change may have been executed. False: it was not executed. */
  readonly outcomeUnknown: boolean;
  /** If the client could not connect: the addresses that it has tried. Otherwise empty. */
  readonly failedConnections: readonly FailedConnection[];

  constructor(options: EnvCliErrorOptions) {
    super(options.message, options.cause === undefined ? undefined : { cause: options.cause });
    const entry = reasonTable[options.reason];
    this.reason = options.reason;
    this.code = options.code ?? entry.code;
    this.details = options.details ?? noDetails;
    this.next = options.next ?? entry.next;
    this.outcomeUnknown = options.outcomeUnknown ?? false;
    this.failedConnections = options.failedConnections ?? [];
  }

  /** After `NOT_HOME`: the value of the option `home` with which the region forwards the call. Otherwise undefined. */
  get offeredHome(): string | undefined {
    return homeOfferedBy(this.reason, this.details.metadata);
  }
}
