/** Exit codes of `env-cli-server`. docs/reference/configuration.md is generated from this table. */
export const exitCodes = {
  stopped: { code: 0, text: 'The member stopped gracefully after SIGTERM or SIGINT.' },
  failed: {
    code: 1,
    text: 'The member stopped because of a fault such as a full disk, or could not stop gracefully. The last line of the log names the cause.',
  },
  options: { code: 2, text: 'A flag, an environment variable or the configuration file is invalid.' },
  address: {
    code: 3,
    text: 'The member cannot bind to an address: the port is in use, or the address belongs to another machine.',
  },
  data: {
    code: 4,
    text: 'The data directory was refused. It is damaged, outdated, incomplete, in use, not writable, or belongs to another member or cluster.',
  },
  keys: {
    code: 5,
    text: 'The master key or a certificate cannot be used. It is missing, readable by other users, or belongs to another cluster.',
  },
} as const;

export type ExitReason = keyof typeof exitCodes;

/** A member cannot start. The message states the problem, the place and the next step. */
export class StartRefused extends Error {
  override readonly name = 'StartRefused';
  readonly reason: ExitReason;

  constructor(reason: ExitReason, message: string) {
    super(message);
    this.reason = reason;
  }
}
