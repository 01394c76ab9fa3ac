/** Why a log cannot be opened or written. The codes are stable, because scripts and documentation refer to them. */
export type LogFileErrorCode =
  /** The log is missing. */
  | 'log-missing'
  /** The log belongs to another cluster, member or disk. */
  | 'log-foreign'
  /** The log has a format that this release does not support. */
  | 'log-format'
  /** Durable data is missing or has changed. */
  | 'log-damaged'
  /** There is no disk space to write or to preallocate. */
  | 'disk-full'
  /** The system reported an error on open, read, write or sync. */
  | 'io-error';

/**
 * The member cannot start with this log, or cannot continue to write it. The message says what is wrong, where, and what to do
 * next.
 *
 * The message never contains data from the log.
 */
export class LogFileError extends Error {
  override readonly name = 'LogFileError';
  readonly code: LogFileErrorCode;
  /** The affected file or directory. */
  readonly path: string;

  constructor(code: LogFileErrorCode, path: string, what: string, cause?: unknown) {
    super(
      `${path}: ${what}. ${lacksFiles(cause) ? raiseFileLimit : nextStep[code]}`,
      cause === undefined ? undefined : { cause },
    );
    this.code = code;
    this.path = path;
  }
}

const replaceMember =
  'Remove this member from the cluster, empty its data directory, and add a new member with an unused id. If the member returned with its old id but without its log, two leaders could be elected in one term.';

const nextStep: Record<LogFileErrorCode, string> = {
  'log-missing': `Start the member with its own data directory. If that directory is lost: ${replaceMember}`,
  'log-foreign': 'Start the member with its own data directory. Members cannot share a data directory.',
  'log-format': 'Start the member with the release that wrote the log, or a later one.',
  'log-damaged': `Check the disk. Do not delete log files manually, because votes and acknowledged writes would be lost. ${replaceMember}`,
  'disk-full': 'The member stops and acknowledges no further writes. Free space on this disk, then start the member again.',
  'io-error':
    'The member stops and acknowledges no further writes. Check the disk and its file system, then start the member again.',
};

const raiseFileLimit =
  'The member stops. Raise the limit on open files (ulimit -n, LimitNOFILE) or lower server.connections_max, then start the member again.';

function lacksFiles(cause: unknown): boolean {
  const code = (cause as { readonly code?: unknown } | undefined)?.code;
  return code === 'EMFILE' || code === 'ENFILE';
}

/** Converts a system error. */
export function systemError(doing: string, path: string, cause: unknown): LogFileError {
  if (cause instanceof LogFileError) return cause;
  const { code, message } = cause as { readonly code?: unknown; readonly message?: unknown };
  const full = code === 'ENOSPC' || code === 'EDQUOT';
  return new LogFileError(full ? 'disk-full' : 'io-error', path, `${doing} failed (${String(message ?? cause)})`, cause);
}
