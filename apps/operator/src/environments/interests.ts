/** Finds the objects that depend on a subject, such as a Secret. */
export class Interests {
  readonly #subjects = new Map<string, readonly string[]>();
  readonly #keys = new Map<string, Set<string>>();

  /** Replaces the subjects of an object. */
  set(key: string, ...subjects: readonly string[]): void {
    this.delete(key);
    if (subjects.length > 0) this.#subjects.set(key, subjects);
    for (const subject of subjects) this.#keys.set(subject, (this.#keys.get(subject) ?? new Set<string>()).add(key));
  }

  delete(key: string): void {
    for (const subject of this.#subjects.get(key) ?? []) {
      const keys = this.#keys.get(subject);
      keys?.delete(key);
      if (keys?.size === 0) this.#keys.delete(subject);
    }
    this.#subjects.delete(key);
  }

  keysOf(subject: string): Iterable<string> {
    return this.#keys.get(subject) ?? [];
  }
}
