import { hiddenCharacters, isUtf8 } from '@env-cli/support';
import {
  Composer,
  Document,
  isCollection,
  isMap,
  isPair,
  isScalar,
  LineCounter,
  Parser,
  type Scalar,
  visit,
  type YAMLMap,
} from 'yaml';

import { decodeUnicode } from './encodings.ts';
import { LineError } from './line-error.ts';
import { checkYamlLimit, yamlLimits, type YamlLimit } from './yaml-limits.ts';

export { yamlLimits };

/** An entry of a mapping. */
export interface YamlEntry {
  readonly name: string;
  readonly line: number;
  /** A string, or the entries of a nested mapping. */
  readonly value: string | readonly YamlEntry[];
}

/**
 * Parses mappings of names to strings or to other mappings. A scalar is the string that the file contains: `yes` is not a boolean, and `1.10` is
 * not a number. Rejects values that YAML does not interpret as the visible text: null, tags and anchors.
 */
export function parseYaml(text: string): readonly YamlEntry[] {
  const { document, origin } = parseYamlDocument(text, yamlLimits.variables);
  const { contents } = document;
  if (contents === null || (isScalar(contents) && contents.source === '')) return [];
  if (!isMap(contents)) throw new LineError(origin.lineAt(contents.range?.[0] ?? 0), 'expected names and values');
  return entriesOf(contents, origin);
}

export interface YamlDocument {
  readonly document: Document.Parsed;
  readonly origin: YamlOrigin;
}

/** Parses a file with one document. All scalars are strings. Throws {@link LineError}. */
export function parseYamlDocument(text: string, limit: YamlLimit): YamlDocument {
  const [first, second] = yamlDocumentsOf(text, limit, true);
  if (second === undefined) return first!;
  throw new LineError(second.origin.lineAt(second.document.range[0]), 'the file contains more than one document');
}

/**
 * Parses one document at a time, so that only one is in memory. All scalars are strings. `atLeastOne`: a file without a document gives an
 * empty one. Throws {@link LineError}.
 */
export function* yamlDocumentsOf(text: string, limit: YamlLimit, atLeastOne = false): Generator<YamlDocument> {
  // CR is a line break too (YAML 1.2.2, 5.4), but the parser does not support it.
  const source = text.replace(/\r\n?/g, '\n');
  checkYamlLimit(source, limit);
  const lines = new LineCounter();
  const origin: YamlOrigin = { source, lineAt: (offset) => lines.linePos(offset).line };
  // With `uniqueKeys`, the library compares each key with all earlier keys, which takes quadratic time.
  const composer = new Composer({ schema: 'failsafe', uniqueKeys: false });
  try {
    for (const document of composer.compose(new Parser(lines.addNewLine).parse(source), atLeastOne, source.length)) {
      throwFirstError(document, origin);
      assertUniqueKeys(document.contents, origin);
      yield { document, origin };
    }
  } catch (error) {
    // The parser closes nested blocks by recursion.
    throw error instanceof RangeError ? new LineError(lines.lineStarts.length, problems['RESOURCE_EXHAUSTION']!) : error;
  }
}

function assertUniqueKeys(node: unknown, origin: YamlOrigin): void {
  if (!isCollection(node)) return;
  const keys = new Set<string>();
  for (const item of node.items) {
    if (isPair(item) && isScalar(item.key)) {
      const key = stringOf(item.key);
      if (keys.has(key)) throw new LineError(origin.lineAt(item.key.range?.[0] ?? 0), 'the name occurs twice');
      keys.add(key);
    }
    assertUniqueKeys(isPair(item) ? item.value : item, origin);
  }
}

function throwFirstError({ errors: [error] }: Pick<Document, 'errors'>, { source, lineAt }: YamlOrigin): void {
  if (error === undefined) return;
  const line = lineAt(error.pos[0]);
  // A no-break space looks like a space, but is a letter in YAML.
  const hasNoBreakSpace = source.split('\n', line)[line - 1]?.includes('\u00A0') === true;
  const problem = hasNoBreakSpace ? 'the line contains a no-break space. Replace it with a space' : problems[error.code];
  throw new LineError(line, problem ?? 'invalid YAML');
}

const problems: Readonly<Record<string, string>> = {
  BAD_INDENT: 'wrong indentation',
  TAB_AS_INDENT: 'YAML does not allow tabs for indentation. Use spaces',
  MISSING_CHAR: 'a quote, a bracket or a colon is missing',
  BAD_ALIAS: 'quote a value that starts with *',
  MULTILINE_IMPLICIT_KEY: 'a name must be on one line. A quote may be missing',
  BAD_SCALAR_START: 'quote a value that starts with this character',
  BLOCK_AS_IMPLICIT_KEY: 'quote a value that contains a colon and a space',
  UNEXPECTED_TOKEN: 'unexpected text. A value may need quotes',
  RESOURCE_EXHAUSTION: 'the lists or mappings are nested too deeply',
};

export interface YamlOrigin {
  readonly source: string;
  readonly lineAt: (offset: number) => number;
}

function entriesOf(map: YAMLMap, origin: YamlOrigin): YamlEntry[] {
  return map.items.map(({ key, value }) => {
    const line = origin.lineAt(isScalar(key) ? (key.range?.[0] ?? 0) : 0);
    if (!isScalar(key) || typeof key.value !== 'string') throw new LineError(line, 'a name must be a string');
    const name = key.value;
    if (value === null || value === undefined) return { name, line, value: '' };
    if (isMap(value)) return { name, line, value: entriesOf(value, origin) };
    if (!isScalar(value)) {
      throw new LineError(line, `${name} is a list or an alias, not a string. Quote a value that starts with * or &`);
    }
    const problem = stringProblem(value, origin.source);
    if (problem !== null) throw new LineError(line, `${name} ${problem}`);
    return { name, line, value: stringOf(value) };
  });
}

export function stringOf({ value }: Scalar): string {
  return value instanceof Uint8Array ? decodeUnicode(value, 'utf-8') : String(value);
}

/** Tags that do not change the meaning of the visible text. `!` alone marks a string. */
const stringTags = /^(?:!|tag:yaml\.org,2002:(?:str|int|float|bool|timestamp))$/;

/** Whether YAML reads a scalar without an anchor as null, although it has text. */
export function isWrittenNull({ tag, anchor, type, source }: Scalar): boolean {
  const isOrdinary = anchor === undefined && (tag === undefined || stringTags.test(tag));
  return isOrdinary && type === 'PLAIN' && /^(?:~|null|Null|NULL)$/.test(source ?? '');
}

/** Returns why the value of a scalar differs from its visible text, or null if it does not. */
export function stringProblem(scalar: Scalar, text: string): string | null {
  const { value, tag, anchor, type, source, range } = scalar;
  if (anchor !== undefined) return 'starts with &, which is an anchor in YAML. Quote the value';
  if (value instanceof Uint8Array) return isUtf8(value) ? null : 'contains binary data';
  if (tag === '!vault') return 'is encrypted by Ansible Vault. Decrypt the value';
  if (tag !== undefined && !stringTags.test(tag)) return 'starts with !, which is a tag in YAML. Quote the value';
  if (type !== 'PLAIN') return null;
  if (isWrittenNull(scalar)) return `is null, not a string. Write '' for an empty value, or quote the value`;
  const isComment = source === '' && range != null && /^#\S/.test(text.slice(range[0], range[0] + 2));
  return isComment ? 'is empty, because # starts a comment. Quote the value' : null;
}

/** Characters that PyYAML rejects, unless they are escaped. */
const nonCharacters = /[\uFFFE\uFFFF]/g;

/** Strings that PyYAML reads only in double quotes, although the YAML library writes them without quotes. */
const quotedPattern = /^=$|^ *\n|[\t\uFFFE\uFFFF]/;

/** Unlike JSON, YAML has no surrogate pairs. */
function escapeCharacter(character: string): string {
  const digits = character.codePointAt(0)!.toString(16);
  return digits.length > 4 ? `\\U${digits.padStart(8, '0')}` : `\\u${digits.padStart(4, '0')}`;
}

/** Formats a value as YAML 1.2. A string is quoted if a parser for YAML 1.1 or 1.2 could read it as another type. */
export function writeYaml(value: unknown): string {
  // The conversion to JSON turns dates into strings.
  const document = new Document(JSON.parse(JSON.stringify(value)), { compat: 'yaml-1.1', aliasDuplicateObjects: false });
  visit(document, {
    Scalar(_key, node) {
      if (typeof node.value !== 'string') return;
      if (quotedPattern.test(node.value) || node.value.search(hiddenCharacters) !== -1) node.type = 'QUOTE_DOUBLE';
    },
  });
  return document.toString({ lineWidth: 0 }).replace(hiddenCharacters, escapeCharacter).replace(nonCharacters, escapeCharacter);
}
