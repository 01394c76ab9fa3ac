import type { Adoption } from './definition.ts';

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
  readonly #spellings: ReadonlyMap<string, string>;

  constructor({ omittedPrefix, spellings }: Pick<Adoption, 'omittedPrefix' | 'spellings'>) {
    this.#prefix = omittedPrefix;
    this.#spellings = new Map(spellings.map((stored) => [clusterSpellingOf(stored), stored]));
  }

  /** Null: the name lacks the omitted prefix. */
  inStore(environment: string): string | null {
    if (!environment.startsWith(this.#prefix)) return null;
    const rest = environment.slice(this.#prefix.length);
    return this.#spellings.get(rest) ?? rest;
  }

  /** Null: the store has that environment under another spelling. */
  inCluster(stored: string): string | null {
    const spelled = clusterSpellingOf(stored);
    if (this.#spellings.get(spelled) === stored) return `${this.#prefix}${spelled}`;
    return this.#spellings.has(stored) ? null : `${this.#prefix}${stored}`;
  }
}
