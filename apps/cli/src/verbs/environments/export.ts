import { type ExportFormat, exportWarnings, formatExport, type RevealedVariable } from '@env-cli/formats';

import { requireRevealed } from '../../formats/require-revealed.ts';
import { readOptions, withClient, type Invocation } from '../../invocation.ts';
import { noteIfFrozen } from '../../output/frozen-notices.ts';
import { printData, printMessage } from '../../output/io.ts';
import type { CodeVariableFlags } from '../run/code-variable-options.ts';
import { checkCodeVariables, type CodeVariableRule } from '../run/code-variables.ts';

/** `env-cli export ENVIRONMENT`. Prints all variables, or none if there is an error. */
export async function exportEnvironment(invocation: Invocation, environment: string, flags: CodeVariableFlags): Promise<void> {
  invocation.attempt = { environment, atRevision: invocation.settings.revision };
  const { environment: found } = await withClient(invocation, (client) =>
    client.environments.get(environment, readOptions(invocation)),
  );
  await noteIfFrozen(invocation.io, found);
  await printExport(invocation, environment, requireRevealed(environment, found.variables), flags);
}

/** Prints variables in the output format, and then the warnings about them. */
export async function printExport(
  { io, output }: Invocation,
  environment: string,
  variables: readonly RevealedVariable[],
  rule: CodeVariableRule,
): Promise<void> {
  const format = output as ExportFormat;
  const codeWarning = checkCodeVariables(environment, variables, rule, format);
  await printData(io, await formatExport(variables, format));
  for (const warning of [codeWarning, ...exportWarnings(variables, format)])
    if (warning !== null) await printMessage(io, warning);
}
