import { exportWarnings, formatExport, type RevealedVariable } from '@env-cli/formats';
import { percentEncoded } from '@env-cli/support';

import { checkCodeVariables, type CodeVariableRule } from '../../consuming/code-variables.ts';
import { decodedValue } from '../../consuming/decoded-value.ts';
import { CliError, exitCodes, refusedError } from '../../errors/cli-error.ts';
import type { FileOptions } from './file-options.ts';
import type { FileReference, FileTemplate } from './file-template.ts';

export interface FileContent {
  /** Bytes for a variable of `--decode`. */
  readonly text: string | Uint8Array;
  readonly warnings: readonly string[];
}

/** The variables of each environment of a file. */
export type FileValues = ReadonlyMap<string, readonly RevealedVariable[]>;

const filledMebibytesMax = 16;

/** Throws a refusal if the format or the rule does not allow a variable, or if a template needs one that is missing. */
export async function contentOf(
  { environment, format, path }: FileOptions,
  values: FileValues,
  rule: CodeVariableRule,
): Promise<FileContent> {
  if (typeof format !== 'string') return filled(format, path, values, rule);
  const variables = values.get(environment)!;
  const codeWarning = checkCodeVariables(environment, variables, rule);
  const warnings = [...(codeWarning === null ? [] : [codeWarning]), ...exportWarnings(variables, format)];
  return { text: await formatExport(variables, format), warnings };
}

/** Whether this error of {@link contentOf} means that the variable of a `--variable-file` is gone. Its value must not stay in the file. */
export function isVariableGone({ format }: FileOptions, error: unknown): error is CliError {
  return (
    typeof format !== 'string' && format.source === null && error instanceof CliError && error.exitCode === exitCodes.notFound
  );
}

function filled({ parts, source, decoded }: FileTemplate, path: string, values: FileValues, rule: CodeVariableRule): FileContent {
  const used = new Set<RevealedVariable>();
  let bytes = 0;
  const valueOf = ({ environment, variable, isUrl, isOneLine }: FileReference): string => {
    const found = values.get(environment)!.find(({ name }) => name === variable);
    if (found === undefined)
      throw new CliError(
        exitCodes.notFound,
        `${environment} has no variable ${variable}. Set it, or correct ${source ?? '--variable-file'}`,
      );
    used.add(found);
    const value = isUrl ? percentEncoded(found.value) : found.value;
    if (isOneLine === true && /[\r\n]/.test(value))
      throw refusedError(
        `the value of ${variable} has a line break, which would add lines to the file. Correct the value, or add |lines to its reference in ${source}`,
      );
    bytes += Buffer.byteLength(value);
    if (bytes > filledMebibytesMax * 2 ** 20)
      throw refusedError(`the values for ${path} exceed ${filledMebibytesMax} MiB. Split the template`);
    return value;
  };
  const text = parts.map((part) => (typeof part === 'string' ? part : valueOf(part))).join('');
  const isUsed = (variable: RevealedVariable): boolean => used.has(variable);
  return {
    text: decoded === undefined ? text : decodedValue(decoded, text),
    warnings: [...values].flatMap(([name, all]) => checkCodeVariables(name, all.filter(isUsed), rule) ?? []),
  };
}
