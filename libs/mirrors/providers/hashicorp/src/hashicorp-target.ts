import type { MirrorLayout } from '@env-cli/mirroring';
import {
  defaultTemplates,
  NameTemplate,
  objectPoliciesOf,
  type ObjectTarget,
  optionValuesOf,
  storedOptionsOf,
  type TargetDefinition,
} from '@env-cli/provider-common';

import { consulOptions, nomadOptions } from './target-options.ts';

/** Where a mirror writes in Consul or Nomad. */
export interface HashicorpTarget extends ObjectTarget {
  readonly names: NameTemplate;
  /** The prefix of all names, with a `/` at its end, or an empty string. */
  readonly prefix: string;
  /** All options by key. */
  readonly optionValues: Readonly<Record<string, string>>;
}

/** Creates a definition for Consul. `values` contains options by key. Throws {@link TargetError} (`refused`) for invalid options. */
export function consulDefinition(layout: MirrorLayout, values: Readonly<Record<string, string>>): TargetDefinition {
  const given = { ...values, prefix: prefixOf(values['prefix'] ?? 'env-cli/') };
  const place = [values['server'] ?? '', values['datacenter'] ?? ''];
  const definition = {
    provider: 'consul-kv',
    targetKey: ['consul-kv', ...place, ...segmentsOf(given.prefix)].join('/'),
    options: storedOptionsOf('consul-kv', consulOptions, given),
    layout,
  };
  consulTargetOf(definition);
  return definition;
}

/** Reads a definition. Throws {@link TargetError} (`refused`) if it is not valid. */
export function consulTargetOf({ options, layout }: Pick<TargetDefinition, 'options' | 'layout'>): HashicorpTarget {
  const optionValues = optionValuesOf('consul-kv', consulOptions, options);
  const template = optionValues['name_template'] || defaultTemplates[layout];
  const prefix = optionValues['prefix']!;
  return { ...objectPoliciesOf(layout, optionValues), prefix, names: new NameTemplate(prefix, template, layout), optionValues };
}

/** As {@link consulDefinition}, for Nomad. A variable of Nomad has items, so there is one for each environment. */
export function nomadDefinition(values: Readonly<Record<string, string>>): TargetDefinition {
  const given = { ...values, prefix: prefixOf(values['prefix'] ?? 'env-cli/') };
  const place = [values['server'] ?? '', values['region'] ?? '', values['namespace'] ?? 'default'];
  return {
    provider: 'nomad-variables',
    targetKey: ['nomad-variables', ...place, ...segmentsOf(given.prefix)].join('/'),
    options: storedOptionsOf('nomad-variables', nomadOptions, given),
    layout: 'blob',
  };
}

/** As {@link consulTargetOf}, for Nomad. */
export function nomadTargetOf({ options }: Pick<TargetDefinition, 'options'>): HashicorpTarget {
  const optionValues = optionValuesOf('nomad-variables', nomadOptions, options);
  const prefix = optionValues['prefix']!;
  const names = new NameTemplate(prefix, defaultTemplates.blob, 'blob');
  return { layout: 'blob', emptyValues: 'refuse', emptyReplacement: '', unfitValues: 'refuse', prefix, names, optionValues };
}

/** Normalises a prefix to whole path segments, so that no prefix is the start of another mirror's names. */
function prefixOf(written: string): string {
  const segments = segmentsOf(written);
  return segments.length === 0 ? '' : `${segments.join('/')}/`;
}

function segmentsOf(path: string): string[] {
  return path.split('/').filter((part) => part !== '');
}
