import type { TargetDefinition, WorkloadRules } from '@env-cli/provider-common';

import { type AzureWorkloads, azureWorkloadsOf, workloadDefinition } from './azure-workloads.ts';

const provider = 'azure-container-instances';

/** The container groups of a mirror. */
export interface ContainerInstancesTarget extends AzureWorkloads {
  /** The container that gets the variables. Empty: the only one of the group. */
  readonly container: string;
  /** Whether everyone who can read the group can read the values. */
  readonly hasPlainValues: boolean;
}

/** Creates a definition. `values` contains options by key. Throws {@link TargetError} (`refused`) for invalid options. */
export function containerInstancesDefinition(values: Readonly<Record<string, string>>): TargetDefinition {
  return workloadDefinition(provider, values, values['container'] || '-');
}

/** Reads a definition. Throws {@link TargetError} (`refused`) if it is not valid. */
export function containerInstancesTargetOf(definition: Pick<TargetDefinition, 'options'>): ContainerInstancesTarget {
  const { values, ...workloads } = azureWorkloadsOf(provider, definition);
  // Without plain values, a container group gets secure ones.
  return { ...workloads, blocksSecrets: false, container: values['container']!, hasPlainValues: values['plain_values'] === 'on' };
}

/** Largest variable of a Linux program in bytes, with its name, `=` and a NUL character (`MAX_ARG_STRLEN`, execve(2)). */
const variableBytesMax = 131_072;

/** What Container Instances accepts (error `InvalidContainerEnvironmentVariable`, and "Naming rules and restrictions for Azure resources"). */
export const containerInstancesRules: WorkloadRules = {
  workloadNameProblem: (name) =>
    /^(?!.*--)[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/.test(name)
      ? null
      : `${name} is not a valid name of a container group: it must have 1 to 63 letters, digits and single -. Use another name template`,
  variableProblem: (name, value) => {
    if (!/^[A-Za-z_][A-Za-z0-9_]*$/.test(name))
      return 'Container Instances accepts only letters, digits and _ in names, and no digit at the start: rename it';
    const bytes = name.length + value.length + 2;
    if (bytes <= variableBytesMax) return null;
    return `the variable has ${bytes} bytes, and a program can have at most ${variableBytesMax}: split it`;
  },
  totalProblem: () => null,
};
