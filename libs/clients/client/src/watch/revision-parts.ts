import type { Change } from '../environments/change.ts';

/** A watch that continues within a large revision receives its first parts again. This removes them. */
export class RevisionParts {
  /** By the region of the log: its last revision that can be incomplete, and the environments of it that were delivered. */
  readonly #open = new Map<string | undefined, { readonly revision: number; readonly names: Set<string> }>();

  /** Returns the changes of one message that are new. */
  take(changes: readonly Change[]): readonly Change[] {
    const last = changes.at(-1);
    if (last === undefined) return changes;
    const open = this.#open.get(last.region);
    const unseen = changes.filter(({ revision, environment }) => revision !== open?.revision || !open.names.has(environment));
    const names = open?.revision === last.revision ? open.names : new Set<string>();
    for (const { revision, environment } of unseen) if (revision === last.revision) names.add(environment);
    this.#open.set(last.region, { revision: last.revision, names });
    return unseen;
  }
}
