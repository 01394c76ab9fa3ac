import type { Command } from 'commander';

import { namesArgument } from '../arguments/argument-parsers.ts';

/** What a consumer does with variables that make a program load code. */
export interface CodeVariableFlags {
  /** These names cause neither a warning nor a refusal. */
  readonly allowCodeVariables?: readonly string[];
  readonly refuseCodeVariables?: boolean;
}

export function addCodeVariableOptions(command: Command): Command {
  return command
    .option('--refuse-code-variables', 'refuse variables that make a program load code, such as NODE_OPTIONS (default: warn)')
    .option(
      '--allow-code-variables <names>',
      'accept these variables that load code, separated by commas',
      (text: string, before: readonly string[] | undefined) => [
        ...(before ?? []),
        ...namesArgument(text).map((name) => name.trim()),
      ],
    );
}
