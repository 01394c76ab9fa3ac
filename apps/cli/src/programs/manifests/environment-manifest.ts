import type { LinkGrant } from '@env-cli/client';

import type { Field } from '../../manifest-format/field.ts';
import type { EnvironmentManifest } from '../../manifest-format/manifest.ts';
import { environmentRule, labelPartRule, variableRule } from '../../manifest-format/name-rules.ts';
import { variablesOf } from './variable-manifest.ts';

/** Fields of the CRD that only the operator uses. */
const operatorFields = ['store', 'target', 'serviceAccountName', 'backupPolicy', 'drift', 'withdrawal'];

/** Reads an object of the CRD `environments.env-cli.io`. */
export function environmentManifestOf(object: Field): EnvironmentManifest {
  const spec = object.optional('spec')?.only('name', 'variables', 'parents', 'linkGrants', 'syncPolicy', ...operatorFields);
  const variables = spec?.optional('variables');
  const linkGrants = spec?.optional('linkGrants');
  const providers = spec?.optional('syncPolicy')?.only('providers', 'syncInterval').optional('providers')?.items() ?? [];
  return {
    kind: 'Environment',
    name: spec?.optional('name')?.name(environmentRule) ?? defaultNameOf(object.required('metadata')),
    source: object.source,
    variables: variables === undefined ? null : variablesOf(variables),
    providers: providers.map((provider) => provider.name(labelPartRule)),
    parents: spec?.optional('parents')?.distinct((parent) => parent.name(environmentRule)) ?? null,
    linkGrants: linkGrants === undefined ? null : linkGrantsOf(linkGrants),
  };
}

/** kubectl would take a missing namespace from its context, which is unknown here. */
function defaultNameOf(metadata: Field): string {
  const namespace = metadata.optional('namespace');
  if (namespace === undefined) throw metadata.refused('lacks the field namespace. Add it, or name the environment in spec.name');
  return `${namespace.name(environmentRule)}/${metadata.required('name').name(environmentRule)}`;
}

function linkGrantsOf(list: Field): readonly LinkGrant[] {
  const scopes = list.distinct((item) => item.only('scope', 'variables').required('scope').scope());
  return list.items().map((item, at) => {
    const variables = item.optional('variables')?.distinct((variable) => variable.name(variableRule));
    if (variables?.length === 0) throw item.refused('has an empty list of variables. To grant all variables, omit the list');
    return { scope: scopes[at]!, variables: variables ?? [] };
  });
}
