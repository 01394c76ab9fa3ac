import type { Schema, VariableRule } from '@env-cli/client';
import { durationText } from '@env-cli/support';

import { apiVersion, formatScope } from './manifest.ts';

/** The manifest of a schema, as `env-cli apply` reads it. */
export function schemaObjectOf({ name, scope, partial = [], closed = false, variables }: Schema): object {
  return {
    apiVersion,
    kind: 'Schema',
    metadata: { name },
    spec: {
      scope: formatScope(scope),
      ...(partial.length > 0 && { partial: partial.map(formatScope) }),
      ...(closed && { closed }),
      variables: Object.fromEntries(Object.entries(variables).map(([variable, rule]) => [variable, ruleObjectOf(rule)])),
    },
  };
}

/** The fields of a rule that differ from their defaults, in a fixed order. */
export function ruleObjectOf(rule: VariableRule): Readonly<Record<string, unknown>> {
  const { required, secret, local, type, min, max, pattern, maxAgeMs, description } = rule;
  const fields = {
    required,
    secret,
    local,
    type,
    min,
    max,
    enum: rule.enum?.length && rule.enum,
    pattern,
    maxAge: maxAgeMs && durationText(maxAgeMs),
    description,
  };
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => Boolean(value)));
}
