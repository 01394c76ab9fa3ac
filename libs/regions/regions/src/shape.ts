import { MalformedBytes } from '@env-cli/support';

/**
 * Checks a value from JSON, and returns it with only the known fields, in a fixed order. Equal values then have equal JSON.
 * Throws `MalformedBytes`, which never quotes the value.
 */
export type Shape<T> = (value: unknown) => T;

/** The type of the values that a shape accepts. */
export type Of<S> = S extends Shape<infer T> ? T : never;

type Fields = Readonly<Record<string, Shape<unknown>>>;
type OptionalIn<F extends Fields> = { [Name in keyof F]: F[Name] extends { readonly isOptional: true } ? Name : never }[keyof F];
type ObjectOf<F extends Fields> = { readonly [Name in Exclude<keyof F, OptionalIn<F>>]: Of<F[Name]> } & {
  readonly [Name in OptionalIn<F>]?: Of<F[Name]>;
};

function checked<T>(expected: string, accepts: (value: unknown) => boolean): Shape<T> {
  return (value) => {
    if (!accepts(value)) throw new MalformedBytes(`a field that is not ${expected}`);
    return value as T;
  };
}

const anyObject = checked<Readonly<Record<string, unknown>>>('an object', (value) => typeof value === 'object' && value !== null);

export const natural = checked<number>('a natural number', (value) => Number.isSafeInteger(value) && (value as number) >= 0);

export const flag = checked<boolean>('true or false', (value) => typeof value === 'boolean');

export function text(lengthMax: number, pattern?: RegExp): Shape<string> {
  return checked(
    'a valid string',
    (value) => typeof value === 'string' && value.length <= lengthMax && (pattern?.test(value) ?? true),
  );
}

export function oneOf<const Word extends string>(...words: readonly Word[]): Shape<Word> {
  return checked(`one of ${words.join(', ')}`, (value) => words.includes(value as Word));
}

export function nullable<T>(shape: Shape<T>): Shape<T | null> {
  return (value) => (value === null ? null : shape(value));
}

/** A field of an object that can be absent. */
export function optional<T>(shape: Shape<T>): Shape<T> & { readonly isOptional: true } {
  return Object.assign((value: unknown) => shape(value), { isOptional: true } as const);
}

export function list<T>(item: Shape<T>, lengthMax: number): Shape<readonly T[]> {
  const array = checked<readonly unknown[]>(
    `a list of at most ${lengthMax} items`,
    (value) => Array.isArray(value) && value.length <= lengthMax,
  );
  return (value) => array(value).map((each) => item(each));
}

export function object<F extends Fields>(fields: F): Shape<ObjectOf<F>> {
  const entries = Object.entries(fields);
  return (value) => {
    const given = anyObject(value);
    const known: Record<string, unknown> = {};
    for (const [name, shape] of entries)
      if (given[name] !== undefined || !('isOptional' in shape)) known[name] = shape(given[name]);
    return known as ObjectOf<F>;
  };
}

type VariantOf<V extends Readonly<Record<string, Fields>>> = {
  [Kind in keyof V]: { readonly kind: Kind } & ObjectOf<V[Kind]>;
}[keyof V];

/** Objects whose field `kind` selects their other fields. */
export function variants<V extends Readonly<Record<string, Fields>>>(fieldsByKind: V): Shape<VariantOf<V>> {
  const kind = oneOf(...Object.keys(fieldsByKind));
  const shapes = new Map(Object.entries(fieldsByKind).map(([name, fields]) => [name, object({ kind, ...fields })]));
  return (value) => shapes.get(kind(anyObject(value)['kind']))!(value) as VariantOf<V>;
}
