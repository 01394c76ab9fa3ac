import type { Revision, Variable, VariableContent, VariableCursor, VariableType, VariableValue } from '@env-cli/keyspace';

import type { VariableInput } from '../commands/operation.ts';
import { conformsTo, problemOfType, ruleOfType } from '../validation/variable-type-rules.ts';

/** Why an input cannot be applied to the present variable. */
export type InputProblem =
  | { readonly code: 'invalid-value'; readonly problem: string }
  | { readonly code: 'secret-mark-changed' | 'inherited' }
  | { readonly code: 'secret-not-sealed' | 'kept-value-changed' | 'public-secret' };

const none = new Uint8Array(0);

/** The input with the mark that its guess gives. It is the same object if the guess changes nothing. */
export function withGuessedMark(input: VariableInput, before: VariableCursor | null): VariableInput {
  return input.guess !== 'public' && isGuessApplied(input, before) ? { ...input, secret: true } : input;
}

/** An override counts as a new variable, and so does a value in place of a template. */
function isGuessApplied(input: VariableInput, before: VariableCursor | null): boolean {
  if (input.guess === undefined || before?.secret === true) return false;
  return before === null || before.origin !== '' || (input.guess !== 'proposed' && !isUnchanged(input, before, false));
}

/** Checks an input against the present variable. With `seals`, the cluster refuses secrets in plain text. */
export function problemOfInput(input: VariableInput, before: VariableCursor | null, seals: boolean): InputProblem | null {
  const value = input.value ?? before?.value ?? null;
  if (value === null) return { code: 'invalid-value', problem: 'is required for a variable that does not exist yet' };
  if (input.facts?.isKept) {
    if (before === null) return { code: 'invalid-value', problem: 'cannot be kept, because the variable does not exist' };
    if (before.changedRevision !== input.facts.unchangedSince) return { code: 'kept-value-changed' };
  }
  if (input.guess === 'public' && isGuessApplied(input, before)) return { code: 'public-secret' };
  const secret = secretAfter(input, before);
  // Without facts, the value was prepared for the secret mark at that time: with a hash for a secret, without one otherwise. An
  // unchanged value allows no change of the mark.
  const isMade = input.facts !== null || (input.value === null ? secret === before!.secret : secret === (input.hash !== null));
  if (!isMade) return { code: 'secret-mark-changed' };
  if (seals && secret && input.value?.kind === 'plain') return { code: 'secret-not-sealed' };
  const type = typeAfter(input, before);
  const problem = type === null ? null : violatedRule(input, type, value);
  return problem === null ? null : { code: 'invalid-value', problem };
}

/** The variable after an input without a problem. */
export function variableAfter(input: VariableInput, before: VariableCursor | null, changedRevision: Revision): Variable {
  const secret = secretAfter(input, before);
  const unchanged = before !== null && isUnchanged(input, before, secret) ? before : null;
  return {
    name: input.name,
    value: unchanged?.value ?? input.value ?? before!.value,
    secret,
    hash: unchanged === null ? (input.hash ?? before?.hash ?? null) : unchanged.hash,
    type: typeAfter(input, before),
    comment: input.comment ?? before?.comment ?? none,
    changedRevision,
    details: undefined,
  };
}

/** A template can be secret only because of a part. */
export function hasOwnMark(variable: VariableCursor): boolean {
  return variable.secret && (!variable.isTemplate || variable.details!.template!.secret);
}

/** The variable with a secret mark of its own. Its value must have a hash. */
export function asSecret<Content extends VariableContent>(variable: Content): Content {
  const { details } = variable;
  return {
    ...variable,
    secret: true,
    ...(details?.template && { details: { ...details, template: { ...details.template, secret: true } } }),
  };
}

function secretAfter(input: VariableInput, before: VariableCursor | null): boolean {
  return input.secret ?? before?.secret ?? false;
}

function typeAfter({ type }: VariableInput, before: VariableCursor | null): VariableType | null {
  if (type === null) return before?.type ?? null;
  return type === 'none' ? null : type;
}

/** The violated rule of the variable type, or null. */
function violatedRule({ value, type: given, facts }: VariableInput, type: VariableType, resulting: VariableValue): string | null {
  if (value === null && given === null) return null;
  if (resulting.kind === 'plain') return problemOfType(type, resulting.bytes);
  // Without facts, the proposer has checked the sealed value against the type in the write.
  return facts === null || given !== null || conformsTo(facts.types, type) ? null : ruleOfType(type);
}

/** Whether the input has the same value as the variable. */
function isUnchanged({ hash, facts }: VariableInput, before: VariableCursor, secret: boolean): boolean {
  if (facts === null || before.secret !== secret) return false;
  if (!before.isHashed || facts.isKept) return facts.unchangedSince === before.changedRevision;
  return hash !== null && before.hasHash(hash);
}
