import type { Place } from '@env-cli/access';
import {
  changeAt,
  type ChangeReader,
  environmentAt,
  environmentKeyBytes,
  EnvironmentRow,
  readChange,
  readProgress,
  type ReadTables,
  type Revision,
  toRevision,
  type VariableContent,
  type VariableCursor,
  VariableFinder,
} from '@env-cli/keyspace';
import { equalBytes } from '@env-cli/support';

import { isInherited } from '../links/definition.ts';
import { isMarkedFrozen } from '../links/link-properties.ts';
import { RedactedValues } from '../redactions/redacted-values.ts';
import { hasOwnMark } from '../writes/variable-rules.ts';
import { followsGap } from './history-gaps.ts';

/** Whether a plain variable of an earlier revision, its origin or one of its parts became a secret afterwards. */
export type IsLaterSecret = (variable: VariableCursor) => boolean;

/** For the newest state, and for changes that have just been applied. */
export const noLaterSecrets: IsLaterSecret = () => false;

/**
 * The secrets that count:
 *
 * - `present`: those that exist now. This is enough for a caller that can reveal them.
 * - `recorded`: also those that were deleted or overwritten since. An editor could otherwise delete a secret to read its history.
 * - `possible`: also those that a gap in the history can contain. This is for a caller without the right `reveal`.
 */
export type SecretSearch = 'present' | 'recorded' | 'possible';

/** Tells which plain values of an environment at a revision a masked read hides. {@link SecretHistory} serves repeated reads. */
export function laterSecretsAt(tables: ReadTables, place: Place, revision: number, search: SecretSearch): IsLaterSecret {
  return new SecretHistory().in(tables).at(place, revision, search);
}

/** Changes that one read searches for removed secrets, which takes about 0.1 s. Values beyond them count as secrets in this read. */
const searchedChangesMax = 50_000;
/** The cost of rebuilding an earlier state of a source. */
const changesPerRebuild = 32;
/** Environments and names of variables that {@link SecretHistory} remembers. */
const rememberedMax = 100_000;

/** What the changes of an environment after the revision `from`, up to the revision `to`, did to its secrets. */
interface Searched {
  readonly from: number;
  readonly to: number;
  /** For each variable, the newest revision that changed or deleted it while it was a secret. */
  readonly secretUntil: Map<string, number>;
  /** The newest revision that follows a gap, or 0. */
  readonly gapUntil: number;
}

/** Remembers searches in the history, so that the pages of a history and the reads of a late watch do not repeat them. */
export class SecretHistory {
  readonly #searched = new Map<string, Searched>();
  #remembered = 0;

  /** Finds later secrets for one read. */
  in(tables: ReadTables): LaterSecrets {
    return new LaterSecrets(tables, this);
  }

  /** Searches the changes after `revision`, newest first, while `budget` lasts. */
  search(tables: ReadTables, row: EnvironmentRow, revision: number, budget: { changes: number }): Searched {
    const key = `${row.namespace} ${row.name}`;
    const { floor } = readProgress(tables);
    const known = this.#searched.get(key);
    const secretUntil = known?.secretUntil ?? new Map<string, number>();
    const namesBefore = secretUntil.size;
    let gapUntil = known?.gapUntil ?? 0;
    const to = row.newestChange.revision;
    let from: number = to;
    let change: ChangeReader | 'compacted' | null = to > floor ? readChange(tables, row.newestChange) : null;
    while (change !== null && change !== 'compacted') {
      if (known !== undefined && from <= known.to && from > known.from) {
        ({ from } = known);
        change = from > revision ? changeAt(tables, row, toRevision(from), floor) : null;
      } else if (from > revision && budget.changes-- > 0) {
        for (const { name, before } of change.variableChanges())
          if (before?.secret === true) secretUntil.set(name, Math.max(change.revision, secretUntil.get(name) ?? 0));
        if (followsGap(change)) gapUntil = Math.max(gapUntil, change.revision);
        from = change.previous.revision;
        change = from > floor ? readChange(tables, change.previous) : null;
      } else break;
    }
    this.#remembered += secretUntil.size - namesBefore + (known === undefined ? 1 : 0);
    const searched = { from, to, secretUntil, gapUntil };
    this.#searched.set(key, searched);
    if (this.#remembered > rememberedMax) {
      this.#searched.clear();
      this.#remembered = 0;
    }
    return searched;
  }
}

/** An environment in the state of a read. */
interface Present {
  readonly row: EnvironmentRow;
  readonly variables: VariableFinder | null;
  searched: Searched | null;
  /** The variables at the revision from which the history is complete. */
  first?: { readonly revision: number; readonly variables: VariableFinder | null };
}

/** Tells which values of earlier revisions a response must treat as secrets. Valid during one read. */
export class LaterSecrets {
  readonly #tables: ReadTables;
  readonly #history: SecretHistory;
  readonly #floor: Revision;
  readonly #present = new Map<string, Present | null>();
  readonly #budget = { changes: searchedChangesMax };
  #redacted: RedactedValues | undefined;

  constructor(tables: ReadTables, history: SecretHistory) {
    this.#tables = tables;
    this.#history = history;
    this.#floor = readProgress(tables).floor;
  }

  /** The values that no caller gets. */
  get redacted(): RedactedValues {
    return (this.#redacted ??= new RedactedValues(this.#tables));
  }

  /** For the variables of an environment at a revision that is not compacted. */
  at(place: Place, revision: number, search: SecretSearch): IsLaterSecret {
    const present = this.#presentOf(place);
    if (present === null || present.row.newestChange.revision <= revision) return noLaterSecrets;
    return (variable) => {
      const { name, changedRevision } = variable;
      const now = present.variables?.find(name) ?? null;
      if (now !== null && (now.secret || now.changedRevision === changedRevision)) return now.secret;
      if (this.#wasSecret(present, name, revision, revision, search)) return true;
      const copied = variable.origin !== '' && this.#mayBeFrozen(present, changedRevision) ? 0 : changedRevision;
      return this.#someSource(place, variable, (source, part) => {
        const defined = source.variables?.find(part.name) ?? null;
        if (defined !== null && (defined.secret || defined.changedRevision <= copied)) return defined.secret;
        // A frozen dependent has also missed the marks between its copy of the value and `revision`.
        if (this.#wasSecret(source, part.name, Math.max(copied, this.#floor), revision, search)) return true;
        return search === 'possible' && this.#endedUnseen(source, part, copied);
      });
    };
  }

  /** For the variables that a preview derives from this state: whether their origin or one of their parts is a secret in it. */
  inPreview(place: Place): IsLaterSecret {
    return (variable) => this.#someSource(place, variable, ({ variables }, part) => variables?.find(part.name)?.secret === true);
  }

  /** Whether a change that is not compacted has replaced or removed a secret with this name. */
  wasEverSecret(place: Place, variable: string): boolean {
    const present = this.#presentOf(place);
    return present !== null && this.#wasSecret(present, variable, this.#floor, this.#floor, 'recorded');
  }

  /** Whether the retained history shows that a change after the revision has removed the variable together with its own secret mark. */
  wasRemovedSecret(place: Place, variable: string, revision: number = this.#floor): boolean {
    const present = this.#presentOf(place);
    if (present === null || !this.#wasSecret(present, variable, revision, revision, 'recorded')) return false;
    const until = present.searched!.secretUntil.get(variable) ?? 0;
    const change = until > revision ? changeAt(this.#tables, present.row, toRevision(until), this.#floor) : null;
    if (change === null || change === 'compacted') return false;
    for (const { name, before, after } of change.variableChanges())
      if (name === variable) return before !== null && hasOwnMark(before) && (after === null || isInherited(after, place.name));
    return false;
  }

  /** During a freeze, a new template or a fill stores values of sources whose age is unknown. */
  #mayBeFrozen({ row }: Present, revision: number): boolean {
    if (revision <= this.#floor) return true;
    const change = changeAt(this.#tables, row, toRevision(revision), this.#floor);
    return change === null || change === 'compacted' || isMarkedFrozen(change.propertiesAfter);
  }

  /** Whether a secret ended after the revision `secretsAfter`, or can have ended in a gap after `gapsAfter`, which is not lower. */
  #wasSecret(present: Present, name: string, secretsAfter: number, gapsAfter: number, search: SecretSearch): boolean {
    if (search === 'present') return false;
    if (present.searched === null || (present.searched.from > secretsAfter && this.#budget.changes > 0))
      present.searched = this.#history.search(this.#tables, present.row, secretsAfter, this.#budget);
    const { from, secretUntil, gapUntil } = present.searched;
    return from > secretsAfter || (secretUntil.get(name) ?? 0) > secretsAfter || (search === 'possible' && gapUntil > gapsAfter);
  }

  /** Whether a source lost a value after the revision `copied`, in a gap or in compacted changes. Call it after a search. */
  #endedUnseen(source: Present, part: VariableContent, copied: number): boolean {
    const { row, searched } = source;
    const revision = toRevision(Math.max(this.#floor, searched!.gapUntil));
    if (revision <= copied) return false;
    if (source.first?.revision !== revision) {
      if ((this.#budget.changes -= changesPerRebuild) < 0) return true;
      const state = environmentAt(this.#tables, row.namespace, row.name, row, revision, this.#floor);
      source.first = { revision, variables: state && new VariableFinder(state) };
    }
    const kept = source.first.variables?.find(part.name)?.variable();
    return kept === undefined || !equalBytes(kept.hash ?? kept.value.bytes, part.hash ?? part.value.bytes);
  }

  #someSource(
    { namespace, name }: Place,
    variable: VariableCursor,
    isSecret: (source: Present, part: VariableContent) => boolean,
  ): boolean {
    if (variable.origin === '') return false;
    for (const [environment, part] of sourcesOf(variable.variable(), name)) {
      const source = this.#presentOf({ namespace, name: environment });
      if (source !== null && isSecret(source, part)) return true;
    }
    return false;
  }

  #presentOf({ namespace, name }: Place): Present | null {
    const key = `${namespace} ${name}`;
    const known = this.#present.get(key);
    if (known !== undefined) return known;
    const bytes = this.#tables.get('environments', environmentKeyBytes(namespace, name));
    const row = bytes === undefined ? null : new EnvironmentRow(namespace, name, bytes);
    const present = row && { row, variables: row.live && new VariableFinder(row.live), searched: null };
    this.#present.set(key, present);
    return present;
  }
}

/** The variables from which a value was derived. A part counts in the environment that defines it, and in the one that has it. */
function* sourcesOf(variable: VariableContent, owner: string): Iterable<readonly [environment: string, part: VariableContent]> {
  const { origin, template } = variable.details!;
  if (origin !== owner) yield [origin, variable];
  for (const [at, part] of template?.parts.entries() ?? []) {
    const environment = template!.references[at]!.environment || owner;
    yield [environment, part];
    yield* sourcesOf(part, environment);
  }
}
