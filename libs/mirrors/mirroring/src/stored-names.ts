import type { Adoption } from './definition.ts';

/** The environment of objects whose names contain none. No environment of a cluster can have this name. */
export const unnamedEnvironment = '_';

/** Converts the name of an environment in a store to a name for the cluster. Stored definitions depend on it, so it must never change. */
export function clusterSpellingOf(stored: string): string {
  return stored
    .toLowerCase()
    .split('/')
    .map((segment) => segment.replaceAll(/[^a-z0-9._-]/g, '-').replace(/^[._-]+/, '') || 'default')
    .join('/');
}

/** Converts names of environments between the cluster and a store. No two names have the same result. */
export class StoredNames {
  readonly #prefix: string;
  /** The name of the unnamed environment, if the store omits a whole name. */
  readonly #whole: string | null;
  readonly #spellings: ReadonlyMap<string, string>;

  constructor({ omittedPrefix, spellings }: Pick<Adoption, 'omittedPrefix' | 'spellings'>) {
    this.#whole = omittedPrefix === '' || omittedPrefix.endsWith('/') ? null : omittedPrefix;
    this.#prefix = this.#whole === null ? omittedPrefix : '';
    this.#spellings = new Map(spellings.map((stored) => [clusterSpellingOf(stored), stored]));
  }

  /** Null: the name lacks the omitted prefix. */
  inStore(environment: string): string | null {
    if (environment === this.#whole) return unnamedEnvironment;
    if (!environment.startsWith(this.#prefix)) return null;
    const rest = environment.slice(this.#prefix.length);
    return this.#spellings.get(rest) ?? rest;
  }

  /** Null: the store has that environment under another spelling. */
  inCluster(stored: string): string | null {
    if (stored === unnamedEnvironment && this.#whole !== null) return this.#whole;
    const spelled = clusterSpellingOf(stored);
    if (spelled === this.#whole) return null;
    if (this.#spellings.get(spelled) === stored) return `${this.#prefix}${spelled}`;
    return this.#spellings.has(stored) ? null : `${this.#prefix}${stored}`;
  }
}
