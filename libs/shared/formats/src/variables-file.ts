import { decodeUserFile, unreachable } from '@env-cli/support';

import { assumedFormat } from './assumed-format.ts';
import { assertNotOpenSsl, encrypterOf, hasSopsChecksum, sopsError } from './ciphertexts.ts';
import { withSingleDollars } from './compose-dollars.ts';
import { decodeLatin1 } from './encodings.ts';
import { FormatError } from './format-error.ts';
import { parseDotenv } from './dotenv.ts';
import { parseEnvFile } from './env-file.ts';
import { formatByEnding } from './file-endings.ts';
import { dotenvWarnings, formatAdvice, originWarnings, warning, type FileWarning, type FoundWarning } from './file-warnings.ts';
import { LineError } from './line-error.ts';
import { type OptionWords, textIn, worded, type Wording } from './option-words.ts';
import { placeholderWording } from './placeholders.ts';
import { parseProperties } from './properties.ts';
import { type DollarWords, findDollarWords, type ResolvedVariable, resolveReferences } from './references.ts';
import { isShellFile } from './shell-code.ts';
import type { StructureOptions } from './structured/found-variables.ts';
import { parseStructured } from './structured/structured-file.ts';
import { parseSystemd } from './systemd.ts';
import { templatesOf } from './templates.ts';
import { decodeText } from './text-file.ts';
import type { FileVariable } from './variable-limits.ts';
import { hasDoubtfulLineBreak, parseVercel } from './vercel.ts';

/** Signs in a value that the author of a .properties file meant dotenv. */
const dotenvSigns: readonly (readonly [RegExp, Wording])[] = [
  [/^(["']).*\1$/, (say) => `the quotes are a part of the value, as in Java. To remove them, ${say('addFormat')} dotenv.`],
  [/[ \t]#/, (say) => `the text after # is a part of the value, as in Java. If it is a comment, ${say('addFormat')} dotenv.`],
  [
    /^[A-Z]:[^\\/]/,
    (say) => `the value looks like a path that has lost its backslashes. Double them as in Java, or ${say('addFormat')} dotenv.`,
  ],
];

export type ImportFormat = 'dotenv' | 'json' | 'yaml' | 'env-file' | 'properties' | 'systemd' | 'compose-env' | 'vercel';

export interface FileVariables {
  readonly values: Readonly<Record<string, string>>;
  /** With the option `templates`: the variables of a dotenv file that have references, in the syntax of templates. */
  readonly templates?: Readonly<Record<string, string>>;
  /** The variables that an export marks as secrets. It does not declare the others as plain. */
  readonly secretNames?: ReadonlySet<string>;
  /** The variables that contain a nested value as JSON. */
  readonly jsonNames?: ReadonlySet<string>;
  /** With the option `resolveReferences`: the variables of a dotenv file, with their sources. */
  readonly resolved?: readonly ResolvedVariable[];
  /** Possible references to variables outside of a dotenv file. */
  readonly dollarWords?: readonly DollarWords[];
  /** The comments above the lines of a dotenv file, if it has any. */
  readonly comments?: ReadonlyMap<string, string>;
  /** Values that the author of the file probably meant in another way. */
  readonly warnings: readonly FileWarning[];
}

export interface FileOptions extends StructureOptions {
  /** Null: the ending of the name decides. Without a known ending, the content decides. */
  readonly format: ImportFormat | null;
  /** Whether references in a dotenv file are replaced by the values of earlier lines. */
  readonly resolveReferences: boolean;
  readonly templates?: boolean;
  /** For a verb other than `import`: its command that reads standard input, for advice. */
  readonly command?: string;
  /** Defaults to the words of the command line. */
  readonly words?: OptionWords;
}

/** Returns the format for the ending of a file name, or null. */
export function importFormatOf(path: string): ImportFormat | 'jsonl' | null {
  const format = formatByEnding(path);
  return format === 'shell' ? 'dotenv' : format;
}

/** Parses all variables of a file. An error names the line. */
export async function parseVariables(from: string, bytes: Uint8Array, options: FileOptions): Promise<FileVariables> {
  const named = options.format ?? importFormatOf(from.replace(/\.(?:age|gpg|asc|enc|sops|gz|zst|xz|bz2)$/i, ''));
  const command = `${options.command ?? 'env-cli import - ENVIRONMENT'}${named === null ? '' : ` --format ${named}`}`;
  const text = named === 'properties' && isLatin1(bytes) ? decodeLatin1(bytes) : decodeText(from, bytes);
  assertNotOpenSsl(from, text);
  const format = named === null || named === 'jsonl' ? assumedFormat(text) : named;
  const isShell = isShellFile(from, text);
  try {
    const {
      variables,
      warnings = [],
      templates,
      secretNames,
      jsonNames,
      resolved,
      comments,
      dollarWords = [],
    } = await parse(text, format, options, isShell);
    if (options.select !== undefined && format !== 'json' && format !== 'yaml')
      throw new LineError(1, (say) => `${say('select')} requires JSON or YAML`);
    if (variables.some(({ name, value }) => name === 'sops_mac' && encrypterOf(value) === 'SOPS')) throw sopsError(from, command);
    return {
      values: Object.fromEntries(variables.map(({ name, value }) => [name, value])),
      ...(templates && { templates }),
      ...(secretNames && { secretNames }),
      ...(jsonNames && { jsonNames }),
      ...(resolved && { resolved }),
      ...(dollarWords.length > 0 && { dollarWords }),
      ...(comments?.size && { comments }),
      warnings: [...warnings, ...variables.flatMap(valueWarnings)].map((each) => ({
        ...each,
        ...worded(each.problem, options.words),
      })),
    };
  } catch (error) {
    if (!(error instanceof LineError)) throw error;
    if (hasSopsChecksum(text)) throw sopsError(from, command);
    const advice = formatAdvice(text, format, {
      line: error.line,
      isShell,
      isAssumed: named === null,
      isImport: options.command === undefined,
    });
    const refusal = worded((say) => `${error.messageIn(say)}.${advice === null ? '' : ` ${textIn(advice, say)}`}`, options.words);
    throw new FormatError(`${from}, line ${error.line}: ${refusal.problem} Nothing was written.`, refusal.options);
  }
}

/** Java reads properties as UTF-8, and else as ISO 8859-1, which was their only encoding before Java 9. */
function isLatin1(bytes: Uint8Array): boolean {
  return decodeUserFile(bytes) === null && !bytes.includes(0);
}

/** The warnings about a value in any format. */
function valueWarnings(variable: FileVariable): readonly FoundWarning[] {
  const program = encrypterOf(variable.value);
  const problem =
    program === null
      ? placeholderWording(variable.value)
      : `the value is encrypted by ${program}, and was stored as it is. Decrypt the file, and import it again.`;
  return problem === null ? [] : [warning(variable, problem)];
}

interface Parsed extends Pick<
  FileVariables,
  'templates' | 'secretNames' | 'jsonNames' | 'resolved' | 'dollarWords' | 'comments'
> {
  readonly variables: readonly FileVariable[];
  readonly warnings?: readonly FoundWarning[];
}

async function parse(text: string, format: ImportFormat, options: FileOptions, isShell: boolean): Promise<Parsed> {
  switch (format) {
    case 'dotenv':
    case 'compose-env':
      return readDotenv(text, options, { isShell, isCompose: format === 'compose-env' });
    case 'vercel': {
      const variables = parseVercel(text);
      const problem = String.raw`\n or \r became a line break, but Vercel does not show whether it was one. Check the value.`;
      return {
        variables,
        warnings: variables.filter(({ value }) => hasDoubtfulLineBreak(value)).map((each) => warning(each, problem)),
      };
    }
    case 'json':
    case 'yaml':
      return await parseStructured(text, format, options);
    case 'env-file':
      return { variables: parseEnvFile(text) };
    case 'properties': {
      const variables = parseProperties(text);
      const warnings = variables.flatMap((each) =>
        dotenvSigns.filter(([sign]) => sign.test(each.value)).map(([, problem]) => warning(each, problem)),
      );
      return { variables, warnings };
    }
    case 'systemd': {
      const variables = parseSystemd(text);
      const problem = 'the text after # is a part of the value, as in systemd. Write a comment on a separate line.';
      return { variables, warnings: variables.filter(({ hasComment }) => hasComment).map((each) => warning(each, problem)) };
    }
    default:
      return unreachable(format);
  }
}

function readDotenv(
  file: string,
  options: FileOptions,
  origin: { readonly isShell: boolean; readonly isCompose: boolean },
): Parsed {
  const hasTemplates = options.templates === true;
  const written = origin.isCompose ? parseDotenv(file).map(withSingleDollars) : parseDotenv(file);
  const resolved = options.resolveReferences ? resolveReferences(written) : null;
  const variables = resolved ?? written;
  // dotenvx keeps the keys of its encrypted files in `.env.keys`.
  const keys = variables.map(({ name }) => name).filter((name) => name.startsWith('DOTENV_PRIVATE_KEY'));
  return {
    variables,
    dollarWords: findDollarWords(written, resolved !== null),
    comments: new Map(variables.filter(({ comment }) => comment !== '').map(({ name, comment }) => [name, comment])),
    ...(resolved && { resolved }),
    ...(hasTemplates && { templates: templatesOf(variables) }),
    ...(keys.length > 0 && { secretNames: new Set(keys) }),
    warnings: [
      ...dotenvWarnings(hasTemplates ? variables.map((each) => ({ ...each, dollars: [] })) : variables),
      ...originWarnings(written, { ...origin, file, hasTemplates }),
    ].map((each) => ({ ...each, isAmbiguous: true })),
  };
}
