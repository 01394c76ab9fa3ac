/** What `env-cli-server restore` and `recover` report to a job of the command line. */
export interface ProgramResult {
  /** The lines for a person about the requests that a restore drops. */
  readonly droppedRequests?: readonly string[];
  /** Whether `recover` has failed because the directory has no cluster. */
  readonly lacksCluster?: boolean;
}

/** If this variable is set, the program prints its result. Members refuse unknown variables with `ENV_CLI_`. */
export const programResultVariable = 'ENVCLI_PRINT_RESULT';

const prefix = 'env-cli-result ';

export function programResultLine(result: ProgramResult): string {
  return `${prefix}${JSON.stringify(result)}\n`;
}

/** Null if the standard output has no result. */
export function programResultIn(stdout: string): ProgramResult | null {
  const line = stdout.split('\n').findLast((each) => each.startsWith(prefix));
  return line === undefined ? null : (JSON.parse(line.slice(prefix.length)) as ProgramResult);
}
