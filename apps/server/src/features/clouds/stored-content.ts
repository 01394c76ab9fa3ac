import { defaultLimits, validateVariableName } from '@env-cli/environments';
import type { StoredObject } from '@env-cli/outbox';

import { Refused } from '../../calls/errors/refusal.ts';

/** A variable of a store. */
export interface StoredVariable {
  readonly name: string;
  /** UTF-8. */
  readonly value: Uint8Array;
  readonly secret: boolean;
  readonly key: string;
  /** Set if the store has the value as a number or boolean of JSON. */
  readonly isConverted?: true;
}

/** The content of an environment in a store. */
export interface StoredContent {
  readonly objects: readonly StoredObject[];
  /** Sorted by name. */
  readonly variables: readonly StoredVariable[];
  /** Objects that do not consist of variables. */
  readonly unreadableKeys: readonly string[];
}

/** Collects the content of an environment. Throws {@link Refused} if the store does not have it, unless it `mayBeEmpty`. */
export async function storedContentOf(
  name: string,
  listed: AsyncIterable<StoredObject>,
  { mayBeEmpty = false } = {},
): Promise<StoredContent> {
  const objects: StoredObject[] = [];
  for await (const object of listed) objects.push(object);
  if (objects.length === 0 && !mayBeEmpty) throw new Refused({ code: 'stored-environment-not-found', environment: name });
  return contentOf(objects);
}

export function contentOf(objects: readonly StoredObject[]): StoredContent {
  const found: StoredVariable[] = [];
  const unreadableKeys: string[] = [];
  for (const { key, secret, variables } of objects) {
    if (variables === null) unreadableKeys.push(key);
    else found.push(...variables.map((variable) => ({ ...variable, secret, key })));
  }
  return { objects, variables: found.toSorted((a, b) => (a.name < b.name ? -1 : 1)), unreadableKeys };
}

/** The content for an import, and the keys of references to secrets in other stores, which an import skips. */
export function withoutReferences(content: StoredContent): {
  readonly content: StoredContent;
  readonly skippedKeys: readonly string[];
} {
  const skipped = new Set(content.objects.flatMap(({ key, reference }) => (reference === undefined ? [] : [key])));
  return {
    content: { ...content, unreadableKeys: content.unreadableKeys.filter((key) => !skipped.has(key)) },
    skippedKeys: [...skipped],
  };
}

/** An object that a call leaves alone. `reason` is a phrase after the key. */
export interface SkippedObject {
  readonly key: string;
  readonly reason: string;
}

/** Why the cluster cannot store an object that was read with its value; null if it can. */
export function unfitReasonOf({ variables, problem }: StoredObject): string | null {
  if (variables === null) return problem ?? 'does not contain variables';
  if (variables.every(({ name }) => validateVariableName(name, defaultLimits) === null)) return null;
  return 'has no valid name for a variable, which starts with a letter or _ and continues with letters, digits or _.-';
}

/** Removes the objects that the cluster cannot store. References stay, because an import names them separately. */
export function withoutUnfit(
  { objects }: StoredContent,
  which: 'all' | 'disabled' | 'none' = 'all',
): {
  readonly content: StoredContent;
  readonly unfitObjects: SkippedObject[];
} {
  const unfitObjects: SkippedObject[] = [];
  const fit = objects.filter((object) => {
    const isChosen = which === 'all' || (which === 'disabled' && object.isDisabled === true);
    const reason = isChosen && object.reference === undefined ? unfitReasonOf(object) : null;
    if (reason !== null) unfitObjects.push({ key: object.key, reason });
    return reason === null;
  });
  return { content: contentOf(fit), unfitObjects };
}

/** Throws {@link Refused} if the cluster could not store the whole content. */
export function assertImportable({ objects, variables, unreadableKeys }: StoredContent, environment: string): void {
  const refuse = (problem: string) => new Refused({ code: 'stored-environment-unfit', environment, problem });
  const [unreadable] = unreadableKeys;
  if (unreadable !== undefined) {
    throw refuse(`${unreadable} ${objects.find(({ key }) => key === unreadable)?.problem ?? 'does not contain variables'}`);
  }
  for (const [at, { name, key }] of variables.entries()) {
    const before = variables[at - 1];
    if (before?.name === name) throw refuse(`${before.key} and ${key} are the same variable ${name}`);
    const violation = validateVariableName(name, defaultLimits);
    if (violation !== null) throw refuse(`${key} has no valid name for a variable`);
  }
}
