import type { MirrorLayout } from '@env-cli/mirroring';
import { TargetError } from '@env-cli/outbox';

import type { ObjectNames } from './rendering.ts';
import { type Spelling, spellings, usualNames } from './spelling.ts';

const literal = '[A-Za-z0-9_.-]*';
const perVariable = new RegExp(
  `^(${literal})(?:(\\{environment\\})(${literal}))?\\{variable(?::(lower|upper|kebab|colon))?\\}(${literal})$`,
);
const blob = new RegExp(`^(${literal})(\\{environment\\})?(${literal})$`);

/** How a store without folders spells a name. */
export interface FlatNameRules {
  /** Converts a name to characters that the store accepts, for example `payments/prod` to `payments-prod`. */
  readonly fold: (name: string) => string;
  /** The template of a mirror that names none. */
  readonly templates: Readonly<Record<MirrorLayout, string>>;
}

/**
 * The names of keys in a store without folders, such as `payments-prod--DB_URL`. A template without `{environment}` suits a store that holds
 * one environment. If two environments have the same name, the stamp of the first one protects its keys, and the second one is refused.
 * A protection comes before this order.
 */
export class FlatNames implements ObjectNames {
  readonly #rules: FlatNameRules;
  readonly #layout: MirrorLayout;
  readonly #head: string;
  readonly #hasEnvironment: boolean;
  readonly #between: string;
  readonly #spelling: Spelling;
  readonly #tail: string;

  /** An empty template is the default of the store. Throws {@link TargetError} (`refused`). */
  constructor(prefix: string, template: string, layout: MirrorLayout, rules: FlatNameRules) {
    const used = template === '' ? rules.templates[layout] : template;
    const parts = (layout === 'blob' ? blob : perVariable).exec(used);
    if (parts === null || used === '') throw new TargetError('refused', templateProblem(used, layout, rules));
    const [, before = '', environment, between = '', spelling = 'as-is', tail = ''] = parts;
    this.#rules = rules;
    this.#layout = layout;
    this.#head = `${prefix}${before}`;
    this.#hasEnvironment = environment !== undefined;
    this.#between = between;
    this.#spelling = spelling as Spelling;
    this.#tail = tail;
  }

  key(environment: string, variable: string): string {
    const place = this.#hasEnvironment ? `${environment}${this.#between}` : this.#between;
    const name = this.#layout === 'blob' ? '' : `${spellings[this.#spelling](variable)}${this.#tail}`;
    return this.#rules.fold(`${this.#head}${place}${name}`);
  }

  /**
   * The part of a key that names its environment. Keys of one environment have the same part. Keys of several environments can share it if the
   * store spells the environments equally, or if the template does not contain them.
   */
  environmentPart(key: string): string {
    if (!this.#hasEnvironment) return '';
    if (this.#layout === 'blob') return key;
    const between = this.#rules.fold(this.#between);
    const end = between === '' ? -1 : key.indexOf(between, this.#rules.fold(this.#head).length);
    return end === -1 ? '' : key.slice(0, end);
  }

  /** The environment of a key, in the spelling of the store. A stamp contains its real name. Null if the key contains none. */
  environmentOf(key: string): string | null {
    if (!this.#hasEnvironment) return null;
    const start = this.#rules.fold(this.#head);
    const end = this.#layout === 'blob' ? this.#rules.fold(this.#between) : '';
    const part = this.environmentPart(key);
    if (!part.startsWith(start) || !part.endsWith(end) || part.length <= start.length + end.length) return null;
    return part.slice(start.length, part.length - end.length);
  }

  /** The variable of a key; null for the layout `blob`, or if the key does not match the template. */
  variableOf(key: string): string | null {
    if (this.#layout === 'blob') return null;
    const between = this.#rules.fold(this.#between);
    const start = this.#hasEnvironment ? `${this.environmentPart(key)}${between}` : `${this.#rules.fold(this.#head)}${between}`;
    const tail = this.#rules.fold(this.#tail);
    if (!key.startsWith(start) || !key.endsWith(tail) || key.length <= start.length + tail.length) return null;
    return usualNames[this.#spelling](key.slice(start.length, key.length - tail.length));
  }

  /** Refuses an environment whose end cannot be found in the key: `a--b` with `C` would have the same key as `a` with `b--C`. */
  problem(environment: string): string | null {
    if (this.#layout === 'blob' || !this.#hasEnvironment || this.#between === '') return null;
    const folded = this.#rules.fold(environment);
    const between = this.#rules.fold(this.#between);
    if (`${folded}${between}`.indexOf(between) === folded.length) return null;
    return `the environment is named ${folded} at the target, which makes the separator ${between} ambiguous: rename it, or use another name template`;
  }
}

/** A prefix of flat names, with a `-` at its end unless it is empty, and its segments for the key of the target. */
export function flatPrefixOf(
  written: string,
  fold: FlatNameRules['fold'],
): { readonly prefix: string; readonly segments: string[] } {
  const segments = fold(written)
    .split('-')
    .filter((segment) => segment !== '');
  return { prefix: segments.length === 0 ? '' : `${segments.join('-')}-`, segments };
}

function templateProblem(template: string, layout: MirrorLayout, { templates }: FlatNameRules): string {
  const rule =
    layout === 'blob'
      ? 'can contain {environment} once and no {variable}'
      : 'must end with {variable} and can contain {environment} before it';
  return `the name template ${template} is not valid: for the layout ${layout} it ${rule}, as in ${templates[layout]}. All other characters must be letters, digits or _.-`;
}
