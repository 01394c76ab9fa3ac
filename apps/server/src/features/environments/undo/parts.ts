/** The parts of an environment that an undo treats independently. It concerns only what was written there, and not what is inherited. */
import { isInherited, type LinkGrant, linkGrantsOf, parentsOf } from '@env-cli/environments';
import type { ChangeReader, EnvironmentReader, Label, PropertySection, VariableCursor } from '@env-cli/keyspace';
import { decodeUtf8, equalBytes } from '@env-cli/support';

import { type Secrets, storedTextOf } from '../../../calls/secrets/secrets.ts';

/** The kind of a part, and after a space its name, key or scope. */
export type Part = 'description ' | 'parents ' | `variable ${string}` | `label ${string}` | `grant ${string}`;

export function splitPart(part: Part): readonly [kind: string, name: string] {
  const space = part.indexOf(' ');
  return [part.slice(0, space), part.slice(space + 1)];
}

/** The parts besides variables, each as a string that is equal only for equal content. A part without content is missing. */
export type Settings = ReadonlyMap<Part, string>;

function settingsOf(labels: readonly Label[], description: Uint8Array, properties: PropertySection): Settings {
  const parents = parentsOf(properties);
  return new Map<Part, string>([
    ...labels.map(({ key, value }) => [`label ${key}`, value] as const),
    ...(description.length === 0 ? [] : [['description ', decodeUtf8(description)] as const]),
    ...(parents.length === 0 ? [] : [['parents ', parents.join(' ')] as const]),
    ...linkGrantsOf(properties).map(({ scope, variables }) => [`grant ${scope}`, variables.join(' ')] as const),
  ]);
}

export function settingsIn(state: EnvironmentReader | null): Settings {
  return state === null ? new Map() : settingsOf(state.labels(), state.description, state.properties);
}

/** The parents or the variables of a link grant in {@link Settings}. */
export function wordsOf(setting: string | undefined): LinkGrant['variables'] & string[] {
  return setting ? setting.split(' ') : [];
}

export function ownVariable(cursor: VariableCursor | null | undefined, environment: string): VariableCursor | null {
  return cursor && !isInherited(cursor, environment) ? cursor : null;
}

/** The place for which values are encrypted, and the keys. */
export interface ValuePlace {
  readonly secrets: Secrets;
  readonly namespace: string;
  readonly environment: string;
}

/** The parts whose content differs before and after a change. */
export function changedPartsOf(change: ChangeReader, place: ValuePlace): Part[] {
  const parts: Part[] = [];
  for (const { name, before, after } of change.variableChanges())
    if (!isSameDefinition(ownVariable(before, change.name), ownVariable(after, change.name), place))
      parts.push(`variable ${name}`);
  const { kind, propertiesBefore, propertiesAfter, descriptionBefore, descriptionAfter } = change;
  const before = settingsOf(change.labelsBefore(), descriptionBefore, propertiesBefore);
  const after = kind === 'deleted' ? settingsIn(null) : settingsOf(change.labelsAfter(), descriptionAfter, propertiesAfter);
  return [...parts, ...[...new Set([...before.keys(), ...after.keys()])].filter((part) => before.get(part) !== after.get(part))];
}

/** A template is the same although the values of its references have changed. */
export function isSameDefinition(
  a: VariableCursor | null,
  b: VariableCursor | null,
  place: ValuePlace,
  { comparesMarks = true } = {},
): boolean {
  if (a === null || b === null) return a === b;
  const [first, second] = [a, b].map((cursor) => {
    const { secret, type, comment, details } = cursor.variable();
    const template = details?.template;
    return JSON.stringify([
      comparesMarks && (template ?? { secret }).secret,
      type,
      decodeUtf8(comment),
      details?.expireMs ?? 0,
      template?.references,
    ]);
  });
  return first === second && isSameValue(a, b, place);
}

/** Decrypts only if one of the two has no hash. */
export function isSameValue(a: VariableCursor, b: VariableCursor, { secrets, ...place }: ValuePlace): boolean {
  const [first, second] = [a.variable(), b.variable()];
  if (first.hash !== null && second.hash !== null) return equalBytes(first.hash, second.hash);
  return equalBytes(storedTextOf(secrets, place, first), storedTextOf(secrets, place, second));
}
