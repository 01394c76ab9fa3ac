import {
  cursorOn,
  encodeHead,
  encodeLabels,
  type EnvironmentHead,
  EnvironmentReader,
  isLabelKey,
  isLabelValue,
  type Label,
  PropertySection,
  secretHashBytes,
  sortedLabels,
  toRevision,
  type Variable,
  type VariableCursor,
  writeVariable,
} from '@env-cli/keyspace';
import { ByteWriter, decodeUtf8, encodeUtf8, hmacSha256 } from '@env-cli/support';

/** An environment as registers. Labels, the description and its existence have the form of plain variables. Empty if it is deleted. */
export type RegisterValues = ReadonlyMap<string, VariableCursor>;

// The key of a variable is its name, which cannot begin with a space.
export const existenceKey = ' exists';
export const descriptionKey = ' description';
export const labelKeyPrefix = ' label ';

const none = new Uint8Array(0);
const writer = new ByteWriter(16 * 1024);

export function isVariableKey(key: string): boolean {
  return !key.startsWith(' ');
}

/** Checks a register that is not a variable. */
export function isValidProperty(key: string, value: VariableCursor | null): boolean {
  if (value?.hash) return false;
  if (!key.startsWith(labelKeyPrefix)) return key === existenceKey || key === descriptionKey;
  return isLabelKey(key.slice(labelKeyPrefix.length)) && isLabelValue(decodeUtf8(value?.valueBytes ?? none));
}

export function registerValueOf(variable: Omit<Variable, 'changedRevision'>): VariableCursor {
  writeVariable(writer, { ...variable, changedRevision: toRevision(0) });
  return cursorOn(writer.cut());
}

/** The value with the secret mark. Apply cannot encrypt, so a value that its author has declared as plain stays unencrypted. */
export function markedSecret(value: VariableCursor, hashKey: Uint8Array): VariableCursor {
  if (value.secret) return value;
  const hash = value.hash ?? hmacSha256(hashKey, value.valueBytes).subarray(0, secretHashBytes);
  return registerValueOf({ ...value.variable(), secret: true, hash });
}

export function isSameValue(a: VariableCursor | null | undefined, b: VariableCursor | null | undefined): boolean {
  return a && b ? a.hasSameContent(b) : !a && !b;
}

export function differingKeys(a: RegisterValues, b: RegisterValues): string[] {
  return [...new Set([...a.keys(), ...b.keys()])].filter((key) => !isSameValue(a.get(key), b.get(key)));
}

export function valuesOf(environment: EnvironmentReader | null): RegisterValues {
  const values = new Map<string, VariableCursor>();
  if (environment === null) return values;
  const add = (name: string, bytes: Uint8Array): unknown =>
    values.set(
      name,
      registerValueOf({ name, value: { kind: 'plain', bytes }, secret: false, hash: null, type: null, comment: none }),
    );
  add(existenceKey, none);
  if (environment.description.length > 0) add(descriptionKey, environment.description);
  for (const { key, value } of environment.labels()) add(labelKeyPrefix + key, encodeUtf8(value));
  for (const cursor = environment.variables(); cursor.next();) values.set(cursor.name, cursor.copy());
  return values;
}

export interface EnvironmentParts {
  readonly description: Uint8Array;
  readonly labels: readonly Label[];
  /** Sorted by name. */
  readonly variables: readonly VariableCursor[];
}

export function partsOf(values: RegisterValues): EnvironmentParts {
  const keys = [...values.keys()].toSorted();
  const labels = keys
    .filter((key) => key.startsWith(labelKeyPrefix))
    .map((key) => ({ key: key.slice(labelKeyPrefix.length), value: decodeUtf8(values.get(key)!.valueBytes) }));
  return {
    description: values.get(descriptionKey)?.valueBytes ?? none,
    labels: sortedLabels(labels),
    variables: keys.filter(isVariableKey).map((key) => values.get(key)!),
  };
}

/** An environment that no row contains. */
export function environmentOf(namespace: string, name: string, head: EnvironmentHead, values: RegisterValues): EnvironmentReader {
  const { description, labels, variables } = partsOf(values);
  const [headBytes, labelBytes] = [encodeHead(writer, head), encodeLabels(writer, labels)];
  writer.raw(headBytes).bytes(description).bytes(labelBytes).varint(variables.length);
  for (const { encoded } of variables) writer.raw(encoded);
  return new EnvironmentReader(namespace, name, PropertySection.none, writer.cut());
}
