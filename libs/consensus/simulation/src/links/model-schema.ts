import type { SchemaPolicy } from '@env-cli/environments';

import { type Content, covers } from './model-resolution.ts';

/** Whether a change adds a violation, or gives a variable another value that violates its rule. `before` is null for a new environment. */
export function addsViolation(policy: SchemaPolicy, environment: string, before: Content | null, after: Content): boolean {
  if (!covers(policy.scope, environment)) return false;
  const earlier = before === null ? [] : violationsOf(policy, environment, before);
  return violationsOf(policy, environment, after).some((violation) => !earlier.includes(violation));
}

function violationsOf({ variables, closed, partial }: SchemaPolicy, environment: string, content: Content): string[] {
  const violations = [...content.keys()].filter((name) => closed && !variables.some((rule) => rule.name === name));
  for (const { name, required, secret, pattern } of variables) {
    const value = content.get(name);
    if (value === undefined) {
      if (required && !partial.some((scope) => covers(scope, environment))) violations.push(`${name} required`);
      continue;
    }
    if (secret && !value.secret) violations.push(`${name} secret ${value.digest}`);
    if (pattern !== '' && !matches(pattern, value.text)) violations.push(`${name} pattern ${value.digest}`);
  }
  return violations;
}

export function matches(pattern: string, text: string): boolean {
  return new RegExp(`^(?:${pattern})$`).test(text);
}
