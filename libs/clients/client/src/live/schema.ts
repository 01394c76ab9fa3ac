import type { Variable } from '../environments/environment.ts';

/** The values of an environment by variable name. Unknown names have no value. */
export type Values = Readonly<Record<string, string | undefined>>;

/**
 * Converts a string to a value. Throws if the string is not valid. The error message must state the expected format, for example
 * 'must be a number'. It is shown unless the variable is secret.
 */
export interface VariableParser<V> {
  (text: string): V;
  /** Returns the value for a missing variable. Without this function, the variable is required. */
  readonly absent?: () => V;
}

/** A schema with a parser for each required variable. */
export type VariableParsers = Readonly<Record<string, VariableParser<unknown>>>;

/** The values that {@link VariableParsers} return. */
export type Parsed<S extends VariableParsers> = { readonly [Name in keyof S]: ReturnType<S[Name]> };

/**
 * A schema of a library that implements Standard Schema (https://standardschema.dev), for example zod, valibot or arktype. It
 * validates {@link Values} and must be synchronous.
 */
export interface StandardSchema<Output> {
  readonly '~standard': {
    readonly version: 1;
    readonly vendor: string;
    readonly validate: (values: unknown) => StandardResult<Output> | Promise<StandardResult<Output>>;
    readonly types?: { readonly input: unknown; readonly output: Output } | undefined;
  };
}

type StandardResult<Output> =
  | { readonly value: Output; readonly issues?: undefined }
  | {
      readonly issues: readonly {
        readonly message: string;
        readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined;
      }[];
    };

/** A variable that does not match the schema. Never contains the value of a secret. */
export interface VariableProblem {
  /** Empty if the problem concerns the whole environment. */
  readonly variable: string;
  readonly problem: string;
}

export type ParseResult<T> =
  { readonly kind: 'valid'; readonly values: T } | { readonly kind: 'invalid'; readonly problems: readonly VariableProblem[] };

export function describeProblems(problems: readonly VariableProblem[]): string {
  return problems
    .map(({ variable, problem }) => (variable === '' ? `the environment ${problem}` : `${variable} ${problem}`))
    .join('; ');
}

/** Parses the variables with the schema. Without a schema, the values are strings. */
export function parseVariables(
  variables: readonly Variable[],
  schema: VariableParsers | StandardSchema<unknown> | undefined,
): ParseResult<unknown> {
  if (schema === undefined) return { kind: 'valid', values: frozen(valueEntriesOf(variables)) };
  return isStandard(schema) ? parseWithStandardSchema(variables, schema) : parseWithParsers(variables, schema);
}

function isStandard(schema: VariableParsers | StandardSchema<unknown>): schema is StandardSchema<unknown> {
  const standard = (schema as Partial<StandardSchema<unknown>>)['~standard'];
  return typeof standard === 'object' && typeof standard.validate === 'function';
}

function valueEntriesOf(variables: readonly Variable[]): [string, string][] {
  return variables.flatMap(({ name, value }) => (value === null ? [] : [[name, value] as [string, string]]));
}

/** Uses an object without a prototype, because variables can have names such as `constructor` and `__proto__`. */
function frozen(entries: readonly (readonly [string, unknown])[]): unknown {
  const values: Record<string, unknown> = Object.create(null);
  for (const [name, value] of entries) values[name] = value;
  return Object.freeze(values);
}

function parseWithParsers(variables: readonly Variable[], schema: VariableParsers): ParseResult<unknown> {
  const byName = new Map(variables.map((variable) => [variable.name, variable]));
  const problems: VariableProblem[] = [];
  const entries = Object.entries(schema).map(([name, parse]): [string, unknown] => {
    const variable = byName.get(name);
    try {
      if (variable === undefined && parse.absent !== undefined) return [name, parse.absent()];
      const problem = missingProblemOf(variable);
      if (problem !== null) problems.push({ variable: name, problem });
      else return [name, rejectNaN(parse(variable!.value!))];
    } catch (error) {
      problems.push({ variable: name, problem: problemMessage((error as Partial<Error> | null)?.message, variable) });
    }
    return [name, undefined];
  });
  return problems.length > 0 ? { kind: 'invalid', problems } : { kind: 'valid', values: frozen(entries) };
}

function missingProblemOf(variable: Variable | undefined): string | null {
  if (variable === undefined) return 'does not exist';
  if (variable.value === null) return "is a secret, which the masked view hides: use the view 'full'";
  return null;
}

/** Rejects NaN, which `Number` returns for strings that are not numbers. */
function rejectNaN(value: unknown): unknown {
  if (typeof value === 'number' && Number.isNaN(value)) throw new TypeError('must be a number');
  return value;
}

/** Hides the message for secrets, because a parser can include the value in it. */
function problemMessage(message: string | undefined, variable: Variable | undefined): string {
  const isSecret = variable?.secret === true;
  return isSecret || message === undefined || message === '' ? 'does not match the schema' : message;
}

function parseWithStandardSchema(variables: readonly Variable[], schema: StandardSchema<unknown>): ParseResult<unknown> {
  const byName = new Map(variables.map((variable) => [variable.name, variable]));
  const anySecret = variables.find(({ secret }) => secret);
  let result: StandardResult<unknown> | Promise<StandardResult<unknown>>;
  try {
    result = schema['~standard'].validate(Object.fromEntries(valueEntriesOf(variables)));
  } catch (error) {
    const problem = problemMessage((error as Partial<Error> | null)?.message, anySecret);
    return { kind: 'invalid', problems: [{ variable: '', problem }] };
  }
  if (result instanceof Promise) {
    // Prevents an unhandled rejection.
    result.catch(() => undefined);
    return { kind: 'invalid', problems: [{ variable: '', problem: 'cannot be checked by an asynchronous schema' }] };
  }
  if (result.issues === undefined) return { kind: 'valid', values: result.value };
  const problems = result.issues.map(({ message, path }): VariableProblem => {
    const [first] = path ?? [];
    const name = first === undefined ? '' : String(typeof first === 'object' ? first.key : first);
    const variable = byName.get(name);
    const masked = variable?.value === null ? missingProblemOf(variable) : null;
    // A problem of the whole environment can contain any value.
    return { variable: name, problem: masked ?? problemMessage(message, name === '' ? anySecret : variable) };
  });
  return { kind: 'invalid', problems };
}
