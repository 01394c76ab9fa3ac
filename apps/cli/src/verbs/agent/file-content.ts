import { exportWarnings, formatExport, type RevealedVariable } from '@env-cli/formats';

import { checkCodeVariables, type CodeVariableRule } from '../run/code-variables.ts';
import type { FileOptions } from './file-options.ts';

export interface FileContent {
  readonly text: string;
  readonly warnings: readonly string[];
}

/** Throws a refusal if the format or the rule does not allow a variable. */
export async function contentOf(
  { environment, format }: FileOptions,
  variables: readonly RevealedVariable[],
  rule: CodeVariableRule,
): Promise<FileContent> {
  const codeWarning = checkCodeVariables(environment, variables, rule, format);
  const warnings = [...(codeWarning === null ? [] : [codeWarning]), ...exportWarnings(variables, format)];
  return { text: await formatExport(variables, format), warnings };
}
