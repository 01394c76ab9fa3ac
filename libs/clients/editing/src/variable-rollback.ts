import {
  type DefinedEnvironment,
  type DefinedVariable,
  ownVariablesOf,
  type PlannedOperation,
  publicChoiceOf,
  type Update,
  updateOf,
} from './definition.ts';

/** A variable of an earlier revision. A value that became a secret only later is shown as a secret without a hash. */
type PastVariable = DefinedVariable & { readonly valueHash: string };

/**
 * Gives variables their earlier own definition, or removes the own one if they had none. `past` must be revealed. A secret stays a
 * secret, also if the earlier value was plain.
 */
export function planVariableRollback(
  names: readonly string[],
  present: DefinedEnvironment,
  past: readonly PastVariable[],
): PlannedOperation[] {
  const { name: environment } = present;
  const restored = past.filter(({ name, origin }) => origin === undefined && names.includes(name));
  const removed = ownVariablesOf(present)
    .map(({ name }) => name)
    .filter((name) => names.includes(name) && !restored.some((each) => each.name === name));
  const updates = restored.map((earlier) => {
    const now = present.variables.find(({ name }) => name === earlier.name);
    return [earlier.name, restoringUpdate(earlier, now)] as const;
  });
  return [
    { kind: 'set', environment, variables: Object.fromEntries(updates) },
    { kind: 'unset', environment, names: removed },
  ];
}

/** An update keeps the properties that it omits. */
function restoringUpdate(earlier: PastVariable, now: DefinedVariable | undefined): Update {
  const isMarked = (now?.template ?? now)?.secret === true || (earlier.secret && earlier.valueHash === '');
  // The member knows the marks of removed secrets.
  const { noGuess: _noGuess, ...update } = updateOf(earlier);
  return {
    ...(now?.expireTime && { expireTime: null }),
    ...(now?.type && !earlier.type && !earlier.template && { removesType: true }),
    ...update,
    ...publicChoiceOf(earlier),
    ...(isMarked && { secret: true }),
  };
}
