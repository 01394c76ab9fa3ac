import { type MirrorLayout, unnamedEnvironment } from '@env-cli/mirroring';
import { isProbeEnvironment, TargetError } from '@env-cli/outbox';

import type { ObjectNames } from './rendering.ts';
import { type Spelling, spellings, usualNames } from './spelling.ts';

const literal = '[A-Za-z0-9_./-]*';
const perVariable = new RegExp(
  `^(${literal})\\{environment\\}(${literal}/)([^/{}]*)\\{variable(?::(lower|upper|kebab))?\\}([^/{}]*)$`,
);
const blob = new RegExp(`^(${literal})\\{environment\\}(${literal})$`);

/** The default name templates. */
export const defaultTemplates: Readonly<Record<MirrorLayout, string>> = {
  'per-variable': '{environment}/{variable}',
  blob: '{environment}',
};

/**
 * The names of keys below the prefix of a mirror. `{environment}` is in the folders and `{variable}` in the last segment. Each
 * name therefore identifies its environment, and two environments cannot have the same name. The template `{variable}` is for one folder,
 * which holds only the unnamed environment.
 */
export class NameTemplate implements ObjectNames {
  readonly #prefix: string;
  readonly #before: string;
  readonly #after: string;
  readonly #head: string;
  readonly #spelling: Spelling;
  readonly #tail: string;
  readonly #layout: MirrorLayout;
  readonly #isUnnamed: boolean;

  /** Throws {@link TargetError} (`refused`). */
  constructor(prefix: string, template: string, layout: MirrorLayout) {
    this.#isUnnamed = layout !== 'blob' && template === '{variable}';
    const parts: readonly string[] | null = this.#isUnnamed ? [] : (layout === 'blob' ? blob : perVariable).exec(template);
    if (parts === null) throw new TargetError('refused', templateProblem(template, layout));
    const [, before = '', after = '', head = '', spelling = 'as-is', tail = ''] = parts;
    this.#prefix = prefix;
    this.#before = before;
    this.#after = after;
    this.#head = head;
    this.#spelling = spelling as Spelling;
    this.#tail = tail;
    this.#layout = layout;
  }

  /** The folder with all keys of an environment, with a `/` at its end. Null for the layout `blob`, which has one key. */
  folder(environment: string): string | null {
    return this.#layout === 'blob' ? null : this.#placeOf(environment);
  }

  problem(environment: string): string | null {
    if (!this.#isUnnamed || environment === unnamedEnvironment || isProbeEnvironment(environment)) return null;
    return 'the name template has no {environment}, so it suits only the environment that `env-cli cloud adopt` has found';
  }

  #placeOf(environment: string): string {
    return this.#isUnnamed ? this.#prefix : `${this.#prefix}${this.#before}${environment}${this.#after}`;
  }

  /** The key of a variable. For the layout `blob`, the key of all variables. */
  key(environment: string, variable: string): string {
    const place = this.#placeOf(environment);
    if (this.#layout === 'blob') return place;
    return `${place}${this.#head}${spellings[this.#spelling](variable)}${this.#tail}`;
  }

  /** The environment of a key; null if the key does not match the template. */
  environmentOf(key: string): string | null {
    const end = this.#layout === 'blob' ? key.length : key.lastIndexOf('/') + 1;
    const last = key.slice(end);
    if (!last.startsWith(this.#head) || !last.endsWith(this.#tail)) return null;
    const start = `${this.#prefix}${this.#before}`;
    const place = key.slice(0, end);
    if (this.#isUnnamed) return place === start ? unnamedEnvironment : null;
    if (!place.startsWith(start) || !place.endsWith(this.#after)) return null;
    const environment = place.slice(start.length, place.length - this.#after.length);
    return environment === '' ? null : environment;
  }

  /** The variable of a key; null for the layout `blob`, or if the key does not match the template. */
  variableOf(key: string): string | null {
    if (this.#layout === 'blob') return null;
    const last = key.slice(key.lastIndexOf('/') + 1);
    if (!last.startsWith(this.#head) || !last.endsWith(this.#tail)) return null;
    const spelled = last.slice(this.#head.length, last.length - this.#tail.length);
    return spelled === '' ? null : usualNames[this.#spelling](spelled);
  }
}

function templateProblem(template: string, layout: MirrorLayout): string {
  const rule =
    layout === 'blob'
      ? 'must contain {environment} once and no {variable}, as in {environment} or config/{environment}/all'
      : 'must contain {environment} in its folders and {variable} in its last segment, as in {environment}/{variable} or {environment}/env/{variable:kebab}';
  return `the name template ${template} is not valid: for the layout ${layout} it ${rule}. All other characters must be letters, digits or _.-/`;
}
