import type { ConnectionProblem } from '../errors/error.ts';

/** Why a connection failed. */
export interface ConnectFailure {
  readonly problem: ConnectionProblem;
  readonly why: string;
  /** One side rejected the certificate of the other. Another attempt would fail as well. */
  readonly certificateRefused?: true;
  /** The cause is a setting of a proxy or a member. A proxy can also respond in this way for a moment while it restarts. */
  readonly isLasting?: true;
}

/** The name of the diagnostics channel that gets the message of each attempt that was refused or lost. A retry would hide it. */
export const failedAttemptsChannel = 'env-cli.connect.failed';
