import type { MirrorLayout } from '@env-cli/mirroring';
import {
  type FlatNameRules,
  FlatNames,
  flatPrefixOf,
  objectPoliciesOf,
  type ObjectTarget,
  optionValuesOf,
  type RolloutPolicy,
  rolloutPolicyOf,
  storedOptionsOf,
  type TargetDefinition,
} from '@env-cli/provider-common';

import { dockerSwarmOptions } from './target-options.ts';

/** Where a mirror writes in Docker Swarm. */
export interface DockerTarget extends ObjectTarget {
  readonly names: FlatNames;
  /** The prefix of all names, with a `-` at its end, or an empty string. */
  readonly prefix: string;
  /** The name of the engine in the environment variables of the members. */
  readonly server: string;
  readonly kind: 'secret' | 'config';
  /** Null: the mirror updates no services. */
  readonly rollout: RolloutPolicy | null;
}

/** Names in a Swarm are unique without regard to case. */
const nameRules: FlatNameRules = {
  fold: (name) => name.toLowerCase().replaceAll('/', '-'),
  templates: { 'per-variable': '{environment}--{variable}', blob: '{environment}' },
};

/** Creates a definition. `values` contains options by key. Throws {@link TargetError} (`refused`) for invalid options. */
export function dockerDefinition(layout: MirrorLayout, values: Readonly<Record<string, string>>): TargetDefinition {
  const { prefix, segments } = flatPrefixOf(values['prefix'] ?? '', nameRules.fold);
  const kind = values['configs'] === 'on' ? 'config' : 'secret';
  const definition = {
    provider: 'docker-swarm',
    targetKey: ['docker-swarm', values['server'] ?? '', kind, ...segments].join('/'),
    options: storedOptionsOf('docker-swarm', dockerSwarmOptions, { ...values, prefix }),
    layout,
  };
  dockerTargetOf(definition);
  return definition;
}

/** Reads a definition. Throws {@link TargetError} (`refused`) if it is not valid. */
export function dockerTargetOf({ options, layout }: Pick<TargetDefinition, 'options' | 'layout'>): DockerTarget {
  const values = optionValuesOf('docker-swarm', dockerSwarmOptions, options);
  const prefix = values['prefix']!;
  return {
    ...objectPoliciesOf(layout, values),
    names: new FlatNames(prefix, values['name_template']!, layout, nameRules),
    prefix,
    server: values['server']!,
    kind: values['configs'] === 'on' ? 'config' : 'secret',
    rollout: values['update_services'] === 'on' ? rolloutPolicyOf(values) : null,
  };
}
