import type { Client, Condition, EnvCliError, Environment, Updates } from '@env-cli/client';
import { losesValue, placeholderOf } from '@env-cli/formats';

import { isLengthConcealed } from '../output/text.ts';
import { listNames } from '../output/name-list.ts';

/** With more placeholders, one condition covers their environment. A write has at most 500 conditions, and up to 10 environments. */
const variableConditionsMax = 40;

/** Number of attempts of a write while other clients change the variables that it guards. */
const attemptsMax = 5;

/** A value that an empty one or a placeholder would replace. */
export interface Loss {
  readonly name: string;
  readonly isEmpty: boolean;
  /** False if the user cannot see whether the secret already has the new value. */
  readonly isCertain: boolean;
}

export interface ValueGuard {
  readonly losses: readonly Loss[];
  /** A write with these conditions fails if one of the examined variables has changed since the read. */
  readonly conditions: readonly Condition[];
}

/** The variables whose new values are empty or placeholders, with these values. */
export function placeholdersOf(variables: Updates): ReadonlyMap<string, string> {
  const found = new Map<string, string>();
  for (const [name, update] of Object.entries(variables)) {
    const value = typeof update === 'string' ? update : 'template' in update ? update.template : update.value;
    if (typeof value === 'string' && placeholderOf(value) !== null) found.set(name, value);
  }
  return found;
}

/** Compares new values with a read of their environment in any view. `present`: null if it does not exist. */
export async function guardOf(
  { environments }: Client,
  environment: string,
  present: Environment | null,
  variables: Updates,
): Promise<ValueGuard> {
  const placeholders = placeholdersOf(variables);
  const stored = new Map(present?.variables.map((each) => [each.name, each]));
  const replaced = [...placeholders].flatMap(([name, value]) => {
    const before = stored.get(name);
    if (before === undefined || !losesValue(value, before)) return [];
    const isConcealed = before.value === null && isLengthConcealed(before);
    if (!isConcealed && before.valueBytes === 0) return [];
    return [
      {
        name,
        value,
        mayBeEqual: isConcealed || (before.value === null && before.valueBytes === Buffer.byteLength(value)),
        isConcealed,
      },
    ];
  });
  // Only the region that holds an environment compares its secrets.
  const candidates = replaced.filter(({ mayBeEqual, isConcealed }) => mayBeEqual && !isConcealed && present?.home === undefined);
  const { results } =
    candidates.length === 0
      ? { results: [] }
      : await environments.compareSecrets(
          environment,
          Object.fromEntries(candidates.map(({ name, value }) => [name, { value }])),
        );
  const matches = new Map(results.map(({ name, match }) => [name, match]));
  // A comparison of secrets cannot show that a template stays the same, and a masked read hides its text.
  const templates = replaced.filter(
    ({ name, isConcealed }) => !isConcealed && stored.get(name)!.template?.text === null && isTemplate(variables[name]!),
  );
  if (templates.length > 0) {
    // The cluster records a full read as a reveal, so this one selects only the templates.
    const selected = templates.map(({ name }) => name);
    const revealed = (await environments.get(environment, { view: 'full', variables: selected })).environment.variables;
    for (const { name, value } of templates)
      if (revealed.find((each) => each.name === name)?.template?.text === value) matches.set(name, 'equal');
  }
  const losses = replaced
    .filter(({ name }) => matches.get(name) !== 'equal')
    .map(({ name, value, mayBeEqual }) => ({
      name,
      isEmpty: placeholderOf(value) === 'empty',
      // A secret can be empty or an address on purpose, but it is never a mask on purpose.
      isCertain: !mayBeEqual || matches.get(name) === 'different' || placeholderOf(value) === 'hidden',
    }));
  return { losses, conditions: unchangedConditions(environment, present, [...placeholders.keys()]) };
}

function isTemplate(update: Updates[string]): boolean {
  return typeof update !== 'string' && 'template' in update;
}

/** The conditions that these variables are as in `present`. */
export function unchangedConditions(
  environment: string,
  present: Environment | null,
  names: readonly string[],
): readonly Condition[] {
  if (names.length > variableConditionsMax) return [{ kind: 'at-revision', environment, revision: present?.modifyRevision ?? 0 }];
  return names.map((variable) => ({
    kind: 'variable-at-revision',
    environment,
    variable,
    revision: present?.variables.find(({ name }) => name === variable)?.modifyRevision ?? 0,
  }));
}

/** Such as `in shop/prod, a placeholder would replace KEY, and the secret PASSWORD would become empty`. */
export function formatLosses(environment: string, losses: readonly Loss[]): string {
  const [emptied, replaced] = [true, false].map((empty) =>
    losses.filter(({ isEmpty }) => isEmpty === empty).map(({ name }) => name),
  ) as [string[], string[]];
  const parts = [
    ...(replaced.length === 0 ? [] : [`a placeholder would replace ${listNames(replaced)}`]),
    ...(emptied.length === 0
      ? []
      : [`the ${emptied.length === 1 ? 'secret' : 'secrets'} ${listNames(emptied)} would become empty`]),
  ];
  return `in ${environment}, ${parts.join(', and ')}`;
}

/** For secrets that were left alone, because none of their losses was certain. A refusal would stop each repeated import of an empty secret. */
export function formatKeptSecrets(environment: string, names: readonly string[]): string {
  const reason = 'the new value is empty or a placeholder, and you cannot see whether the secret has another one';
  return `Not changed in ${environment}: ${listNames(names)}, because ${reason}. To write it, add --allow-empty.`;
}

/** Repeats a read and the write that depends on it, while a condition of that write fails. */
export async function untilUnchanged<Result>(readAndWrite: () => Promise<Result>): Promise<Result> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await readAndWrite();
    } catch (error) {
      if ((error as EnvCliError).reason !== 'CONDITION_FAILED' || attempt === attemptsMax) throw error;
    }
  }
}
