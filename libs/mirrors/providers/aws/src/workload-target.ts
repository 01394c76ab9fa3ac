import {
  optionValuesOf,
  storedOptionsOf,
  type TargetDefinition,
  type TargetOption,
  type WorkloadTarget,
  workloadTargetOf,
} from '@env-cli/provider-common';

import { accessOf, type AwsAccountAccess, withAccount } from './aws-target.ts';
import { ecsOptions, lambdaOptions } from './workload-options.ts';

/** The options of each provider of workloads. */
const workloadProviders = { 'aws-lambda': lambdaOptions, 'aws-ecs': ecsOptions } as const satisfies Record<
  string,
  readonly TargetOption[]
>;

/** A provider of workloads, as definitions name it. */
export type AwsWorkloads = keyof typeof workloadProviders;

/** The workloads of a mirror to AWS, and the access to them. */
export interface AwsWorkloadTarget extends AwsAccountAccess {
  readonly workloads: WorkloadTarget;
  /** All options by key. */
  readonly optionValues: Readonly<Record<string, string>>;
}

/** Creates a definition. `values` contains options by key. Throws {@link TargetError} (`refused`) for invalid options. */
export function awsWorkloadDefinition(provider: AwsWorkloads, values: Readonly<Record<string, string>>): TargetDefinition {
  const options = storedOptionsOf(provider, workloadProviders[provider], withAccount(values));
  const definition = { provider, targetKey: '', options, layout: 'blob' } as const;
  const { account, region, optionValues } = awsWorkloadTargetOf(provider, definition);
  // Several mirrors can share a workload, but not the same templates: they would deliver the same environments to it.
  const place = [optionValues['cluster'] ?? '', optionValues['name_template']!].filter((part) => part !== '');
  return { ...definition, targetKey: [provider, account, region, ...place.map(encodeURIComponent)].join('/') };
}

/** Reads a definition. Throws {@link TargetError} (`refused`) if it is not valid. */
export function awsWorkloadTargetOf(provider: AwsWorkloads, { options }: Pick<TargetDefinition, 'options'>): AwsWorkloadTarget {
  const optionValues = optionValuesOf(provider, workloadProviders[provider], options);
  return { ...accessOf(optionValues), workloads: workloadTargetOf(optionValues, fold), optionValues };
}

/** The names of functions and services consist of letters, digits, `-` and `_`. */
function fold(name: string): string {
  return name.replaceAll(/[/.]/g, '-');
}
