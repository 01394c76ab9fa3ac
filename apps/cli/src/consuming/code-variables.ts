import { loadsCode } from '@env-cli/editing';
import type { RevealedVariable } from '@env-cli/formats';
import { shellWord } from '@env-cli/support';

import { CliError, refusedError } from '../errors/cli-error.ts';
import type { CodeVariableFlags } from './code-variable-options.ts';

/** The options, and their names for messages. */
export interface CodeVariableRule extends CodeVariableFlags {
  /** `variables`: the program has no command line, as in AWS Lambda. `export`: the verb has no such options. Defaults to `flags`. */
  readonly setBy?: 'flags' | 'variables' | 'export';
}

/**
 * Returns a warning if variables can make a program load code, or null. Throws instead if the rule refuses them.
 *
 * The default is a warning, because many environments set NODE_OPTIONS or PYTHONPATH on purpose.
 * Both messages list all names, so that an expected name cannot hide another one.
 */
export function checkCodeVariables(
  environment: string,
  variables: readonly RevealedVariable[],
  { allowCodeVariables: allowed = [], refuseCodeVariables = false, setBy = 'flags' }: CodeVariableRule,
): string | null {
  const names = variables.filter(({ name, value }) => loadsCode(name, value) && !allowed.includes(name)).map(({ name }) => name);
  if (names.length === 0) return null;
  const list = shellWord([...allowed, ...names].join(','));
  const allow = {
    flags: `use --allow-code-variables ${list}`,
    export: `use 'env-cli export' with --allow-code-variables ${list}`,
    variables: `set ENV_CLI_ALLOW_CODE_VARIABLES=${list}`,
  }[setBy];
  const finding = `${environment} sets ${names.join(', ')}, which can make a program load code`;
  if (!refuseCodeVariables) return `${finding} (if expected, ${allow}).`;
  throw refusedError(
    `refused: ${finding}. If you expect this, ${allow}. Otherwise check 'env-cli history ${shellWord(environment)}'.`,
  );
}

/** The warning or the refusal of {@link checkCodeVariables}, for a log. */
export function codeVariableNotice(
  environment: string,
  variables: readonly RevealedVariable[],
  rule: CodeVariableRule,
): string | null {
  try {
    return checkCodeVariables(environment, variables, rule);
  } catch (error) {
    if (error instanceof CliError) return error.message;
    throw error;
  }
}
