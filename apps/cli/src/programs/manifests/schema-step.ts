import type { Client, Schema, VariableRule } from '@env-cli/client';

import { formatScope, type SchemaManifest } from '../../manifest-format/manifest.ts';
import { ruleObjectOf } from '../../manifest-format/schema-object.ts';
import { ifPermitted } from '../../writing/rights.ts';
import { differenceOf } from './link-step.ts';
import type { Effect, PlanItem, SchemaStep } from './plan.ts';

/** Number of violations of one schema that a plan lists. */
const violationsMax = 1000;

/** The step that gives a schema the content of its manifest. Null if there is no difference. */
export async function schemaStepOf(client: Client, manifest: SchemaManifest): Promise<SchemaStep | null> {
  const { name, schema } = manifest;
  const current = await storedSchema(client, name);
  const items: readonly PlanItem[] =
    current === null
      ? [{ kind: 'Schema', name, key: '', action: 'create', note: formatScope(schema.scope) }]
      : differencesOf(current, schema);
  if (items.length === 0) return null;
  const violations = await ifPermitted(client, 'grant', schema.scope, () => violationsOf(client, schema));
  return { manifest, items, current, effects: violations ?? [unchecked(name, 'a search for violations needs the right grant')] };
}

export async function storedSchema({ schemas }: Client, name: string): Promise<Schema | null> {
  for await (const schema of schemas.list({ name, consistency: 'strong' })) if (schema.name === name) return schema;
  return null;
}

async function violationsOf({ schemas }: Client, candidate: Schema): Promise<readonly Effect[]> {
  const effects: Effect[] = [];
  for await (const { kind, environment, variable, problem } of schemas.check({
    scope: candidate.scope,
    candidate,
    consistency: 'strong',
  })) {
    if (kind !== 'violation') continue;
    if (effects.length === violationsMax)
      return [...effects, unchecked(candidate.name, "further violations: 'env-cli check' lists all after the write")];
    effects.push({
      kind: 'Environment',
      name: environment,
      key: variable,
      action: 'violation',
      note: `${candidate.name}: ${problem}`,
    });
  }
  return effects;
}

function unchecked(name: string, note: string): Effect {
  return { kind: 'Schema', name, key: '', action: 'unchecked', note };
}

function differencesOf(current: Schema, wanted: Schema): readonly PlanItem[] {
  const [before, after] = [fieldsOf(current), fieldsOf(wanted)];
  return [...new Set([...before.keys(), ...after.keys()])]
    .filter((key) => before.get(key) !== after.get(key))
    .map((key) =>
      Object.assign(
        { kind: 'Schema', name: wanted.name } as const,
        differenceOf(key, before.get(key) ?? '', after.get(key) ?? ''),
      ),
    );
}

function fieldsOf({ scope, partial = [], closed = false, variables }: Schema): ReadonlyMap<string, string> {
  return new Map([
    ['scope', formatScope(scope)],
    ['partial', partial.map(formatScope).toSorted().join(', ')],
    ['closed', String(closed)],
    ...Object.entries(variables).map(([name, rule]) => [`rule ${name}`, formatRule(rule)] as const),
  ]);
}

function formatRule(rule: VariableRule): string {
  const fields = Object.entries(ruleObjectOf(rule));
  return fields.map(([key, value]) => (value === true ? key : `${key} ${JSON.stringify(value)}`)).join(', ') || 'any value';
}
