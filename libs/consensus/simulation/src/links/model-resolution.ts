/** An own variable. The model keeps plain strings, and shares no code with the state machine. */
export interface Own {
  readonly text: string;
  readonly form: 'plain' | 'sealed' | 'template';
  readonly secret: boolean;
}

export interface Definition {
  readonly own: ReadonlyMap<string, Own>;
  readonly parents: readonly string[];
  /** The granted variables by scope. An empty list grants all. */
  readonly grants: ReadonlyMap<string, readonly string[]>;
}

export type Definitions = ReadonlyMap<string, Definition>;

export interface Value {
  readonly text: string;
  readonly secret: boolean;
  /** The environment that defines the variable. */
  readonly origin: string;
  /** The structure and the values of all parts. A schema checks a value again if this changes. */
  readonly digest: string;
  /** What the origin has written, and the value of each of its references. */
  readonly own: Own;
  readonly parts: readonly Value[];
}

export type Content = ReadonlyMap<string, Value>;

const token = /\$\$\{|\$\{(?:([^:}]+):)?(\w+)(\|url)?\}/g;

type Written = Pick<Value, 'own' | 'origin' | 'parts'>;

function targetsOf({ text }: Own): string {
  return [...text.matchAll(token)].flatMap(([, other = '', name]) => (name === undefined ? [] : `${other}:${name}`)).join();
}

export function isLinked({ parents, own }: Definition): boolean {
  return parents.length > 0 || [...own.values()].some(({ form }) => form === 'template');
}

export function covers(scope: string, name: string): boolean {
  return scope === '' || scope.endsWith('/') ? name.startsWith(scope) : scope === name;
}

/** Resolves one environment from the start, without an index or a cache. It continues after a failure, to find all of them. */
export class ModelResolution {
  readonly content = new Map<string, Value>();
  readonly sources = new Set<string>();
  /** Codes of refusals. */
  readonly failures = new Set<string>();
  /** Cases that the tests must reach. */
  readonly situations = new Set<string>();
  readonly #definitions: Definitions;
  readonly #dependent: string;
  readonly #frozen: Content | null;

  /** With `frozen`, all values of sources come from that content. */
  constructor(definitions: Definitions, dependent: string, frozen: Content | null = null) {
    this.#definitions = definitions;
    this.#dependent = dependent;
    this.#frozen = frozen;
    const names =
      frozen === null
        ? this.#names(dependent, [])
        : [...definitions.get(dependent)!.own.keys(), ...frozen.keys()].filter((name) => this.#kept(name));
    for (const variable of new Set(names)) {
      const value = this.#value(dependent, variable, []);
      if (value !== null) this.content.set(variable, value);
    }
  }

  #names(environment: string, children: readonly string[]): string[] {
    if (this.sources.has(environment)) this.situations.add('diamond');
    const definition = children.includes(environment) ? this.#fail('link-cycle') : this.#read(environment, '');
    if (definition === null) return [];
    return [...definition.own.keys(), ...definition.parents.flatMap((parent) => this.#names(parent, [...children, environment]))];
  }

  #kept(variable: string): Written | undefined {
    const [own, before] = [this.#definitions.get(this.#dependent)!.own.get(variable), this.#frozen!.get(variable)];
    if (own === undefined) return before?.origin === this.#dependent ? undefined : before;
    return { own, origin: this.#dependent, parts: before && targetsOf(before.own) === targetsOf(own) ? before.parts : [] };
  }

  #written(environment: string, variable: string, stored: Value | undefined): Written | undefined {
    if (this.#frozen !== null) return environment === this.#dependent ? this.#kept(variable) : stored;
    const origin = this.#origin(environment, variable, []);
    return origin === null ? undefined : { origin, own: this.#definitions.get(origin)!.own.get(variable)!, parts: [] };
  }

  #value(environment: string, variable: string, needers: readonly string[], stored?: Value): Value | null {
    const place = `${environment}:${variable}`;
    if (needers.includes(place)) return this.#fail('link-cycle');
    const written = this.#written(environment, variable, stored);
    if (written === undefined) return this.#fail('reference-missing');
    const { own, origin } = written;
    const parts: Value[] = [];
    let { secret } = own;
    if (own.form !== 'template') return { text: own.text, secret, origin, digest: `${own.form} ${own.text}`, own, parts };
    let digest = `sealed ${own.text.replaceAll(token, (found) => (found === '$${' ? '${' : '\0'))}`;
    const text = own.text.replaceAll(token, (_, other?: string, name?: string, url?: string) => {
      if (name === undefined) return '${';
      const part = this.#value(other ?? environment, name, [...needers, place], written.parts[parts.length]);
      if (part === null) return '';
      parts.push(part);
      if (part.secret && !secret) this.situations.add('secret through a part');
      if (needers.length > 0) this.situations.add('nested template');
      if (!other && origin !== environment && part.origin === environment)
        this.situations.add('override in an inherited template');
      secret ||= part.secret;
      digest += `(${part.digest})${url ?? ''}`;
      return url === undefined ? part.text : encodeURIComponent(part.text);
    });
    return { text, secret, origin, digest, own, parts };
  }

  #origin(environment: string, variable: string, children: readonly string[]): string | null {
    const definition = children.includes(environment) ? this.#fail('link-cycle') : this.#read(environment, variable);
    if (definition === null) return null;
    if (definition.own.has(variable)) return environment;
    for (const parent of definition.parents.toReversed()) {
      const origin = this.#origin(parent, variable, [...children, environment]);
      if (origin !== null) return origin;
    }
    return null;
  }

  /** An empty `variable` needs a link grant for all variables. */
  #read(environment: string, variable: string): Definition | null {
    const definition = this.#definitions.get(environment);
    if (environment === this.#dependent) return definition!;
    this.sources.add(environment);
    for (const [scope, only] of definition?.grants ?? [])
      if (covers(scope, this.#dependent) && (only.length === 0 || only.includes(variable))) return definition!;
    return this.#fail('link-not-granted');
  }

  #fail(code: string): null {
    this.failures.add(code);
    return null;
  }
}
