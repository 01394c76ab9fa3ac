import { listNote } from '@env-cli/editing';
import {
  getEnvironment,
  isMarkedFrozen,
  partsWithOrigins,
  type Preview,
  readSources,
  type WriteBody,
} from '@env-cli/environments';
import { type ChangeReader, type EnvironmentReader, partsOf, type VariableContent, VariableFinder } from '@env-cli/keyspace';
import { hexOf } from '@env-cli/support';

import type { Snapshot } from '../../../calls/reads/snapshot.ts';
import type { Hiding } from '../../../calls/responses/change-writer.ts';

export type TriedWrite = Preview & { readonly namespace: string; readonly body: WriteBody };

/**
 * Decides which new values a preview hides beyond its view. The rights for a dependent cover what it has, and not what a write would bring
 * it: that write may never be approved. Such a value needs the rights for its origin, unless the caller can already read it.
 */
export class PreviewSight {
  readonly #snapshot: Snapshot;
  readonly #write: TriedWrite;
  readonly #hiddenOrigins: readonly string[];
  /** The variables that the write sets. */
  readonly #written = new Set<string>();
  readonly #finders = new Map<string, VariableFinder | null>();
  readonly #hidings = new Map<string, Map<string, Hiding>>();
  readonly #sources = new Set<string>();
  #readable: ReadonlySet<string> | undefined;

  /** The secrets of the write can be copies from `hiddenOrigins`, which the caller may not reveal. */
  constructor(snapshot: Snapshot, write: TriedWrite, hiddenOrigins: readonly string[] = []) {
    this.#snapshot = snapshot;
    this.#write = write;
    this.#hiddenOrigins = hiddenOrigins;
    for (const operation of write.body.operations)
      if ('variables' in operation && operation.kind !== 'unset')
        for (const { name } of operation.variables) this.#written.add(`${operation.environment} ${name}`);
    for (const change of write.changes) if (this.#allows('read', change.name)) this.#examine(change);
  }

  /** By the name of a variable. */
  hidingsOf(environment: string): ReadonlyMap<string, Hiding> | undefined {
    return this.#hidings.get(environment);
  }

  get notes(): string[] {
    if (this.#sources.size === 0) return [];
    const sources = new Set([...this.#sources].map((name) => (this.#allows('list', name) ? name : 'another source')));
    return [
      [
        ...listNote('These would get values that are hidden from you', [...this.#hidings.keys()]),
        ...listNote('To see them, you need the right read, or reveal for secrets, for their origins', [...sources]),
      ].join(' '),
    ];
  }

  #examine(change: ChangeReader): void {
    const { name: environment, namespace } = change;
    const hidings = new Map<string, Hiding>();
    // The list of its changes would tell whether a source still has the value from before the freeze.
    const thaws = isMarkedFrozen(change.propertiesBefore) && !isMarkedFrozen(change.propertiesAfter);
    const sources = thaws ? readSources(this.#write.tables, namespace, environment) : [];
    const withheld = sources.filter((source) => !this.#allows('reveal', source));
    for (const { name, before, after } of change.variableChanges()) {
      if (after === null) continue;
      const origin = after.origin || environment;
      const isOmitted = thaws ? !this.#written.has(`${environment} ${name}`) : before === null && !this.#allows('read', origin);
      // The view already conceals such a secret.
      if (!isOmitted && after.secret && !this.#allows('reveal', environment)) continue;
      const variable = after.variable();
      const hidden = partsWithOrigins(variable, environment).filter(([owner, part]) => !this.#sees(environment, owner, part));
      if (hidden.length === 0) continue;
      hidings.set(name, isOmitted ? 'variable' : hidden[0]![1] === variable ? 'value' : 'result');
      for (const [source, part] of hidden) withheld.push(...(this.#isHiddenCopy(source, part) ? this.#hiddenOrigins : [source]));
    }
    for (const source of withheld) this.#sources.add(source);
    if (hidings.size + withheld.length > 0) this.#hidings.set(environment, hidings);
  }

  #sees(environment: string, origin: string, part: VariableContent): boolean {
    if (this.#isHiddenCopy(origin, part)) return false;
    if (origin === environment || this.#allows('reveal', origin)) return true;
    // The write can remove the mark.
    const isPlain = !part.secret && this.#finderOf(origin)?.find(part.name)?.secret !== true;
    return (isPlain && this.#allows('read', origin)) || (this.#readable ??= this.#readableParts()).has(keyOf(origin, part));
  }

  #isHiddenCopy(origin: string, { name, secret }: VariableContent): boolean {
    return this.#hiddenOrigins.length > 0 && secret && this.#written.has(`${origin} ${name}`);
  }

  /** The parts of the present values that the caller can read in the changed environments, if a new value has a part with their name. */
  #readableParts(): Set<string> {
    const [names, keys] = [new Set<string>(), new Set<string>()];
    for (const change of this.#write.changes)
      for (const { name, after } of change.variableChanges())
        for (const part of after?.isTemplate ? partsOf(after.variable()) : [{ name }]) names.add(part.name);
    for (const { name } of this.#write.changes) {
      const reveals = this.#allows('reveal', name);
      // The keys of all inherited values would take several times as long as the preview.
      for (const cursor = this.#allows('read', name) ? this.#present(name)?.variables() : null; cursor?.next();)
        if ((cursor.isTemplate || names.has(cursor.name)) && cursor.origin !== '' && (reveals || !cursor.secret))
          for (const [origin, part] of partsWithOrigins(cursor.variable(), name))
            if (names.has(part.name)) keys.add(keyOf(origin, part));
    }
    return keys;
  }

  #finderOf(name: string): VariableFinder | null {
    if (!this.#finders.has(name)) {
      const present = this.#present(name);
      this.#finders.set(name, present && new VariableFinder(present));
    }
    return this.#finders.get(name)!;
  }

  #present(name: string): EnvironmentReader | null {
    const found = getEnvironment(this.#snapshot.tables, { namespace: this.#write.namespace, name, revision: null });
    return found.kind === 'found' ? found.environment : null;
  }

  #allows(verb: 'list' | 'read' | 'reveal', name: string): boolean {
    return this.#snapshot.rights.allows(verb, { namespace: this.#write.namespace, name });
  }
}

/** The number of variables in a change that a preview names. */
export function shownCountOf({ name, variableChangeCount }: ChangeReader, sight: PreviewSight | null): number {
  return variableChangeCount - [...(sight?.hidingsOf(name)?.values() ?? [])].filter((hiding) => hiding === 'variable').length;
}

/** Identifies a stored value. Two encryptions of a value differ, so a write of a guess never has the key of the secret. */
function keyOf(origin: string, { name, value, details }: VariableContent): string {
  return `${origin} ${name} ${hexOf(value.bytes)} ${JSON.stringify(details?.template?.references)}`;
}
