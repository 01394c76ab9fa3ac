import { resolvedBytesMax, shownBytesMax, type VariableContent } from '@env-cli/keyspace';

import type { Limits } from '../limits/cluster-limits.ts';
import type { Definition } from './definition.ts';
import type { LinkBudget } from './link-budget.ts';
import { type LinkFailureCode, Unresolved } from './link-failure.ts';
import { linkLimits } from './link-limits.ts';
import { isInScope } from './link-properties.ts';

export interface ResolutionContext {
  /** The definition of a source, or why the dependent cannot have it. */
  readonly sourceOf: (name: string) => Definition | LinkFailureCode;
  readonly limits: Limits;
  readonly budget: LinkBudget;
  /** A reference to another environment keeps the part that the template has. */
  readonly keepsParts: boolean;
}

interface Source {
  readonly definition: Definition;
  /** Null if the dependent may take all variables. */
  readonly granted: ReadonlySet<string> | null;
}

const none = new Uint8Array(0);

/** A part is looked up, copied and encoded. */
const stepsPerPart = 8;

/**
 * Resolves one dependent. It reads only definitions, and never the copies in another row, so the order of dependents does not matter.
 * Each source must have a link grant for the dependent itself, so no environment can pass on the variables of another.
 */
export class Resolution {
  /** The other environments that were read, also by a failed attempt. */
  readonly sources = new Set<string>();
  readonly #dependent: string;
  readonly #context: ResolutionContext;
  readonly #known = new Map<string, Source>();
  /** The variable of the dependent that is being resolved. */
  #variable = '';
  #partsOfVariable = 0;
  #partsOfEnvironment = 0;

  constructor(dependent: string, context: ResolutionContext) {
    this.#dependent = dependent;
    this.#context = context;
  }

  /** All variables of the dependent, each with its origin. They are views of the definitions. Throws `Unresolved`. */
  variablesOf(definition: Definition): ReadonlyMap<string, VariableContent> {
    const { limits, budget } = this.#context;
    this.#requireAtMost('linkedNameBytesMax', definition.name.length);
    this.#known.set(this.#dependent, { definition, granted: null });
    const variables = new Map<string, VariableContent>();
    for (const ancestor of this.#lineage(this.#dependent, '')) {
      budget.spendSteps(ancestor.variables.size);
      for (const variable of ancestor.variables.values())
        if (!variables.has(variable.name)) variables.set(variable.name, variable);
    }
    let bytes = 0;
    for (const variable of variables.values()) {
      this.#variable = variable.name;
      this.#partsOfVariable = 0;
      const resolved = this.#resolved(variable, this.#dependent, []);
      if (resolved !== variable) {
        if (resolvedBytesMax(resolved) > limits.valueBytesMax)
          throw Unresolved.above('valueBytesMax', limits.valueBytesMax, variable.name);
        variables.set(variable.name, resolved);
      }
      bytes += shownBytesMax(resolved);
      if (bytes > limits.environmentBytesMax)
        throw Unresolved.above('environmentBytesMax', limits.environmentBytesMax, variable.name);
    }
    return variables;
  }

  /** A variable as `owner` has it. `path` lists the templates that contain it. */
  #resolved(variable: VariableContent, owner: string, path: readonly string[]): VariableContent {
    const details = variable.details!;
    const { template } = details;
    if (template === null) return variable;
    const step = `${owner}:${variable.name}`;
    if (path.includes(step)) throw this.#failure('link-cycle', owner, variable.name);
    this.#requireAtMost('templateLevelsMax', path.length + 1);
    const parts = template.references.map(({ environment, variable: name }, at) =>
      this.#part(environment || owner, name, [...path, step], template.parts[at]),
    );
    const secret = template.secret || parts.some((part) => part.secret);
    return { ...variable, secret, details: { ...details, template: { ...template, parts } } };
  }

  #part(owner: string, name: string, path: readonly string[], stored: VariableContent | undefined): VariableContent {
    this.#requireAtMost('templatePartsMax', ++this.#partsOfVariable);
    this.#requireAtMost('environmentPartsMax', ++this.#partsOfEnvironment);
    this.#context.budget.spendSteps(stepsPerPart);
    const variable = this.#context.keepsParts && owner !== this.#dependent ? stored : this.#find(owner, name);
    if (variable === undefined) throw this.#failure('reference-missing', owner, name);
    const { value, secret, hash, details } = this.#resolved(variable, owner, path);
    return { name, value, secret, hash, type: null, comment: none, details: { ...details!, expireMs: 0 } };
  }

  #find(owner: string, name: string): VariableContent | undefined {
    for (const { variables } of this.#lineage(owner, name)) {
      const variable = variables.get(name);
      if (variable !== undefined) return variable;
    }
    return undefined;
  }

  /** An environment and its ancestors in the order of their precedence. Each must grant `wanted`, or all variables if it is empty. */
  *#lineage(name: string, wanted: string, path: readonly string[] = [], seen = new Set<string>()): Iterable<Definition> {
    this.#context.budget.spendSteps(1);
    if (path.includes(name)) throw this.#failure('link-cycle', name, '');
    if (seen.has(name)) return;
    seen.add(name);
    const { definition, granted } = this.#known.get(name) ?? this.#read(name, wanted);
    if (granted !== null && !granted.has(wanted)) throw this.#failure('link-not-granted', name, wanted);
    yield definition;
    for (const parent of definition.parents.toReversed()) yield* this.#lineage(parent, wanted, [...path, name], seen);
  }

  #read(name: string, wanted: string): Source {
    this.#requireAtMost('sourcesMax', this.sources.size + 1);
    this.sources.add(name);
    const definition = this.#context.sourceOf(name);
    if (typeof definition === 'string') throw this.#failure(definition, name, wanted);
    const lists = definition.grants.filter(({ scope }) => isInScope(scope, this.#dependent)).map(({ variables }) => variables);
    const granted = lists.some(({ length }) => length === 0) ? null : new Set(lists.flat());
    this.#context.budget.spendSteps(granted?.size ?? 0);
    this.#known.set(name, { definition, granted });
    return { definition, granted };
  }

  #requireAtMost(limit: keyof typeof linkLimits, actual: number): void {
    if (actual > linkLimits[limit]) throw Unresolved.above(limit, linkLimits[limit], this.#variable);
  }

  #failure(code: LinkFailureCode, source: string, detail: string): Unresolved {
    return new Unresolved({ code, variable: this.#variable, source, detail });
  }
}
