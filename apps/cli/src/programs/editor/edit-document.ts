import type { Environment, Operation, Updates, Variable, VariableType, VariableUpdate } from '@env-cli/client';
import { LineError, parseDotenv, quotedDotenvAssignment } from '@env-cli/formats';
import { parseYaml, writeYaml, type YamlEntry } from '@env-cli/formats/yaml';

import { formatOrigin } from '../../output/link-text.ts';
import { formatCount, isLengthConcealed, oneLine } from '../../output/text.ts';

export type EditFormat = 'dotenv' | 'yaml';

/** An error in an edited text. */
export class EditError extends Error {
  override readonly name = 'EditError';
  /** Line number from 1. Null: the error does not belong to a line. */
  readonly line: number | null;

  constructor(line: number | null, problem: string) {
    super(problem);
    this.line = line;
  }
}

type EditedVariable = Partial<VariableUpdate> & { readonly template?: string };

/** An environment after the edit. */
export interface EditedEnvironment {
  /** A missing value does not change, because the editor did not show it. */
  readonly variables: ReadonlyMap<string, EditedVariable>;
  /** Null: the format does not contain labels. */
  readonly labels: Readonly<Record<string, string>> | null;
  readonly description: string | null;
}

const errorPrefix = '# ERROR: ';
const notePrefix = '# NOTE: ';

/** Formats an environment for the editor. */
export function formatEditDocument(name: string, environment: Environment | null, format: EditFormat): string {
  const revision = environment === null ? 'does not exist yet' : `as of revision ${environment.modifyRevision}`;
  const head = [
    `# ${name}, ${revision}.`,
    '# Save the file and close the editor to write your changes. Lines that start',
    '# with # are comments. Delete the line of a variable to remove the variable.',
    '# To write nothing, leave the file unchanged or empty.',
    '',
  ];
  const hidden = environment?.variables.some(({ value }) => value === null) === true;
  if (hidden) head.splice(-1, 0, "# Secrets are hidden. --reveal shows them, 'env-cli unset' removes them.");
  const all = environment?.variables ?? [];
  const notes = all.filter((each) => !isEditable(each, format) || each.template?.text === null).map(derivedLine);
  if (notes.length > 0) head.push('# These variables keep their links, unless you give them a value below:', ...notes, '');
  const editable = environment && { ...environment, variables: all.filter((each) => isEditable(each, format)) };
  const body = format === 'dotenv' ? dotenvBody(editable) : yamlBody(editable);
  return `${head.join('\n')}\n${body}`;
}

/** The editor shows the definition. A dotenv file cannot declare a template. */
function isEditable({ origin, template }: Variable, format: EditFormat): boolean {
  return origin === undefined && (template === undefined || format === 'yaml');
}

function derivedLine(variable: Variable): string {
  return oneLine(`# ${variable.name} (${formatOrigin(variable)}): ${variable.template?.text ?? variable.value ?? 'a secret'}`);
}

function dotenvBody(environment: Environment | null): string {
  return (environment?.variables ?? [])
    .map((variable) => `${variable.comment === '' ? '' : `# ${oneLine(variable.comment)}\n`}${dotenvLine(variable)}`)
    .join('');
}

function dotenvLine(variable: Variable): string {
  const { name, value, valueBytes } = variable;
  if (value !== null) return quotedDotenvAssignment(name, value);
  const length = isLengthConcealed(variable) ? '' : ` of ${formatCount(valueBytes, 'byte')}`;
  return `# ${name}: a secret${length}; to change it, write ${name}=…\n`;
}

function yamlBody(environment: Environment | null): string {
  const variables = Object.fromEntries((environment?.variables ?? []).map((variable) => [variable.name, yamlEntry(variable)]));
  const whole = { description: environment?.description ?? '', labels: environment?.labels ?? {}, variables };
  return writeYaml(whole);
}

function yamlEntry({ value, secret, type, comment, template }: Variable): string | Record<string, string | boolean> {
  if (template !== undefined)
    return {
      ...(template.text !== null && { template: template.text }),
      ...(template.secret && { secret: true }),
      ...(comment !== '' && { comment }),
    };
  if (value !== null && !secret && type === null && comment === '') return value;
  return {
    ...(value === null ? {} : { value }),
    ...(secret ? { secret } : {}),
    ...(type === null ? {} : { type }),
    ...(comment === '' ? {} : { comment }),
  };
}

/** Formats one variable as in the editor. */
export function formatEditedVariable(variable: Variable, format: EditFormat): string {
  if (format === 'dotenv') return dotenvLine(variable);
  return writeYaml({ [variable.name]: yamlEntry(variable) });
}

/** Adds an error message and notes above the text. A note can have several lines. */
export function withError(text: string, problem: string, notes: readonly string[] = []): string {
  const noteLines = notes.flatMap((note) => note.trimEnd().split('\n')).map((line) => `${notePrefix}${line}\n`);
  return `${errorPrefix}${oneLine(problem)}\n${noteLines.join('')}${text}`;
}

/** Removes the error message and the notes at the start of the text. Such a line further below can belong to a value. */
export function withoutErrors(text: string): string {
  const lines = text.split('\n');
  const first = lines.findIndex((line) => !line.startsWith(errorPrefix) && !line.startsWith(notePrefix));
  return lines.slice(first === -1 ? lines.length : first).join('\n');
}

/** Whether the text contains only comments and blank lines. */
export function isEmptyDocument(text: string): boolean {
  return text.split('\n').every((line) => line.trim() === '' || line.trimStart().startsWith('#'));
}

/** Parses the edited text. Throws an {@link EditError}. */
export function parseEditDocument(text: string, format: EditFormat): EditedEnvironment {
  try {
    return format === 'dotenv' ? fromDotenv(text) : fromYaml(parseYaml(text));
  } catch (error) {
    if (error instanceof LineError) throw new EditError(error.line, error.message);
    throw error;
  }
}

function fromDotenv(text: string): EditedEnvironment {
  const variables = new Map(parseDotenv(text).map(({ name, value }) => [name, { value }]));
  return { variables, labels: null, description: null };
}

function fromYaml(entries: readonly YamlEntry[]): EditedEnvironment {
  let variables: ReadonlyMap<string, EditedVariable> = new Map();
  let labels: EditedEnvironment['labels'] = {};
  let description = '';
  for (const { name, line, value } of entries) {
    if (name === 'description' && typeof value === 'string') description = value;
    else if (name === 'labels')
      labels = Object.fromEntries(mappingEntries(name, line, value).map((each) => [each.name, stringValueOf(each)]));
    else if (name === 'variables')
      variables = new Map(mappingEntries(name, line, value).map((each) => [each.name, updateOf(each)]));
    else throw new EditError(line, `unknown field '${name}'. Fields are description, labels and variables`);
  }
  return { variables, labels, description };
}

/** An empty string counts as an empty mapping. */
function mappingEntries(name: string, line: number, value: YamlEntry['value']): readonly YamlEntry[] {
  if (typeof value !== 'string') return value;
  if (value.trim() === '') return [];
  throw new EditError(line, `${name} must contain names and values`);
}

function stringValueOf({ name, line, value }: YamlEntry): string {
  if (typeof value === 'string') return value;
  throw new EditError(line, `${name} is a mapping, not a string`);
}

function updateOf(entry: YamlEntry): EditedVariable {
  const { name, value } = entry;
  if (typeof value === 'string') return { value };
  const update: { -readonly [Key in keyof EditedVariable]: EditedVariable[Key] } = {};
  for (const part of value) {
    const text = stringValueOf(part);
    if (part.name === 'value' || part.name === 'template' || part.name === 'comment') update[part.name] = text;
    else if (part.name === 'type') update.type = text as VariableType;
    else if (part.name === 'secret' && /^(true|false)$/.test(text)) update.secret = text === 'true';
    else
      throw new EditError(
        part.line,
        `${name}: invalid field '${part.name}'. Fields are value, template, secret (true or false), type and comment`,
      );
  }
  if (update.template !== undefined && (update.value ?? update.type) !== undefined)
    throw new EditError(entry.line, `${name}: a template has no value and no type`);
  return update;
}

/** Returns the operations that apply the edit in one write, or none if nothing was changed. */
export function editOperations(name: string, before: Environment | null, edited: EditedEnvironment): readonly Operation[] {
  const set: Record<string, Updates[string]> = {};
  const editable = (before?.variables ?? []).filter((each) => isEditable(each, edited.labels === null ? 'dotenv' : 'yaml'));
  const known = new Map(editable.map((variable) => [variable.name, variable]));
  for (const [variable, update] of edited.variables) {
    const change = changeOf(variable, known.get(variable) ?? null, update);
    if (change !== null) set[variable] = change;
  }
  const removed = [...known.values()]
    // In the dotenv format, a hidden secret has no line that the user could delete.
    .filter(({ name: variable, value }) => !edited.variables.has(variable) && (value !== null || edited.labels !== null))
    .map((variable) => variable.name);
  const operations: Operation[] = [];
  if (before === null) operations.push({ kind: 'create', environment: name });
  if (Object.keys(set).length > 0) operations.push({ kind: 'set', environment: name, variables: set satisfies Updates });
  if (removed.length > 0) operations.push({ kind: 'unset', environment: name, names: removed });
  operations.push(...labelOperations(name, before?.labels ?? {}, edited.labels));
  const { description } = edited;
  if (description !== null && description !== (before?.description ?? ''))
    operations.push({ kind: 'describe', environment: name, description });
  return operations;
}

/** Returns null if nothing changes. Fields that the update does not contain keep their values. */
function changeOf(name: string, before: Variable | null, update: EditedVariable): Updates[string] | null {
  if ((update.template ?? before?.template) !== undefined) return templateChangeOf(before, update);
  const { value = before?.value ?? undefined, ...marks } = update;
  const changed =
    before === null ||
    (update.value !== undefined && update.value !== before.value) ||
    (update.secret !== undefined && update.secret !== before.secret) ||
    (update.type !== undefined && update.type !== before.type) ||
    (update.comment !== undefined && update.comment !== before.comment);
  if (!changed) return null;
  if (value !== undefined) return { value, ...marks };
  if (before === null) throw new EditError(null, `${name} needs a value: the variable is new`);
  // An unchanged type would need the right `reveal`.
  const { type, ...others } = marks;
  return { keepValue: true, ...others, ...(type === undefined || type === before.type ? {} : { type }) };
}

/** For a variable that is a template before or after the edit. */
function templateChangeOf(before: Variable | null, { template, value, ...marks }: EditedVariable): Updates[string] | null {
  if (value !== undefined) return { value, ...marks };
  const { type, ...others } = marks;
  if (template !== undefined && template !== before?.template?.text) return { template, ...others };
  const { secret = before?.template?.secret, comment = before?.comment } = others;
  return type === undefined && secret === before?.template?.secret && comment === before?.comment
    ? null
    : { keepValue: true, ...marks };
}

function labelOperations(
  environment: string,
  before: Readonly<Record<string, string>>,
  after: Readonly<Record<string, string>> | null,
): readonly Operation[] {
  if (after === null) return [];
  const set = Object.fromEntries(Object.entries(after).filter(([key, value]) => before[key] !== value));
  const remove = Object.keys(before).filter((key) => !Object.hasOwn(after, key));
  return Object.keys(set).length + remove.length === 0 ? [] : [{ kind: 'label', environment, set, remove }];
}
