import type { VariableRule } from '@env-cli/client';
import { parseDurationMs } from '@env-cli/support';

import type { Field } from '../../manifest-format/field.ts';
import type { SchemaManifest } from '../../manifest-format/manifest.ts';
import { mirrorRule, variableRule } from '../../manifest-format/name-rules.ts';

/** Reads an object of the kind `Schema`. Members check ranges and patterns when they make the plan. */
export function schemaManifestOf(object: Field): SchemaManifest {
  const name = object.required('metadata').required('name').name(mirrorRule);
  const spec = object.required('spec').only('scope', 'partial', 'closed', 'variables');
  const scope = spec.required('scope').scope();
  const rules = spec.required('variables').named(variableRule);
  const schema = {
    name,
    scope,
    partial: spec.optional('partial')?.distinct((item) => item.scope()) ?? [],
    closed: spec.optional('closed')?.boolean() ?? false,
    variables: Object.fromEntries(rules.map(([variable, rule]) => [variable, ruleOf(rule)])),
  };
  return {
    kind: 'Schema',
    name,
    source: object.source,
    schema,
    ruleSources: new Map(rules.map(([variable, { source }]) => [variable, source])),
  };
}

function ruleOf(rule: Field): VariableRule {
  if (!rule.isMapping) throw rule.refused('must be {}, or a mapping such as { required: true }');
  rule.only('required', 'secret', 'local', 'type', 'min', 'max', 'enum', 'pattern', 'maxAge', 'description');
  const flags = ['required', 'secret', 'local'].map((key) => [key, rule.optional(key)?.boolean()] as const);
  const strings = ['min', 'max', 'pattern', 'description'].map((key) => [key, rule.optional(key)?.string()] as const);
  const type = rule.optional('type')?.oneOf('string', 'number', 'boolean', 'json', 'url', 'duration', 'bytes');
  const allowed = rule.optional('enum')?.distinct((item) => item.string());
  if (allowed?.length === 0) throw rule.refused('has an empty enum. To allow all values, omit it');
  const maxAge = rule.optional('maxAge');
  return {
    ...Object.fromEntries([...flags, ...strings].filter(([, value]) => Boolean(value))),
    ...(type && { type }),
    ...(allowed && { enum: allowed }),
    ...(maxAge && { maxAgeMs: ageMsOf(maxAge) }),
  };
}

function ageMsOf(field: Field): number {
  const ms = parseDurationMs(field.string()) ?? 0;
  if (ms === 0 || !Number.isSafeInteger(ms)) throw field.refused('must be a duration such as 90d or 12h');
  return ms;
}
