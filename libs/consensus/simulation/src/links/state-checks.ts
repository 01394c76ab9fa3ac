import { isMarkedFrozen } from '@env-cli/environments';
import type { ReadTables } from '@env-cli/keyspace';

import { Violation } from '../checks.ts';
import { type Definitions, isLinked, type ModelResolution } from './model-resolution.ts';
import type { Model, ModelEnvironment, Verdict } from './model.ts';
import { hasFrozenAlarm, indexRule, readStoredLinks, type StoredLinks } from './stored-links.ts';
import { readEnvironment, requireEqual, storedViewOfContent, storedViewOfRow, viewOfLinks, viewOfProperties } from './views.ts';

/** The state after a command that was not refused. */
interface Step {
  readonly tables: ReadTables;
  readonly links: StoredLinks;
  readonly definitions: Definitions;
  /** Null unless the command is a write. */
  readonly verdict: Verdict | null;
  /** The list of a `resolve`. */
  readonly list: string | null;
}

/**
 * Compares each environment with the model, and takes the model to the new state. An environment is either the result of an attempt
 * with the present definitions, link grants and schemas, or it is unchanged and waits for a propagation.
 */
export class StateChecks {
  readonly #model: Model;
  readonly #count: (situation: string) => void;
  /** For each pending environment, the lists of the commands `resolve` that have not reached it. */
  readonly #waits = new Map<string, readonly string[]>();
  #due: StoredLinks['due'] = new Map();

  constructor(model: Model, count: (situation: string) => void) {
    this.#model = model;
    this.#count = count;
  }

  check(tables: ReadTables, verdict: Verdict | null, list: string | null): void {
    const links = readStoredLinks(tables);
    const definitions = verdict?.definitions ?? this.#model.definitions;
    const step = { tables, links, definitions, verdict, list };
    for (const name of [...this.#model.environments.keys(), ...links.sources.keys(), ...links.frozen])
      if (!definitions.has(name) && (readEnvironment(tables, name) !== null || links.sources.has(name) || links.frozen.has(name)))
        throw new Violation('a deleted environment leaves no row', name);
    if (verdict?.canBePending === false && [...links.due.keys()].some((each) => !this.#due.has(each)))
      throw new Violation('dependents that fit change in the revision of the write', 'a propagation has begun');
    this.#model.environments = new Map([...definitions.keys()].map((name) => [name, this.#checked(name, step)]));
    this.#due = links.due;
  }

  #checked(name: string, step: Step): ModelEnvironment {
    const { tables, links, definitions, verdict } = step;
    const [definition, row] = [definitions.get(name)!, readEnvironment(tables, name)];
    requireEqual(
      'parents and link grants are as written',
      name,
      row && viewOfProperties(row.properties),
      viewOfLinks(definition),
    );
    requireEqual(indexRule, name, links.sources.has(name), isLinked(definition));
    const [before, draft] = [this.#model.environments.get(name), verdict?.resolved.get(name)];
    const attempt = this.#model.attempt(definitions, name, draft ? draft.before : before!.content);
    const isFrozen = attempt.failures.size > 0;
    const kept = isFrozen && draft ? this.#model.attempt(definitions, name, draft.before, true) : null;
    if (kept !== null) this.#count('written while frozen');
    const { content, sources } = isFrozen ? { ...before!, ...(kept && { content: kept.content }) } : attempt;
    requireEqual('readers see that an environment is frozen', name, isMarkedFrozen(row!.properties), links.frozen.has(name));
    const found = { view: storedViewOfRow(row!), isFrozen: links.frozen.has(name), indexed: links.sources.get(name) ?? [] };
    const expected = { definition, content, sources, isFrozen, indexed: indexOf(found.indexed, attempt, before) };
    const isAt = (state: ModelEnvironment): boolean =>
      found.isFrozen === state.isFrozen &&
      found.indexed.join() === state.indexed.join() &&
      found.view === storedViewOfContent(state.content);
    if (!isAt(expected)) {
      if (!draft && isAt(before!) && this.#waitsFor(name, step)) return { ...before!, definition };
      requireEqual('exactly the unresolvable environments are frozen', name, found.isFrozen, isFrozen);
      requireEqual('an environment is the resolution of the definitions', name, found.view, storedViewOfContent(content));
      requireEqual(indexRule, name, found.indexed, expected.indexed);
    }
    this.#waits.delete(name);
    if (before?.isFrozen === !isFrozen) this.#noteFreezing(name, attempt, step);
    for (const situation of attempt.situations) if (draft) this.#count(situation);
    return expected;
  }

  #noteFreezing(name: string, { failures }: ModelResolution, { tables, verdict, list }: Step): void {
    const cause = list !== null ? 'a propagation' : verdict?.resolved.has(name) ? 'its own write' : 'a source';
    this.#count(`${failures.size > 0 ? 'frozen' : 'thawed'} by ${cause}`);
    for (const code of failures) this.#count(`frozen: ${code}`);
    if (failures.size > 0 && !hasFrozenAlarm(tables)) throw new Violation('the alarm follows the frozen environments', name);
  }

  /** Whether a propagation contains the environment. It must arrive within the commands of one pass, however often the source changes. */
  #waitsFor(name: string, { links, list, definitions }: Step): boolean {
    if (list !== null && links.due.get(list)?.has(name)) {
      const waits = [...(this.#waits.get(name) ?? []), list];
      this.#waits.set(name, waits);
      if (waits.filter((each) => each === list).length > Math.ceil(definitions.size / this.#model.reach))
        throw new Violation('a propagation reaches each dependent', name);
    }
    return [...links.due.values()].some((names) => names.has(name));
  }
}

/** A frozen environment has the sources of its content, and some of those that the failed attempt can have read. */
function indexOf(
  found: readonly string[],
  { failures, sources }: ModelResolution,
  before: ModelEnvironment | undefined,
): string[] {
  if (failures.size === 0) return [...sources].toSorted();
  return [...new Set([...before!.sources, ...found.filter((source) => sources.has(source))])].toSorted();
}
