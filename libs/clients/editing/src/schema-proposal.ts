const nameCharactersMax = 64;

type GuessedType = 'boolean' | 'number' | 'duration' | 'url';

/** Only clear cases: `1.2` can be a version, and a long number an id. */
const typeForms: readonly (readonly [GuessedType, RegExp])[] = [
  ['boolean', /^(?:true|false)$/],
  ['number', /^-?(?:0|[1-9]\d{0,8})$/],
  ['duration', /^\d{1,9}(?:ms|[shd])$/],
  ['url', /^[a-z][a-z\d+]*:\/\/[\w.-]+(?::\d{1,5})?(?:\/\S*)?$/],
];

interface ProposedRule<Type> {
  readonly required: true;
  readonly secret?: true;
  readonly type?: Type | GuessedType;
  readonly description?: string;
}

interface SourceEnvironment<Type> {
  readonly name: string;
  readonly parents: readonly string[];
  readonly variables: readonly {
    readonly name: string;
    /** Null for a secret. */
    readonly value: string | null;
    readonly type?: Type | null | undefined;
    readonly comment?: string | undefined;
    readonly origin?: string | undefined;
    readonly template?: { readonly sources: readonly string[] } | undefined;
  }[];
}

interface ProposedSchema<Type> {
  readonly scope: string;
  /** The sources of the environment in the scope. A base need not have all variables. */
  readonly partial: readonly string[];
  readonly variables: Readonly<Record<string, ProposedRule<Type>>>;
}

/** A first schema for the variables of an environment. It contains no value. The scope defaults to the folder of the environment. */
export function proposeSchema<Type extends string>(
  { name: environment, parents, variables }: SourceEnvironment<Type>,
  scope = environment.replace(/(?<=\/)[^/]+$/, ''),
): ProposedSchema<Type> {
  const sources = new Set([
    ...parents,
    ...variables.flatMap(({ origin, template }) => [origin || [], template?.sources ?? []].flat()),
  ]);
  const rules = variables.map(({ name, value, type, comment }) => [
    name,
    { ...proposeRule(value), ...(type && { type }), ...(comment && { description: comment }) },
  ]);
  const partial = [...sources].filter((source) => source !== environment && source.startsWith(scope));
  return { scope, partial, variables: Object.fromEntries(rules) };
}

/** `value` is null for a secret. */
export function proposeRule(value: string | null): ProposedRule<never> {
  if (value === null) return { required: true, secret: true };
  const [type] = typeForms.find(([, form]) => form.test(value)) ?? [];
  return { required: true, ...(type && { type }) };
}

export function schemaNameOf(scope: string): string {
  return scope.replace(/\/$/, '').replaceAll('/', '-').slice(0, nameCharactersMax) || 'all';
}
