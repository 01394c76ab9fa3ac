import { decodeText } from '@env-cli/formats';
import { templateForms, templateTokenWith } from '@env-cli/support';

import { CliError, refusedError } from '../../errors/cli-error.ts';
import { readFileWithin, type InputLimit } from '../../formats/bounded-input.ts';

export interface FileReference {
  readonly environment: string;
  readonly variable: string;
  readonly isUrl: boolean;
  /** Whether the template refuses a value with a line break here, because that would add a line to the file. */
  readonly isOneLine?: boolean;
}

/** The content of a file of `--template`, or of `--variable-file`, which is a single reference. */
export interface FileTemplate {
  /** The path of the template. Null for `--variable-file`. */
  readonly source: string | null;
  readonly parts: readonly (string | FileReference)[];
  /** The variable of a `--variable-file` that `--decode` names. */
  readonly decoded?: string;
}

const templateLimit: InputLimit = { bytesMax: 2 ** 20, of: 'a template', advice: 'Check that this is the right file.' };

export function referencesOf({ parts }: FileTemplate): readonly FileReference[] {
  return parts.filter((part) => typeof part !== 'string');
}

/** Reads a file with the syntax of `env-cli set --template`, and `|lines`. `own` is the environment of `${NAME}`. */
export function readTemplate(source: string, own: string | undefined, isFollowed: (name: string) => boolean): FileTemplate {
  const text = decodeText(source, bytesOf(source));
  const parts: (string | FileReference)[] = [];
  let end = 0;
  for (const { 0: whole, 1: environment = own, 2: variable, 3: filter, index } of text.matchAll(
    templateTokenWith('url', 'lines'),
  )) {
    const invalid = (problem: string): CliError =>
      refusedError(`${source}, line ${text.slice(0, index).split(/\r\n?|\n/).length}: ${problem}`);
    parts.push(text.slice(end, index));
    end = index + whole.length;
    // A reference at the start of a line is meant for whole lines, such as those of a certificate.
    const isOneLine = filter === undefined && /[^\r\n]/.test(text[index - 1] ?? '');
    if (whole === '$${') parts.push('${');
    else if (variable === undefined) throw invalid(`invalid reference. Write ${templateForms}`);
    else if (environment === undefined)
      throw invalid(
        `${variable} needs an environment. Write \${ENVIRONMENT:${variable}}, or --template ENVIRONMENT=TEMPLATE:PATH`,
      );
    else if (isFollowed(environment)) parts.push({ environment, variable, isUrl: filter === '|url', isOneLine });
    else throw invalid(`the agent does not follow ${environment}. Add it to the command line, or write $\${ for a literal \${`);
  }
  const template = { source, parts: [...parts, text.slice(end)] };
  if (referencesOf(template).length === 0) throw refusedError(`${source} refers to no variable. Write ${templateForms}`);
  return template;
}

function bytesOf(source: string): Buffer {
  try {
    return readFileWithin(source, templateLimit);
  } catch (error) {
    if (error instanceof CliError) throw error;
    throw refusedError(`--template: cannot read ${source} (${(error as NodeJS.ErrnoException).code}). Write TEMPLATE:PATH`);
  }
}
