import type { SingleSet } from '../commands/single-set.ts';
import type { Limits } from '../limits/cluster-limits.ts';
import { validatePrincipal, validateSession } from './command-rules.ts';
import { validateNamespace, validateVariableName } from './name-rules.ts';
import { validateVariable } from './write-rules.ts';

const slash = '/'.charCodeAt(0);

/**
 * True only if `refusalOfCommand` accepts the command, provided that its environment exists. Such a name has valid characters, but
 * the limits can have changed since its creation.
 */
export function isValidSingleSet(set: SingleSet, limits: Limits): boolean {
  const { session, input } = set;
  return (
    set.group === 1 &&
    set.bytes.length <= limits.environmentBytesMax &&
    validateNamespace(set.namespace) === null &&
    validatePrincipal(set.principal, limits) === null &&
    (session === null || validateSession(session) === null) &&
    isNameWithinLimits(set, limits) &&
    validateVariableName(input.name, limits) === null &&
    validateVariable(input, limits) === null
  );
}

function isNameWithinLimits({ bytes, nameStart, nameEnd }: SingleSet, limits: Limits): boolean {
  if (nameEnd - nameStart > limits.environmentNameBytesMax) return false;
  let segments = 1;
  for (let at = nameStart; at < nameEnd; at++) if (bytes[at] === slash) segments++;
  return segments <= limits.environmentNameSegmentsMax;
}
