import type { PlatformWorkload, WorkloadRollout } from '@env-cli/provider-common';

/** The fields of a function that the mirror uses (google/cloud/functions/v2/functions.proto). Fields with defaults are absent. */
export interface FunctionDefinition {
  readonly name: string;
  readonly environment?: string;
  readonly state?: string;
  readonly stateMessages?: readonly { readonly type?: string }[];
  readonly updateTime?: string;
  readonly buildConfig?: { readonly serviceAccount?: string };
  readonly serviceConfig?: {
    readonly serviceAccountEmail?: string;
    readonly environmentVariables?: Readonly<Record<string, string>>;
    readonly secretEnvironmentVariables?: readonly { readonly key: string }[];
    readonly allTrafficOnLatestRevision?: boolean;
  };
}

/** All variables of a function. References to secrets have no value. */
export function functionVariablesOf({ serviceConfig = {} }: FunctionDefinition): PlatformWorkload['variables'] {
  const { environmentVariables = {}, secretEnvironmentVariables = [] } = serviceConfig;
  return new Map<string, string | null>([
    ...Object.entries(environmentVariables),
    ...secretEnvironmentVariables.map(({ key }) => [key, null] as const),
  ]);
}

/** The state of a function. Contains no message of Google, which can quote a value. */
export function functionRolloutOf({ state = '', stateMessages = [], serviceConfig }: FunctionDefinition): WorkloadRollout {
  if (state === 'FAILED' || state === 'UNKNOWN') {
    const types = stateMessages.map(({ type = '' }) => type).filter((type) => /^[A-Za-z]{1,63}$/.test(type));
    return { state: 'failed', progress: ['its deployment failed', ...new Set(types)].join(', ') };
  }
  if (state !== 'ACTIVE') return { state: 'progressing', progress: 'Google builds and deploys it' };
  const healthy = { state: 'healthy', progress: 'it is active' } as const;
  if (serviceConfig?.allTrafficOnLatestRevision === true) return healthy;
  return { ...healthy, warning: 'its newest revision does not get all traffic' };
}
