import { auditedVariablesMax } from '@env-cli/audit';
import { type EnvironmentReader, type Label, type VariableCursor, type VariableType, variableTypes } from '@env-cli/keyspace';
import { View, type ProtoWriter } from '@env-cli/wire';

import type { Reveals } from '../audit/reveals.ts';
import { invalid } from '../errors/refusal.ts';
import type { IsLaterSecret } from '../secrets/later-secrets.ts';
import { type Secrets, plaintextOf } from '../secrets/secrets.ts';

/** The location of a variable and the way to display it. */
export interface VariableContext {
  readonly view: ValueView;
  readonly secrets: Secrets;
  /** Receives the environment if its secrets are displayed. */
  readonly reveals: Reveals;
  readonly namespace: string;
  readonly environment: string;
  /** The revision of the environment. */
  readonly revision: number;
  /** The selected secrets of the environment, for the audit log. */
  readonly selected?: readonly string[] | undefined;
}

/**
 * The values to display:
 *
 * - `full`: all.
 * - `masked`: those that are not secret. Secrets have their length and their hash.
 * - `withheld`: none, because the response would be too large. Secrets have their length and their hash.
 * - `concealed`: those that are not secret. Secrets have neither a length nor a hash, because the caller could test guesses.
 * - `blank`: none, and no length or hash.
 */
export type ValueView = 'full' | 'masked' | 'withheld' | 'concealed' | 'blank';

/** The view that a request selects. */
export function viewOf(view: View, field: string): ValueView {
  if (view === View.FULL) return 'full';
  if (view === View.MASKED || view === View.UNSPECIFIED) return 'masked';
  throw invalid(field, 'must be VIEW_MASKED or VIEW_FULL');
}

/** Field numbers of `envcli.v1.Variable`. */
const variableField = {
  name: 1,
  value: 2,
  secret: 3,
  valueBytes: 4,
  valueHash: 5,
  type: 6,
  comment: 7,
  modifyRevision: 8,
} as const;

/** Field numbers of `envcli.v1.Environment`. */
const environmentField = {
  namespace: 1,
  name: 2,
  variables: 3,
  labels: 4,
  description: 5,
  createRevision: 6,
  modifyRevision: 7,
  version: 8,
} as const;

const typeNumbers = new Map<VariableType | null, number>([
  [null, 0],
  ...variableTypes.map((type, at) => [type, at + 1] as const),
]);

/** The parts of an environment to write. */
export interface EnvironmentOptions {
  /** The view of variables that are not secret. */
  readonly view: ValueView;
  /** Returns the view of secrets. Called only if there is one, because the decision takes time. */
  readonly viewOfSecrets: () => ValueView;
  readonly secrets: Secrets;
  readonly reveals: Reveals;
  /** Such variables are written as secrets. */
  readonly isLaterSecret: IsLaterSecret;
  /** Only these variables. Null for all. */
  readonly variables: readonly string[] | null;
}

/** Writes the fields of an `envcli.v1.Environment`. */
export function writeEnvironment(
  writer: ProtoWriter,
  environment: EnvironmentReader,
  { view, viewOfSecrets, secrets, reveals, isLaterSecret, variables }: EnvironmentOptions,
): void {
  writer.string(environmentField.namespace, environment.namespace);
  writer.string(environmentField.name, environment.name);
  if (variables === null || variables.length > 0) {
    const wanted = variables === null ? null : new Set(variables);
    const shown: VariableContext = {
      view,
      secrets,
      reveals,
      namespace: environment.namespace,
      environment: environment.name,
      revision: environment.modifyRevision,
      selected: wanted !== null && view === 'full' ? secretsAmong(wanted, environment, isLaterSecret) : undefined,
    };
    let shownSecret: VariableContext | null = null;
    const cursor = environment.variables();
    while (cursor.next()) {
      if (wanted !== null && !wanted.has(cursor.name)) continue;
      const start = writer.begin(environmentField.variables);
      const secret = cursor.secret || isLaterSecret(cursor);
      writeVariable(writer, cursor, secret ? (shownSecret ??= { ...shown, view: viewOfSecrets() }) : shown, secret);
      writer.end(start);
    }
  }
  if (environment.labelBytes.length > 0) writeLabels(writer, environmentField.labels, environment.labels());
  writer.bytes(environmentField.description, environment.description);
  writer.uint(environmentField.createRevision, environment.createRevision);
  writer.uint(environmentField.modifyRevision, environment.modifyRevision);
  writer.uint(environmentField.version, environment.version);
}

/** Undefined if there are too many for an audit record. The requested names are no substitute: one can be a pasted value. */
function secretsAmong(
  wanted: ReadonlySet<string>,
  environment: EnvironmentReader,
  isLaterSecret: IsLaterSecret,
): readonly string[] | undefined {
  const names: string[] = [];
  const cursor = environment.variables();
  while (cursor.next()) if (wanted.has(cursor.name) && (cursor.secret || isLaterSecret(cursor))) names.push(cursor.name);
  return names.length > auditedVariablesMax ? undefined : names;
}

/** Writes the variable at the cursor as the fields of an `envcli.v1.Variable`. */
export function writeVariable(
  writer: ProtoWriter,
  cursor: VariableCursor,
  { view, secrets, reveals, namespace, environment, revision, selected }: VariableContext,
  secret: boolean = cursor.secret,
): void {
  writer.bytes(variableField.name, cursor.nameBytes);
  if (secret && view === 'full') reveals.add(namespace, environment, revision, selected);
  if (view === 'full' || ((view === 'masked' || view === 'concealed') && !secret))
    writer.presentBytes(variableField.value, plaintextOf(secrets, { namespace, environment }, cursor));
  writer.bool(variableField.secret, secret);
  const isMeasured = view !== 'blank' && (view !== 'concealed' || !secret);
  if (isMeasured) writer.uint(variableField.valueBytes, cursor.plainLengthBytes);
  if (cursor.secret && isMeasured) writer.hex(variableField.valueHash, cursor.hash!);
  writer.uint(variableField.type, typeNumbers.get(cursor.type)!);
  writer.bytes(variableField.comment, cursor.comment);
  writer.uint(variableField.modifyRevision, cursor.changedRevision);
}

/** Writes labels as a `map<string, string>`. */
export function writeLabels(writer: ProtoWriter, field: number, labels: readonly Label[]): void {
  for (const { key, value } of labels) {
    const start = writer.begin(field);
    writer.string(1, key);
    writer.string(2, value);
    writer.end(start);
  }
}
