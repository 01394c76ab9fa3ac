import { tooManyVariables, variablesMax } from '@env-cli/formats';

import type { Field } from './field.ts';
import { type DeclaredVariable, type EnvironmentManifest, refusedAt, sealedPrefix, sopsPrefix } from './manifest.ts';
import { environmentRule, labelPartRule, variableRule } from './name-rules.ts';

/** Fields of the CRD that only the operator uses. */
const operatorFields = ['store', 'target', 'serviceAccountName', 'backupPolicy', 'drift', 'withdrawal'];

/** Reads an object of the CRD `environments.env-cli.io`. */
export function environmentManifestOf(object: Field): EnvironmentManifest {
  const spec = object.optional('spec')?.only('name', 'variables', 'syncPolicy', ...operatorFields);
  const variables = spec?.optional('variables');
  const providers = spec?.optional('syncPolicy')?.only('providers', 'syncInterval').optional('providers')?.items() ?? [];
  return {
    kind: 'Environment',
    name: spec?.optional('name')?.name(environmentRule) ?? defaultNameOf(object.required('metadata')),
    source: object.source,
    variables: variables === undefined ? null : variablesOf(variables),
    providers: providers.map((provider) => provider.name(labelPartRule)),
  };
}

/** kubectl would take a missing namespace from its context, which is unknown here. */
function defaultNameOf(metadata: Field): string {
  const namespace = metadata.optional('namespace');
  if (namespace === undefined) throw metadata.refused('lacks the field namespace. Add it, or name the environment in spec.name');
  return `${namespace.name(environmentRule)}/${metadata.required('name').name(environmentRule)}`;
}

function variablesOf(list: Field): readonly DeclaredVariable[] {
  const variables = new Map<string, DeclaredVariable>();
  for (const item of list.items()) {
    const name = item.only('name', 'value', 'secret', 'valueFrom').required('name').name(variableRule);
    if (variables.size === variablesMax) throw refusedAt(item.source, tooManyVariables);
    const first = variables.get(name);
    if (first !== undefined)
      throw refusedAt(item.source, `${name} is already declared in line ${first.source.line}. Remove one of them`);
    variables.set(name, { name, source: item.source, update: updateOf(item) });
  }
  return [...variables.values()];
}

function updateOf(item: Field): DeclaredVariable['update'] {
  const valueFrom = item.optional('valueFrom');
  if (valueFrom !== undefined) {
    throw valueFrom.refused("needs the operator. Apply the object with kubectl, or set value to the output of 'env-cli seal'");
  }
  const secret = item.optional('secret')?.boolean();
  const value = item.optional('value')?.string();
  if (value === undefined) return null;
  if (value.startsWith(sopsPrefix)) throw item.refused("has a value that SOPS encrypted. Decrypt its file with 'sops -d'");
  if (!value.startsWith(sealedPrefix)) return secret === undefined ? { value } : { value, secret };
  if (secret === false) throw item.refused("has a sealed value, which is always a secret. Remove 'secret: false'");
  return { sealed: value };
}
