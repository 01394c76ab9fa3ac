import type { Reference } from '@env-cli/keyspace';

import type { Operation, VariableInput } from '../commands/operation.ts';
import { defaultLimits, type Limits } from '../limits/cluster-limits.ts';
import { validateEnvironmentName, validatePrefix, validateVariableName } from '../validation/name-rules.ts';
import { aboveLinkLimit, firstViolation, type Violation, violation } from '../validation/violation.ts';

/** The name of a source is a part of a key, so a cluster with higher limits cannot raise its length. */
function validateSource(name: string): Violation | null {
  return validateEnvironmentName(name, defaultLimits);
}

export function validateParents(parents: readonly string[]): Violation | null {
  return (
    aboveLinkLimit('parentsMax', parents.length) ??
    firstViolation(parents, validateSource) ??
    (new Set(parents).size < parents.length ? violation('must name each parent once') : null)
  );
}

export function validateLinkGrants(
  { give, revoke }: Operation & { readonly kind: 'link-grants' },
  limits: Limits,
): Violation | null {
  const scopes = [...give.map(({ scope }) => scope), ...revoke];
  return (
    aboveLinkLimit('linkGrantsMax', Math.max(give.length, revoke.length)) ??
    firstViolation(scopes, (scope) => validatePrefix(scope, limits)) ??
    (new Set(scopes).size < scopes.length ? violation('must name each scope once') : null) ??
    firstViolation(
      give,
      ({ variables }) =>
        aboveLinkLimit('grantedVariablesMax', variables.length) ??
        firstViolation(variables, (name) => validateVariableName(name, limits)),
    )
  );
}

/** Checks the references of a template whose literal characters have `literalBytes`. */
export function validateReferences(references: readonly Reference[], literalBytes: number, limits: Limits): Violation | null {
  const isOrdered = references.every(({ at }, index) => at <= (references[index + 1]?.at ?? literalBytes));
  const found = firstViolation(
    references,
    ({ environment, variable }) =>
      (environment === '' ? null : validateSource(environment)) ?? validateVariableName(variable, limits),
  );
  return (
    aboveLinkLimit('templatePartsMax', references.length) ??
    (isOrdered ? null : violation('must have its references in order')) ??
    (found?.kind === 'invalid' ? violation(`has a reference whose name ${found.problem}`) : found)
  );
}

export function validateTemplate({ value, hash, type, facts, references = [] }: VariableInput, limits: Limits): Violation | null {
  if (value === null || hash === null || facts !== null) return violation('must have literal characters with a hash');
  if (type !== null && type !== 'none') return violation(templateTypeProblem);
  return validateReferences(references, value.kind === 'sealed' ? value.plainLengthBytes : value.bytes.length, limits);
}

export const templateTypeProblem = 'a template cannot have a type; give it one in a schema';
