import { requestLimits } from '../change-requests/request-limits.ts';
import { entryLimits, type LimitName, type Limits } from '../limits/cluster-limits.ts';
import { linkLimits } from '../links/link-limits.ts';
import type { Refusal } from '../results/command-refusal.ts';

/** A violated rule, without the field of the request. */
export type Violation =
  | { readonly kind: 'invalid'; readonly problem: string; readonly setting?: string }
  | { readonly kind: 'too-large'; readonly limit: LimitName; readonly max: number; readonly actual: number };

export function violation(problem: string, setting?: string): Violation {
  return { kind: 'invalid', problem, ...(setting && { setting }) };
}

/** A value above a limit. */
export function tooLarge(limit: keyof Limits | keyof typeof entryLimits, limits: Limits, actual: number): Violation {
  return { kind: 'too-large', limit, max: { ...limits, ...entryLimits }[limit], actual };
}

/** The refusal for a violation in a field of the request. */
export function refusalAt(field: string, found: Violation): Refusal {
  if (found.kind === 'invalid')
    return { code: 'invalid', field, problem: found.problem, ...(found.setting && { setting: found.setting }) };
  const { limit, max, actual } = found;
  return { code: 'too-large', field, limit, max, actual };
}

export function aboveLinkLimit(limit: keyof typeof linkLimits, actual: number): Violation | null {
  return actual > linkLimits[limit] ? { kind: 'too-large', limit, max: linkLimits[limit], actual } : null;
}

export function aboveRequestLimit(limit: keyof typeof requestLimits, actual: number): Violation | null {
  return actual > requestLimits[limit] ? { kind: 'too-large', limit, max: requestLimits[limit], actual } : null;
}

export function firstViolation<T>(items: readonly T[], validate: (item: T) => Violation | null): Violation | null {
  for (const item of items) {
    const found = validate(item);
    if (found !== null) return found;
  }
  return null;
}
