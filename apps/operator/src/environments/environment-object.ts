import type { GenerateOptions } from '@env-cli/client';
import type { EnvironmentStatus } from '@env-cli/delivering';

import { keyOf, type KubeObject, type ObjectName, type Resource } from '../kube/resource.ts';
import type { OperatorOptions } from '../running/options.ts';

interface VariableSpec {
  readonly name: string;
  readonly value?: string;
  readonly secret?: boolean;
  readonly template?: string;
  readonly generate?: GenerateOptions;
  readonly expires?: string;
  readonly valueFrom?: { readonly secretKeyRef: { readonly name: string; readonly key: string } };
}

/** The CRD describes the fields. */
export interface EnvironmentObject extends KubeObject {
  readonly spec: {
    readonly name?: string;
    readonly store?: Partial<ObjectName>;
    readonly target?: { readonly name?: string };
    readonly serviceAccountName?: string;
    readonly variables?: readonly VariableSpec[];
    readonly parents?: readonly string[];
    readonly linkGrants?: readonly { readonly scope: string; readonly variables?: readonly string[] }[];
    readonly syncPolicy?: { readonly providers?: readonly string[]; readonly syncInterval?: string };
    readonly backupPolicy?: { readonly interval?: string; readonly keepCount?: number };
    readonly drift?: 'report' | 'overwrite';
    readonly withdrawal?: 'leave' | 'delete';
  };
  readonly status?: EnvironmentStatus;
}

export const environments: Resource<EnvironmentObject> = {
  apiVersion: 'env-cli.io/v1',
  kind: 'Environment',
  plural: 'environments',
};

/** What an object refers to, with all defaults. */
export interface References {
  /** The key of the Store. */
  readonly store: string;
  readonly environment: string;
  readonly target: ObjectName;
  readonly account: ObjectName;
}

export function referencesOf({ metadata, spec }: EnvironmentObject, options: OperatorOptions): References {
  const { namespace, name } = metadata;
  return {
    store: keyOf({ namespace: options.namespace, name: options.store, ...spec.store }),
    environment: spec.name ?? keyOf(metadata),
    target: { namespace, name: spec.target?.name ?? name },
    account: { namespace, name: spec.serviceAccountName ?? 'default' },
  };
}

/** The limit of the cluster. */
const sourcesMax = 32;

/** The environments whose change can end the wait of an object. The list is only a hint: members parse templates and check grants. */
export function sourcesOf({ spec: { parents = [], variables = [] } }: EnvironmentObject): readonly string[] {
  const referenced = variables.flatMap(({ template = '' }) => template.match(/(?<=\$\{)[a-z0-9._/-]{1,256}(?=:)/g) ?? []);
  return [...new Set([...parents, ...referenced])].slice(0, sourcesMax);
}
