import {
  type FlatNameRules,
  FlatNames,
  flatPrefixOf,
  type ObjectTarget,
  optionValuesOf,
  type RolloutPolicy,
  rolloutPolicyOf,
  storedOptionsOf,
  type TargetDefinition,
} from '@env-cli/provider-common';

import { kubernetesOptions } from './target-options.ts';

/** Where a mirror writes in Kubernetes. */
export interface KubernetesTarget extends ObjectTarget {
  readonly names: FlatNames;
  readonly context: string;
  readonly namespace: string;
  readonly object: 'secret' | 'config-map';
  /** Null: the mirror restarts no workloads. */
  readonly rollout: RolloutPolicy | null;
}

const nameRules: FlatNameRules = {
  fold: (name) => name.toLowerCase().replaceAll(/[/_]/g, '-'),
  templates: { 'per-variable': '{environment}--{variable}', blob: '{environment}' },
};

/** Creates a definition. `values` contains options by key. Throws {@link TargetError} (`refused`) for invalid options. */
export function kubernetesDefinition(values: Readonly<Record<string, string>>): TargetDefinition {
  const { prefix, segments } = flatPrefixOf(values['prefix'] ?? '', nameRules.fold);
  const options = storedOptionsOf('kubernetes', kubernetesOptions, { ...values, prefix });
  const place = [values['context']!, values['namespace']!, values['object'] ?? 'secret'].map(encodeURIComponent);
  const definition = {
    provider: 'kubernetes',
    targetKey: ['kubernetes', ...place, ...segments].join('/'),
    options,
    layout: 'blob',
  } as const;
  kubernetesTargetOf(definition);
  return definition;
}

/** Reads a definition. Throws {@link TargetError} (`refused`) if it is not valid. */
export function kubernetesTargetOf({ options }: Pick<TargetDefinition, 'options'>): KubernetesTarget {
  const values = optionValuesOf('kubernetes', kubernetesOptions, options);
  return {
    layout: 'blob',
    names: new FlatNames(values['prefix']!, values['name_template']!, 'blob', nameRules),
    emptyValues: 'refuse',
    emptyReplacement: '',
    unfitValues: 'refuse',
    context: values['context']!,
    namespace: values['namespace']!,
    object: values['object'] as KubernetesTarget['object'],
    rollout: values['restart'] === 'off' ? null : rolloutPolicyOf(values),
  };
}
