import type { MirrorDefinition } from '@env-cli/mirroring';
import { TargetError } from '@env-cli/outbox';

import { FlatNames, type FlatNameRules } from '../flat-names.ts';
import { rolloutOptions, type RolloutPolicy, rolloutPolicyOf } from '../rollout-options.ts';
import { matching, oneOf, type TargetOption } from '../target-option.ts';

/** Which workloads receive an environment, and how. */
export interface WorkloadTarget {
  /** The names of the workloads of an environment, in the order in which they restart. */
  readonly names: readonly Pick<FlatNames, 'key' | 'environmentOf'>[];
  /** What happens if a workload already has a variable of the environment with another value. */
  readonly existing: 'refuse' | 'replace';
  /**
   * The mirror that writes the secrets to a store. The workload then has references to them, and this mirror does not write them. Null for none.
   */
  readonly secretsFrom: string | null;
  /** Whether a secret blocks its environment, because the mirror has neither references nor the permission to write its value. */
  readonly blocksSecrets: boolean;
  /** Why the workloads cannot refer to the secrets of a mirror, as a phrase after its name; null if they can. Absent: they always can. */
  readonly secretsProblem?: (mirror: MirrorDefinition) => string | null;
  readonly rollout: RolloutPolicy;
}

const workloadsMax = 20;

/** The options of every mirror to workloads. */
export const workloadOptions: readonly TargetOption[] = [
  {
    key: 'name_template',
    property: 'nameTemplate',
    flag: '--name-template <template>',
    text: `names of the workloads of an environment, separated by commas, at most ${workloadsMax}; they restart in this order`,
    default: '{environment}',
    ...matching(/^[^\s]{1,1024}$/, 'at most 1,024 characters without spaces'),
  },
  {
    key: 'existing',
    property: 'existingVariables',
    flag: '--existing-variables <policy>',
    text: 'what to do if a workload already has a variable of the environment with another value',
    default: 'refuse',
    canUpdate: true,
    ...oneOf('refuse', 'replace'),
  },
  {
    key: 'secrets_from',
    property: 'secretsFrom',
    flag: '--secrets-from <mirror>',
    text: 'mirror that writes the secrets; add references to them to the workloads, which restart after each change',
    default: '',
    defaultText: 'none',
    canUpdate: true,
    ...matching(/^([a-z0-9][a-z0-9._-]{0,63})?$/, 'the name of a mirror'),
  },
  ...rolloutOptions,
];

/** For workloads that show their variables. Members store `off` in each new mirror, because earlier mirrors lack the option and write secrets. */
export const plainValuesOption: TargetOption = {
  key: 'plain_values',
  property: 'plainValues',
  flag: '--plain-values',
  text: 'write secrets as values that everyone who can view the workload can read; otherwise they need --secrets-from',
  default: 'on',
  defaultText: 'off',
  canUpdate: true,
  isKept: true,
  ...oneOf('off', 'on'),
};

/**
 * The workloads in the options of a definition, by the keys of {@link workloadOptions}. `fold` converts a name to the characters that the platform
 * accepts. With `keepsLiterals`, it converts only the environment, and the rest of a template keeps its spelling.
 * Throws {@link TargetError} (`refused`).
 */
export function workloadTargetOf(
  values: Readonly<Record<string, string>>,
  fold: FlatNameRules['fold'],
  { keepsLiterals = false } = {},
): WorkloadTarget {
  const templates = { blob: '{environment}', 'per-variable': '{environment}' };
  const names = values['name_template']!.split(',').map((template) => {
    if (!keepsLiterals) return new FlatNames('', template, 'blob', { fold, templates });
    const literal = new FlatNames('', template, 'blob', { fold: (name) => name, templates });
    return {
      key: (environment: string) => literal.key(fold(environment), ''),
      environmentOf: (key: string) => literal.environmentOf(key),
    };
  });
  if (names.length > workloadsMax) {
    throw new TargetError('refused', `the name template names ${names.length} workloads, and a mirror can have ${workloadsMax}`);
  }
  return {
    names,
    existing: values['existing'] as WorkloadTarget['existing'],
    secretsFrom: values['secrets_from'] || null,
    blocksSecrets: values['plain_values'] === 'off' && !values['secrets_from'],
    rollout: rolloutPolicyOf(values),
  };
}
