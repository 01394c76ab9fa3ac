import { isPublicName } from './secret-likeness.ts';

type VariableType = 'string' | 'number' | 'boolean' | 'json' | 'url' | 'duration' | 'bytes';

/** A variable of a read. A masked one has null as its value and as the text of its template. */
export interface DefinedVariable {
  readonly name: string;
  readonly value: string | null;
  readonly secret: boolean;
  readonly type: VariableType | null;
  readonly comment: string;
  readonly origin?: string;
  readonly template?: { readonly text: string | null; readonly secret: boolean };
  readonly expireTime?: Date;
}

export interface LinkGrant {
  readonly scope: string;
  /** Empty for all. */
  readonly variables: readonly string[];
}

export interface DefinedEnvironment {
  readonly name: string;
  readonly variables: readonly DefinedVariable[];
  readonly labels: Readonly<Record<string, string>>;
  readonly description: string;
  readonly links?: { readonly parents: readonly string[]; readonly grants: readonly LinkGrant[] };
}

export type Update = {
  readonly secret?: boolean;
  readonly noGuess?: boolean;
  readonly comment: string;
  readonly expireTime?: Date | null;
} & ({ readonly template: string } | { readonly value: string; readonly type?: VariableType; readonly removesType?: true });

type Updates = Readonly<Record<string, Update>>;

/** An operation of a write, in the form of the SDK. */
export type PlannedOperation = { readonly environment: string } & (
  | ({ readonly kind: 'create'; readonly variables: Updates } & Pick<DefinedEnvironment, 'labels' | 'description'>)
  | { readonly kind: 'set'; readonly variables: Updates }
  | { readonly kind: 'unset'; readonly names: readonly string[] }
  | { readonly kind: 'set-parents'; readonly parents: readonly string[] }
  | { readonly kind: 'link-grants'; readonly give: readonly LinkGrant[]; readonly revoke?: readonly string[] }
  | { readonly kind: 'delete' }
);

/** A scope is a name, a folder that ends with `/`, or empty for all names. */
export function coversName(scope: string, name: string): boolean {
  return scope === '' || scope === name || (scope.endsWith('/') && name.startsWith(scope));
}

export function ownVariablesOf({ variables }: DefinedEnvironment): DefinedVariable[] {
  return variables.filter(({ origin }) => origin === undefined);
}

/**
 * The update that defines a revealed variable at another place. `parents` are those of that place. An override of a secret becomes a
 * secret unless the update declares otherwise. No other value gets this declaration, because the cluster then stores it unencrypted.
 * A plain variable stays plain.
 */
export function updateOf(variable: DefinedVariable, parents: readonly DefinedEnvironment[] = []): Update {
  const { name, value, secret, type, comment, template, expireTime } = variable;
  const definition = template ? template.text : value;
  if (definition === null) throw new Error(`${name} must be revealed before it is written again`);
  const common = { comment, ...(expireTime && { expireTime }) };
  if (template) return { ...common, template: definition, secret: template.secret };
  const overridesSecret = parents.some(({ variables }) => variables.some((each) => each.name === name && each.secret));
  return { ...common, value: definition, ...(type && { type }), ...(secret || overridesSecret ? { secret } : { noGuess: true }) };
}

/** The member guesses the mark of a copy. It must not refuse one for a value that a user has chosen to make public. */
export function publicChoiceOf(variable: { readonly name: string; readonly secret: boolean; readonly template?: unknown }): {
  readonly noGuess?: true;
} {
  // The parts of a template can be secrets only at its new place.
  const isChosen = variable.template === undefined ? !variable.secret : variable.secret;
  return isChosen && isPublicName(variable.name) ? { noGuess: true } : {};
}

/** `environment` is empty in `${NAME}`. */
interface Reference {
  readonly environment: string;
  readonly variable: string;
}

/** Matches `$${` or a reference. A stored template has no other `${`. */
const templateToken = /\$\$\{|\$\{(?:([^:}]*):)?([^|}]*)(\|url)?\}/g;

/** Returns the variable itself if no reference changes, or if it is masked. */
export function withReferences(variable: DefinedVariable, replace: (reference: Reference) => Reference): DefinedVariable {
  const { template } = variable;
  const text = template?.text?.replace(templateToken, (token, environment = '', name?: string, filter: string = '') => {
    if (name === undefined) return token;
    const next = replace({ environment: environment as string, variable: name });
    return `\${${next.environment && `${next.environment}:`}${next.variable}${filter}}`;
  });
  return text === undefined || text === template!.text ? variable : { ...variable, template: { ...template!, text } };
}
