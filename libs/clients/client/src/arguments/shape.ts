/** The type of a value at run time. tools/setup/argument-shapes.mjs derives shapes from the types of the SDK. */
export type Shape =
  | keyof typeof simpleShapes
  | { readonly values: readonly (string | number | boolean)[] }
  | { readonly items: Shape }
  /** An object with any keys. */
  | { readonly entries: Shape }
  /** The name of an optional property ends with `?`. Other properties are allowed, as in TypeScript. */
  | { readonly properties: Readonly<Record<string, Shape>> }
  | { readonly either: readonly Shape[] };

/** The parameters of a function. */
export interface Signature {
  /** Whether the function returns a promise. */
  readonly rejects: boolean;
  /** The name of an optional parameter ends with `?`, and that of a rest parameter starts with `...`. */
  readonly parameters: Readonly<Record<string, Shape>>;
}

type LimitedType = 'string' | 'number';

/** The place at which a value differs from its shape. */
export interface Mismatch {
  /** For example `.variables[0]`. Empty for the value itself. */
  readonly path: string;
  /** The alternatives that are allowed there. */
  readonly expected: readonly string[];
  /** The types of which only some values are allowed there. */
  readonly limitedTypes: readonly LimitedType[];
  /** Can be a secret. */
  readonly actual: unknown;
  /** Whether the place is the property that selects a variant, such as `kind`. */
  readonly isTag: boolean;
}

/** Returns null if the value has the shape. */
export type Check = (value: unknown) => Mismatch | null;

/** For example `Date` or `Map`. Unlike `instanceof`, this also works for objects of another realm, such as those in Jest. */
export function classOf(value: unknown): string {
  return Object.prototype.toString.call(value).slice('[object '.length, -1);
}

/** The API cannot represent larger numbers. */
function isAmount(value: unknown): boolean {
  return typeof value === 'number' && value >= 0 && value <= Number.MAX_SAFE_INTEGER;
}

const simpleShapes = {
  any: ['anything', () => true],
  absent: ['omitted', (value) => value === undefined],
  null: ['null', (value) => value === null],
  string: ['a string', (value) => typeof value === 'string'],
  boolean: ['a boolean', (value) => typeof value === 'boolean'],
  count: ['an integer of 0 or more', (value) => Number.isSafeInteger(value) && (value as number) >= 0, 'number'],
  number: ['a finite number of 0 or more', isAmount, 'number'],
  limit: ['a number of 0 or more', (value) => isAmount(value) || value === Infinity, 'number'],
  function: ['a function', (value) => typeof value === 'function'],
  bytes: ['a Uint8Array', (value) => classOf(value) === 'Uint8Array'],
  date: ['a valid Date', (value) => classOf(value) === 'Date' && !Number.isNaN((value as Date).getTime())],
  signal: ['an AbortSignal', (value) => typeof (value as Partial<AbortSignal> | null)?.addEventListener === 'function'],
} satisfies Record<string, readonly [expected: string, isValid: (value: unknown) => boolean, limitedType?: LimitedType]>;

/**
 * Options for which null means the default. Elsewhere null is refused, because an omitted `ifRevision` or `environments` would
 * widen a change.
 */
const nullableOptions: readonly string[] = ['namespace?', 'reason?', 'signal?', 'tls?', 'backoff?', 'token?', 'type?'];

/** These have no own properties, so they would count as empty, and `replace` would remove all variables. */
const containers: readonly string[] = ['Array', 'Map', 'Set', 'Promise'];

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  if (typeof value !== 'object' || value === null) return false;
  return Object.getPrototypeOf(value) === Object.prototype || !containers.includes(classOf(value));
}

function mismatch(expected: readonly string[], actual: unknown, limitedType?: LimitedType): Mismatch {
  return { path: '', expected, limitedTypes: limitedType === undefined ? [] : [limitedType], actual, isTag: false };
}

function below(step: string, inner: Mismatch, isTag = false): Mismatch {
  return { ...inner, path: `${step}${inner.path}`, isTag };
}

/** Creates the check for a shape once, so that a call does not interpret the shape. */
export function checkOf(shape: Shape): Check {
  if (typeof shape === 'string') {
    const [expected, isValid, limitedType] = simpleShapes[shape];
    return (value) => (isValid(value) ? null : mismatch([expected], value, limitedType));
  }
  if ('values' in shape) {
    const expected = shape.values.map((each) => (typeof each === 'string' ? `'${each}'` : String(each)));
    const limitedType = shape.values.some((each) => typeof each === 'string') ? 'string' : undefined;
    return (value) => (shape.values.includes(value as string) ? null : mismatch(expected, value, limitedType));
  }
  if ('items' in shape) return itemsCheck(checkOf(shape.items));
  if ('entries' in shape) return entriesCheck(checkOf(shape.entries));
  return 'properties' in shape ? propertiesCheck(shape.properties) : eitherCheck(shape.either.map(checkOf));
}

function itemsCheck(check: Check): Check {
  return (value) => {
    if (!Array.isArray(value)) return mismatch(['an array'], value);
    for (let index = 0; index < value.length; index++) {
      const found = check(value[index]);
      if (found !== null) return below(`[${index}]`, found);
    }
    return null;
  };
}

function entriesCheck(check: Check): Check {
  return (value) => {
    if (!isObject(value)) return mismatch(['an object'], value);
    for (const key of Object.keys(value)) {
      const found = check(value[key]);
      if (found !== null) return below(`.${key}`, found);
    }
    return null;
  };
}

function propertiesCheck(shapes: Readonly<Record<string, Shape>>): Check {
  const tag = Object.entries(shapes).find(
    ([name, shape]) => !name.endsWith('?') && typeof shape === 'object' && 'values' in shape,
  );
  const properties = Object.entries(shapes)
    .map(([name, shape]) => ({
      key: name.replace(/\?$/, ''),
      isOptional: name.endsWith('?'),
      isNullable: nullableOptions.includes(name),
      isTag: name === tag?.[0],
      check: checkOf(shape),
    }))
    .toSorted((a, b) => Number(b.isTag) - Number(a.isTag));
  // The schemas of some libraries are functions.
  const canBeFunction = '~standard' in shapes;
  return (value) => {
    if (!isObject(value) && !(canBeFunction && typeof value === 'function')) return mismatch(['an object'], value);
    for (const { key, isOptional, isNullable, isTag, check } of properties) {
      const given = (value as Readonly<Record<string, unknown>>)[key];
      if (given === undefined ? isOptional : given === null && isNullable) continue;
      const found = check(given);
      if (found !== null) return below(`.${key}`, found, isTag);
    }
    return null;
  };
}

function eitherCheck(checks: readonly Check[]): Check {
  return (value) => {
    for (const check of checks) if (check(value) === null) return null;
    return closestOf(checks.map((check) => check(value)!));
  };
}

/** The mismatch of the alternative that the caller has most likely meant, with all that is allowed at its place. */
function closestOf(mismatches: readonly Mismatch[]): Mismatch {
  const inner = mismatches.filter(({ path }) => path !== '');
  const selected = inner.filter(({ isTag }) => !isTag);
  // A property that is missing deep inside shows that the caller meant the alternative around it.
  const [deepest] = selected.toSorted((a, b) => b.path.split('.').length - a.path.split('.').length);
  const closest = selected.find(({ actual }) => actual !== undefined) ?? deepest ?? inner[0] ?? mismatches[0]!;
  const peers = closest.path === '' || closest.isTag ? mismatches.filter(({ path }) => path === closest.path) : [closest];
  const limitedTypes = peers.flatMap((peer) => peer.limitedTypes);
  return { ...closest, expected: [...new Set(peers.flatMap(({ expected }) => expected))], limitedTypes };
}
