import { history } from '@env-cli/environments';
import {
  type ChangePosition,
  type ChangeReader,
  type ChangesLimit,
  readChange,
  type ReadTables,
  type Revision,
} from '@env-cli/keyspace';

import { ScopeNames, type SearchScope } from './scope-names.ts';

/** Limits the names and changes that one search collects. A larger scope reads the change log. */
const rowsMax = 100_000;

/** Finds the changes of a scope without reading those of other environments. Their chains lead backwards, so it first collects all positions. */
export class ScopeChanges {
  state: 'collecting' | 'ready' | 'too-large' = 'collecting';
  readonly #namespace: string;
  readonly #names: ScopeNames;
  readonly #after: Revision;
  readonly #upTo: Revision;
  /** The chains that are not read to their end. */
  #open: { readonly name: string; readonly upTo: Revision }[] = [];
  /** Newest first when they are ready. */
  readonly #positions: ChangePosition[] = [];

  constructor(scope: SearchScope, { after, upTo }: { readonly after: Revision; readonly upTo: Revision }) {
    this.#namespace = scope.namespace;
    this.#names = new ScopeNames(scope);
    this.#after = after;
    this.#upTo = upTo;
  }

  get isEmpty(): boolean {
    return this.#positions.length === 0;
  }

  /** Does one step. Call it while the state is `collecting`. */
  collect(tables: ReadTables, limit: ChangesLimit): void {
    if (this.#open.length === 0) this.#open = this.#names.next(tables).map((name) => ({ name, upTo: this.#upTo }));
    for (let rows = 0, bytes = 0; this.#open.length > 0 && rows < limit.rowsMax && bytes < limit.bytesMax; rows++) {
      const { name, upTo } = this.#open.pop()!;
      const page = history(tables, { namespace: this.#namespace, name, upTo, after: this.#after, ...limit });
      // The rest was compacted meanwhile, which the end of the search reports.
      if (page.kind === 'refused') continue;
      for (const { position, lengthBytes } of page.changes) {
        this.#positions.push(position);
        bytes += lengthBytes;
      }
      rows += page.changes.length;
      if (page.next !== null) this.#open.push({ name, upTo: page.next });
    }
    if (this.#open.length === 0 && this.#names.isComplete) {
      this.#positions.sort((a, b) => b.revision - a.revision || b.ordinal - a.ordinal);
      this.state = 'ready';
    } else if (this.#names.count + this.#positions.length > Math.min(rowsMax, this.#upTo - this.#after)) {
      this.#positions.length = 0;
      this.state = 'too-large';
    }
  }

  /** Removes and returns the oldest changes. */
  take(tables: ReadTables, limit: ChangesLimit): ChangeReader[] {
    const changes: ChangeReader[] = [];
    for (let rows = 0, bytes = 0; !this.isEmpty && rows < limit.rowsMax && bytes < limit.bytesMax; rows++) {
      const change = readChange(tables, this.#positions.pop()!);
      if (change === null) continue;
      changes.push(change);
      bytes += change.lengthBytes;
    }
    return changes;
  }
}
