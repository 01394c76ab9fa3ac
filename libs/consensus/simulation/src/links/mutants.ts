import type { Mutant } from '../mutants.ts';

type LinkMutant = Pick<Mutant, 'name' | 'edits'>;

function bug(name: string, within: string, find: string, replace: string, library = 'environments'): LinkMutant {
  return { name, edits: [{ library, function: within, find, replace }] };
}

/** The tests fail if the simulation of links does not find a bug of this list. */
export const linkMutants: readonly LinkMutant[] = [
  bug(
    'a reference takes the stored result of a template',
    'Resolution.#part',
    'this.#resolved(variable, owner, path)',
    `[this.#resolved(variable, owner, path), variable][
      Number(owner !== this.#dependent && variable.details.origin === owner && variable.details.template?.parts.length > 0)]`,
  ),
  bug('each change of the source restarts a propagation', 'LinkIndex.dueEdit', 'running === null', 'true'),
  bug('a propagation does not run once more', 'LinkIndex.dueEdit', 'running.againRevision || revision', '0'),
  bug('an equal override keeps the inherited ciphertext', 'setDetailed', '{ ...input, facts: null }', 'input'),
  bug('a frozen environment loses its index rows', 'LinkIndex.editsOf', 'before[0] ?? []', '[]'),
  bug('a failed attempt adds no index rows', 'LinkIndex.editsOf', '[before[0] ?? [], sources]', '[before[0] ?? [], []]'),
  bug(
    'a schema refuses a write that may freeze',
    'Propagation.prepareWrite',
    'refuses(ruleOfFailure(attempt.failure), dependentCause)',
    "dependentCause === 'dependent' || attempt.failure.code === 'schema-violation'",
  ),
  bug('the position of a `resolve` is not compared', 'WriteApplier.resolve', 'due.after !== after', 'false'),
  bug('a secret mark does not spread', 'Resolution.#resolved', 'part.secret', 'false'),
  bug('a value check does not name its rule', 'SchemaCheck.#addedBy', 'writeValueRule(writer, rule)', 'null'),
  bug(
    'a source is written without its dependents',
    'WriteApplier.#writeDrafts',
    'needsPropagation(draft, settings)',
    '(needsPropagation(draft, settings) && hasLinks(draft.properties)) || !settings.policies.isEmpty || drafts.length > 1',
  ),
  bug('`restore` returns to earlier link grants', 'restore', 'draft.properties.rolledBackTo(past.properties)', 'past.properties'),
  bug('a link grant gives all variables', 'Resolution.#read', 'length === 0', 'true'),
];
