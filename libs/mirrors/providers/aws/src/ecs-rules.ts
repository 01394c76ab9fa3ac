import type { WorkloadRules } from '@env-cli/provider-common';

/** Maximum size of a task definition in bytes (Developer Guide, "Amazon ECS service quotas"). */
export const definitionBytesMax = 65_536;

export const ecsRules: WorkloadRules = {
  workloadNameProblem: (name) =>
    /^[A-Za-z0-9_-]{1,255}$/.test(name)
      ? null
      : `${name} is not a valid service name: it must have 1 to 255 letters, digits and _-. Use another name template`,
  variableProblem: () => null,
  // The exact size is known before the call, with the rest of the task definition.
  totalProblem(variables) {
    const bytes = variables.reduce((sum, { name, value }) => sum + name.length + value.length, 0);
    return bytes > definitionBytesMax ? definitionProblem(bytes) : null;
  },
};

export function definitionProblem(bytes: number): string {
  return `the task definition would have ${bytes} bytes, and ECS accepts ${definitionBytesMax}: let the service read large values from Parameter Store`;
}
