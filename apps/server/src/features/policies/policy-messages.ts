import { setImmediate } from 'node:timers/promises';

import type { MessageInitShape } from '@bufbuild/protobuf';
import { durationFromMs, durationMs } from '@bufbuild/protobuf/wkt';
import { defaultLimits, type SchemaPolicy, refusalOfPolicy, type VariableRule } from '@env-cli/environments';
import { variableTypes } from '@env-cli/keyspace';
import type { Policy as PolicyMessage, PolicySchema, VariableRule as RuleMessage } from '@env-cli/wire';

import { invalid, Refused } from '../../calls/errors/refusal.ts';
import { problemOfPattern } from '../../calls/writes/patterns.ts';

const ageDaysMax = 36_500;

/** Converts and validates a policy. Rejects with `Refused`. */
export async function checkedPolicyOf(message: PolicyMessage | undefined): Promise<SchemaPolicy> {
  if (message?.kind.case !== 'schema') throw invalid('policy.schema', 'is required');
  const { partial, closed, variables: rules } = message.kind.value;
  const variables = rules
    .map((rule, at) => ruleOf(rule, `policy.schema.variables[${at}]`))
    .toSorted((a, b) => (a.name < b.name ? -1 : 1));
  const policy: SchemaPolicy = { kind: 'schema', name: message.name, scope: message.scope, partial, closed, variables };
  const refusal = refusalOfPolicy(policy, defaultLimits);
  if (refusal !== null) throw new Refused(refusal);
  for (const { name, pattern } of variables) {
    if (pattern === '') continue;
    const problem = problemOfPattern(pattern);
    if (problem !== null) throw invalid(`policy.schema.variables[${name}].pattern`, problem);
    // Other calls run between two compilations.
    await setImmediate();
  }
  return policy;
}

function ruleOf(rule: RuleMessage, field: string): VariableRule {
  const { name, required, secret, local, min, max, allowed, pattern, maxAge, description } = rule;
  const type = [null, ...variableTypes][rule.type];
  if (type === undefined) throw invalid(`${field}.type`, `must be from 0 to ${variableTypes.length}`);
  const maxAgeMs = maxAge === undefined ? 0 : durationMs(maxAge);
  if (maxAge !== undefined && (maxAgeMs < 1 || maxAgeMs > ageDaysMax * 86_400_000))
    throw invalid(`${field}.max_age`, `must be from 1 ms to ${ageDaysMax} days`);
  return { name, required, secret, local, type, min, max, allowed, pattern, maxAgeMs, description };
}

export function policyMessageOf({
  name,
  scope,
  partial,
  closed,
  variables: rules,
}: SchemaPolicy): MessageInitShape<typeof PolicySchema> {
  const variables = rules.map(({ type, allowed, maxAgeMs, ...rest }) => ({
    ...rest,
    type: [null, ...variableTypes].indexOf(type) as RuleMessage['type'],
    allowed: [...allowed],
    ...(maxAgeMs > 0 && { maxAge: durationFromMs(maxAgeMs) }),
  }));
  return { name, scope, kind: { case: 'schema', value: { partial: [...partial], closed, variables } } };
}

/** The work to decode a policy or to return it, in the steps of `PageWork`. */
export function stepsOfPolicy({ variables }: SchemaPolicy): number {
  return variables.reduce((sum, { allowed }) => sum + 5 + allowed.length, 10);
}
