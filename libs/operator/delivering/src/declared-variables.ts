import { hashOf, type StoredVariable } from './content.ts';

interface Generation {
  readonly format?: 'alphanumeric' | 'hex' | 'base64' | 'base64url';
  readonly bytes?: number;
}

interface Expiry {
  /** Milliseconds since 1970, or 0 for never. If absent, the object leaves the expiry to the cluster. */
  readonly expireMs?: number;
}

export type DeclaredValue = Expiry & {
  /** The object has the field `secret`. Without it, the object neither removes a mark nor gives a secret to browsers. */
  readonly isDeclared?: true;
} & (
    | { readonly value: string; readonly secret: boolean }
    | { readonly sealed: string }
    | { readonly template: string }
    | { readonly generate: Generation }
  );

export type WrittenValue = DeclaredValue | (Expiry & { readonly keepValue: true; readonly isDeclared?: never });

/** Values by name. Null: the object names the variable, and leaves its value to the cluster. */
export type DeclaredValues = ReadonlyMap<string, DeclaredValue | null>;

/** The last state in which a variable was equal in object and cluster. */
export interface VariableRecord {
  readonly name: string;
  /** 0 for a template, whose revision also rises with inherited changes. */
  readonly revision: number;
  /** A hash of the definition of a template. */
  readonly template?: string;
  /** A hash of the sealed value. It must not depend on the secret or its keyed hash, because readers of the status could test a guess. */
  readonly seal?: string;
}

export interface Comparison {
  readonly values: DeclaredValues;
  readonly stored: readonly StoredVariable[];
  readonly records: readonly VariableRecord[];
  /** The stored variables that will return to an earlier value. */
  readonly temporary?: readonly string[];
}

export interface VariableChanges {
  readonly set: ReadonlyMap<string, WrittenValue>;
  readonly unset: readonly string[];
  /** Variables that differ and stay. */
  readonly drifted: readonly string[];
}

/** With `overwrite`, the object also wins against changes in the cluster. */
export function variableChanges({ values, stored, records, temporary = [] }: Comparison, overwrite: boolean): VariableChanges {
  const [variables, recorded] = [ownByName(stored), byName(records)];
  const set = new Map<string, WrittenValue>();
  const drifted: string[] = [];
  for (const [name, value] of values) {
    const [variable, record] = [variables.get(name), recorded.get(name)];
    if (value === null) continue;
    const isSame = variable !== undefined && isEqual(value, variable, record);
    // A write of the present value cancels its return only if it removes the expiry.
    const endsReturn = temporary.includes(name) && value.expireMs === undefined && !('generate' in value);
    if (isSame && !endsReturn) continue;
    if (!isSame && !overwrite && record !== undefined && !isAsRecorded(variable, record)) drifted.push(name);
    else if (endsReturn) set.set(name, { ...value, expireMs: 0 });
    else set.set(name, 'generate' in value && variable ? { keepValue: true, expireMs: value.expireMs ?? 0 } : value);
  }
  const unset = records.filter((record) => !values.has(record.name) && isAsRecorded(variables.get(record.name), record));
  return { set, unset: unset.map(({ name }) => name), drifted };
}

/** The next records. `stored` is the state directly after the changes. */
export function recordsAfter(
  { values, stored, records }: Comparison,
  drifted: readonly string[],
  written?: VariableChanges['set'],
): VariableRecord[] {
  const [variables, recorded] = [ownByName(stored), byName(records)];
  return [...values].flatMap(([name, value]) => {
    if (drifted.includes(name)) return recorded.get(name) ?? [];
    const variable = variables.get(name);
    if (value === null || variable === undefined) return [];
    // Any value satisfies `generate`, but the object may remove only the one that it created.
    if ('generate' in value && written?.get(name) !== value) return recorded.get(name) ?? [];
    if ('template' in value) return { name, revision: 0, template: templateHashOf(variable) };
    return { name, revision: variable.modifyRevision, ...('sealed' in value && { seal: hashOf([value.sealed]) }) };
  });
}

/** The recorded sealed values whose secrets have a later revision. Only a member can say whether they are still equal. */
export function sealedValuesToCompare({ values, stored, records }: Comparison): ReadonlyMap<string, { readonly sealed: string }> {
  const variables = ownByName(stored);
  return new Map(
    records.flatMap(({ name, revision, seal }) => {
      const [value, variable] = [values.get(name), variables.get(name)];
      if (!value || !('sealed' in value) || variable?.secret !== true || variable.template) return [];
      return variable.modifyRevision !== revision && seal === hashOf([value.sealed])
        ? [[name, { sealed: value.sealed }] as const]
        : [];
    }),
  );
}

/** Moves the records of the variables that a member found equal to their present revisions. */
export function recordsWithEqual({ stored, records }: Comparison, equal: ReadonlySet<string>): VariableRecord[] {
  const variables = ownByName(stored);
  return records.map((record) =>
    equal.has(record.name) ? { ...record, revision: variables.get(record.name)!.modifyRevision } : record,
  );
}

function isEqual(value: DeclaredValue, variable: StoredVariable, record: VariableRecord | undefined): boolean {
  const { template, expireTime } = variable;
  if (value.expireMs !== undefined && value.expireMs !== (expireTime?.getTime() ?? 0)) return false;
  if ('generate' in value) return true;
  if ('template' in value) return value.template === template?.text && !template.secret;
  if (template) return false;
  if ('sealed' in value) return record?.seal === hashOf([value.sealed]) && record.revision === variable.modifyRevision;
  return value.value === variable.value && value.secret === variable.secret;
}

function isAsRecorded(variable: StoredVariable | undefined, { revision, template }: VariableRecord): boolean {
  return variable?.template ? templateHashOf(variable) === template : variable?.modifyRevision === revision;
}

function templateHashOf({ template, expireTime }: StoredVariable): string {
  return hashOf([template?.text, template?.secret, expireTime?.getTime()]);
}

function ownByName(stored: readonly StoredVariable[]): ReadonlyMap<string, StoredVariable> {
  return byName(stored.filter(({ origin }) => origin === undefined));
}

function byName<T extends { readonly name: string }>(items: readonly T[]): ReadonlyMap<string, T> {
  return new Map(items.map((item) => [item.name, item]));
}
