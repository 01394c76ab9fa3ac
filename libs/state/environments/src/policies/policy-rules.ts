import { ByteWriter, encodeUtf8 } from '@env-cli/support';

import type { Limits } from '../limits/cluster-limits.ts';
import type { Refusal } from '../results/command-refusal.ts';
import { validateMirrorName, validatePrefix, validateVariableName } from '../validation/name-rules.ts';
import { problemOfType } from '../validation/variable-type-rules.ts';
import { aboveLinkLimit, firstViolation, refusalAt, type Violation, violation } from '../validation/violation.ts';
import { type SchemaPolicy, type VariableRule, writePolicy } from './policy.ts';
import { magnitudeOf } from './value-check.ts';

/** Checks a policy without the state. The proposer checks its patterns, because apply does not compile them. */
export function refusalOfPolicy(policy: SchemaPolicy, limits: Limits): Refusal | null {
  const { name, scope, partial, variables } = policy;
  const isSorted = variables.every((rule, index) => index === 0 || variables[index - 1]!.name < rule.name);
  return (
    at('name', validateMirrorName(name)) ??
    at('scope', validatePrefix(scope, limits)) ??
    at(
      'schema.partial',
      aboveLinkLimit('partialScopesMax', partial.length) ?? firstViolation(partial, (each) => validatePrefix(each, limits)),
    ) ??
    at('schema.variables', aboveLinkLimit('schemaRulesMax', variables.length)) ??
    at('schema', aboveLinkLimit('policyBytesMax', writePolicy(new ByteWriter(), policy).length)) ??
    at(
      'schema.variables',
      firstViolation(variables, (rule) => validateVariableName(rule.name, limits)),
    ) ??
    at('schema.variables', isSorted ? null : violation('must name each variable once')) ??
    variables.map((rule) => at(`schema.variables[${rule.name}]`, validateRule(rule))).find((found) => found !== null) ??
    null
  );
}

function at(field: string, found: Violation | null): Refusal | null {
  return found && refusalAt(`policy.${field}`, found);
}

function validateRule({ type, min, max, allowed, secret }: VariableRule): Violation | null {
  const bounds = [min, max].filter((bound) => bound !== '');
  if (bounds.length > 0 && type !== 'number' && type !== 'duration')
    return violation('min and max need the type number or duration', 'min');
  if (secret && allowed.length > 0) return violation('a secret cannot list its allowed values, because a schema is not secret');
  const validateAs = (what: string, setting?: string) => (value: string) => {
    const problem = type && problemOfType(type, encodeUtf8(value));
    return problem === null ? null : violation(`${what} ${problem}`, setting);
  };
  return (
    aboveLinkLimit('allowedValuesMax', allowed.length) ??
    firstViolation(allowed, validateAs('each allowed value')) ??
    firstViolation(bounds, validateAs('min and max', 'min')) ??
    (bounds.length === 2 && magnitudeOf(type, min) > magnitudeOf(type, max)
      ? violation('min must not be above max', 'min')
      : null)
  );
}
