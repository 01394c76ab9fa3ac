/** The exit codes of the program. Scripts depend on them. */
export const exitCodes = {
  ok: 0,
  refused: 1,
  usage: 2,
  notFound: 3,
  conflict: 4,
  unavailable: 5,
  noLeader: 6,
  secretFound: 7,
} as const;

/** The text for 'env-cli help exit-codes' and docs/reference/cli.md. */
export const exitCodeMeanings: Readonly<Record<keyof typeof exitCodes, string>> = {
  ok: 'Success.',
  refused:
    'Refused: a value, name, limit or file is invalid (nothing was changed), a mirror needs an operator, or a check found a difference or a problem.',
  usage: 'Usage error: the command line is invalid. No request was sent to the cluster.',
  notFound: 'Not found: the environment, variable, link grant, schema, protection, request, mirror or context does not exist.',
  conflict: 'Conflict: the name already exists, or another client has changed the environment. Nothing was changed.',
  unavailable:
    'Unavailable: no member or mirror was ready in time, or the outcome of a write is unknown. The message says which.',
  noLeader:
    "No leader: 'env-cli cluster status' or 'env-cli doctor' reached members, but none of them is the leader or knows the leader.",
  secretFound: "Secret found: 'env-cli scan' has found a present or earlier secret.",
};

/** An error with an exit code. The message says what was wrong, where it was wrong, and what to do next. */
export class CliError extends Error {
  override readonly name = 'CliError';
  readonly exitCode: number;

  constructor(exitCode: number, message: string, options?: ErrorOptions) {
    super(message, options);
    this.exitCode = exitCode;
  }
}

export function usageError(message: string): CliError {
  return new CliError(exitCodes.usage, message);
}

export function refusedError(message: string, options?: ErrorOptions): CliError {
  return new CliError(exitCodes.refused, message, options);
}

/** An error whose problem can also appear within another message. */
export class ErrorWithAdvice extends CliError {
  /** The message without its advice. */
  readonly problem: string;

  constructor(exitCode: number, problem: string, advice: string, separator = '. ') {
    super(exitCode, `${problem}${separator}${advice}`);
    this.problem = problem;
  }
}

/** A refusal whose message says that the command has had no effect. */
export class WithoutEffectError extends CliError {
  /** The message without this statement, for a command that has had an effect in an earlier step. */
  readonly problem: string;

  constructor(problem: string, nothingWas: 'written' | 'changed', next = '') {
    const rest = next === '' ? '' : ` ${next}`;
    super(exitCodes.refused, `${problem}. Nothing was ${nothingWas}.${rest}`);
    this.problem = `${problem}.${rest}`;
  }
}

/** A write names a protected environment. A verb with `--request` replaces this error with the command that submits it. */
export class ProtectedError extends WithoutEffectError {
  readonly environment: string;

  constructor(environment: string) {
    super(`${environment} is protected, and changes only by an approved request`, 'written');
    this.environment = environment;
  }
}
