import type { InspectedObject, TargetUnderTest } from '@env-cli/outbox/testing';

import { openAwsWorkloads } from '../workload-provider.ts';
import { type AwsWorkloads, awsWorkloadDefinition, awsWorkloadTargetOf } from '../workload-target.ts';
import { denying } from './accounts-in-use.ts';
import { type AwsTestEndpoint, settingsOf } from './aws-stores.ts';

// Loads the SDK before the tests. The test clock stops during calls, but not during loading.
await Promise.all([import('../ecs-platform.ts'), import('../lambda-platform.ts'), import('../session.ts')]);

/** Workloads of AWS, as another program uses them. */
export interface RawWorkloads {
  create(name: string, variables?: Readonly<Record<string, string>>): Promise<void>;
  /** The variables without those that describe a mirror. */
  variables(name: string): Promise<Record<string, string>>;
  /** Sets variables, and keeps all others. */
  set(name: string, variables: Readonly<Record<string, string>>): Promise<void>;
  inspect(name: string): Promise<InspectedObject>;
  close(): Promise<void>;
}

/** The environments of the conformance suite. */
const environments = ['payments/prod', 'payments/prod/eu', 'shop', 'theirs', 'a', 'b', 'e0', 'e1', 'e2', 'e3', 'e4', 'e5'];

/** A mirror to workloads for the conformance suite. The workloads of all its environments exist. */
export async function workloadsUnderTest(
  provider: AwsWorkloads,
  place: AwsTestEndpoint,
  raw: RawWorkloads,
  options: Readonly<Record<string, string>> = {},
): Promise<TargetUnderTest> {
  const { account, region } = place;
  const definition = awsWorkloadDefinition(provider, { account, region, restart_interval_ms: '0', ...options });
  const [names] = awsWorkloadTargetOf(provider, definition).workloads.names;
  const nameOf = (environment: string) => names!.key(environment, '');
  await Promise.all(environments.map((environment) => raw.create(nameOf(environment))));
  return {
    definition,
    hasWorkloads: true,
    open: (mirror, context) => openAwsWorkloads(provider, mirror, context, settingsOf(place)),
    contents: async (wanted) => {
      const found = await Promise.all(wanted.map(async (each) => [each, await raw.variables(nameOf(each))] as const));
      return Object.fromEntries(found.filter(([, variables]) => Object.keys(variables).length > 0));
    },
    changeExternally: (environment, variables) => raw.set(nameOf(environment), variables),
    inUse: {
      seed: (environment, variables) => raw.set(nameOf(environment), variables),
      inspect: async (environment) => ({ [nameOf(environment)]: await raw.inspect(nameOf(environment)) }),
      denyWrites: denying(place.proxy!, ['ecs:UpdateService', 'lambda:UpdateFunctionConfiguration']),
    },
    close: () => raw.close(),
  };
}
