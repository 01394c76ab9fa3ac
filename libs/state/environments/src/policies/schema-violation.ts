import type { VariableType } from '@env-cli/keyspace';

import { isInScope } from '../links/link-properties.ts';
import { ruleOfType } from '../validation/variable-type-rules.ts';
import type { SchemaPolicy, VariableRule } from './policy.ts';
import { type CheckResult, matchedBytesMax } from './value-check.ts';

type Constraint = 'required' | 'closed' | 'secret' | Exclude<CheckResult, 'passed'>;

/** `parameter` is from the schema, and never from the value. */
export type SchemaViolation = readonly [variable: string, constraint: Constraint, parameter: string];

const parameterLengthMax = 120;

const problems: Readonly<Record<Constraint, (parameter: string) => string>> = {
  required: () => 'is required',
  closed: () => 'is not in the schema',
  secret: () => 'must be a secret',
  type: (type) => ruleOfType(type as VariableType),
  min: (min) => `must be at least ${min}`,
  max: (max) => `must be at most ${max}`,
  allowed: (values) => `must be one of ${values}`,
  length: () => `must have at most ${matchedBytesMax} bytes, because it has a pattern`,
  pattern: (pattern) => `must match ${pattern}`,
};

/** A sentence without its subject, such as `must be at most 200`. */
export function problemOfViolation([, constraint, parameter]: SchemaViolation): string {
  return problems[constraint](parameter);
}

/** The violation that shows without the value. `rule` and `variable` are missing if the schema or the environment lacks the name. */
export function violationOfPresence(
  { closed, partial }: SchemaPolicy,
  { environment, name }: { readonly environment: string; readonly name: string },
  rule: VariableRule | undefined,
  variable: { readonly secret: boolean } | null,
): SchemaViolation | null {
  if (variable === null)
    return rule?.required && !partial.some((scope) => isInScope(scope, environment)) ? [name, 'required', ''] : null;
  if (rule === undefined) return closed ? [name, 'closed', ''] : null;
  return rule.secret && !variable.secret ? [name, 'secret', ''] : null;
}

export function violationOfValue(rule: VariableRule, result: CheckResult): SchemaViolation | null {
  if (result === 'passed') return null;
  const parameter = result === 'length' ? '' : result === 'allowed' ? rule.allowed.join(', ') : (rule[result] ?? '');
  return [rule.name, result, parameter.length > parameterLengthMax ? `${parameter.slice(0, parameterLengthMax)}…` : parameter];
}
