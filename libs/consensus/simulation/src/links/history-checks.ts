import { causesOf, changesAfter } from '@env-cli/environments';
import { type ChangeReader, type ReadTables, toRevision } from '@env-cli/keyspace';
import { assert } from '@env-cli/support';

import { Violation } from '../checks.ts';
import type { Model } from './model.ts';
import {
  lineOfCursor,
  readEnvironment,
  requireEqual,
  viewOfContent,
  viewOfLines,
  viewOfLinks,
  viewOfProperties,
  viewOfRow,
} from './views.ts';

const replayRule = 'the change log replays to the contents';

/** Follows the change log like a watch, and reads past revisions. */
export class HistoryChecks {
  readonly #model: Model;
  readonly #lines = new Map<string, Map<string, string>>();

  constructor(model: Model) {
    this.#model = model;
  }

  /** Call it after each command. `named` are the environments of a write, and null for other commands. */
  follow(tables: ReadTables, named: readonly string[] | null): void {
    const model = this.#model;
    const batch = changesAfter(tables, toRevision(model.revision), { rowsMax: 1, bytesMax: 1 });
    assert(batch.kind === 'changes' && !batch.more, 'a command takes at most one revision');
    for (const change of batch.changes) {
      this.#replay(change);
      if (named === null || named.includes(change.name)) continue;
      const causes = causesOf(change.propertiesAfter);
      if (
        causes.length === 0 ||
        causes.some(({ environment, revision }) => !named.includes(environment) || revision !== batch.upTo)
      )
        throw new Violation('an inherited change names its causes', change.name);
    }
    requireEqual(replayRule, 'the number of environments', this.#lines.size, model.environments.size);
    for (const [name, { content }] of model.environments)
      requireEqual(replayRule, name, viewOfLines(this.#lines.get(name)?.values() ?? []), viewOfContent(content));
    model.revision = batch.upTo;
    model.past.set(model.revision, model.environments);
  }

  checkPast(tables: ReadTables, name: string): void {
    for (const [revision, versions] of this.#model.past) {
      const [row, version] = [readEnvironment(tables, name, revision), versions.get(name) ?? null];
      requireEqual(
        'a past revision keeps its content',
        `${name} at ${revision}`,
        row && viewOfRow(row) + viewOfProperties(row.properties),
        version && viewOfContent(version.content) + viewOfLinks(version.definition),
      );
    }
  }

  #replay(change: ChangeReader): void {
    const lines = this.#lines.get(change.name) ?? new Map<string, string>();
    for (const { name, before, after } of change.variableChanges()) {
      requireEqual(replayRule, change.name, before && lineOfCursor(change.name, before), lines.get(name) ?? null);
      if (after === null) lines.delete(name);
      else lines.set(name, lineOfCursor(change.name, after));
    }
    if (change.kind === 'deleted') this.#lines.delete(change.name);
    else this.#lines.set(change.name, lines);
  }
}
