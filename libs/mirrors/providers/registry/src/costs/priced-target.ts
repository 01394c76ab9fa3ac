import { optionOf, type TargetDefinition } from '@env-cli/provider-common';

/** The size of an environment, without its values. */
export interface EnvironmentSize {
  readonly variables: readonly { readonly nameBytes: number; readonly valueBytes: number }[];
}

/** The parts of a target that its price depends on. */
export interface PricedTarget {
  readonly provider: string;
  readonly layout?: 'per-variable' | 'blob';
  readonly tier?: 'auto' | 'standard' | 'advanced';
  readonly highThroughput?: boolean;
  readonly keepVersions?: number;
  /** Regions, separated by commas. Google charges for a version in each of them. */
  readonly replicaLocations?: string;
}

/** Largest value of a standard parameter of Parameter Store in bytes. */
export const standardBytesMax = 4_096;

/** Reads the parts of a stored definition that its price depends on. */
export function pricedTargetOf(definition: TargetDefinition): PricedTarget {
  const option = optionOf(definition);
  const tier = option('tier');
  const keepVersions = option('keep_versions');
  return {
    provider: definition.provider,
    layout: definition.layout,
    tier: tier === 'standard' || tier === 'advanced' ? tier : 'auto',
    highThroughput: option('throughput') === 'high',
    replicaLocations: option('replica_locations'),
    ...(keepVersions === '' ? {} : { keepVersions: Number(keepVersions) }),
  };
}

/** An upper bound of the size of an environment as one JSON object. JSON needs at most six bytes for one, as in `\u0000`. */
export function jsonBytesMax({ variables }: EnvironmentSize): number {
  return variables.reduce((sum, { nameBytes, valueBytes }) => sum + nameBytes + 6 * valueBytes + '"":"",'.length, 2);
}
