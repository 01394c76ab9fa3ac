import type { TargetDefinition, WorkloadRules } from '@env-cli/provider-common';

import { type AzureWorkloads, azureWorkloadsOf, workloadDefinition } from './azure-workloads.ts';

const provider = 'azure-functions';

/** The apps of a mirror. */
export interface FunctionsTarget extends AzureWorkloads {
  /** Empty: the production slot. */
  readonly slot: string;
}

/** Creates a definition. `values` contains options by key. Throws {@link TargetError} (`refused`) for invalid options. */
export function functionsDefinition(values: Readonly<Record<string, string>>): TargetDefinition {
  // The name of the production slot in Azure.
  return workloadDefinition(provider, values, values['slot'] || 'production');
}

/** Reads a definition. Throws {@link TargetError} (`refused`) if it is not valid. */
export function functionsTargetOf(definition: Pick<TargetDefinition, 'options'>): FunctionsTarget {
  const { values, ...workloads } = azureWorkloadsOf(provider, definition);
  return { ...workloads, slot: values['slot']! };
}

/** Largest value of an environment variable in Windows, in characters (documentation of Win32, "Environment Variables"). */
const valueCharactersMax = 32_767;

/** What App Service accepts (documentation "Configure an App Service app", and "Naming rules and restrictions for Azure resources"). */
export const functionsRules: WorkloadRules = {
  workloadNameProblem: (name) =>
    /^[a-z0-9][a-z0-9-]{0,58}[a-z0-9]$/.test(name)
      ? null
      : `${name} is not a valid name of an app: it must have 2 to 60 letters, digits and -. Use another name template`,
  variableProblem: (name, value) => {
    if (!/^[A-Za-z0-9._]+$/.test(name)) return 'App Service accepts only letters, digits, . and _ in names: rename it';
    const characters = new TextDecoder().decode(value).length;
    if (characters <= valueCharactersMax) return null;
    return `the value has ${characters} characters, and App Service accepts at most ${valueCharactersMax}: split it`;
  },
  // Windows ignores the case of names.
  totalProblem: (variables) => {
    const names = new Map<string, string>();
    for (const { name } of variables) {
      const other = names.get(name.toLowerCase());
      if (other !== undefined) return `${other} and ${name} are the same variable in App Service, which ignores case: rename one`;
      names.set(name.toLowerCase(), name);
    }
    return null;
  },
};
