import type { CloudProvider, ProviderContext, TargetLimits } from '@env-cli/outbox';
import {
  LazyStore,
  renderWorkloads,
  type StoreCalls,
  type TargetDefinition,
  type WorkloadRules,
  WorkloadStore,
} from '@env-cli/provider-common';

import type { AwsSettings } from './credentials.ts';
import { ecsRules } from './ecs-rules.ts';
import { lambdaRules } from './lambda-rules.ts';
import { ecsQuotas, lambdaQuotas, type Quotas } from './quotas.ts';
import { callMsMax } from './stores.ts';
import { type AwsWorkloads, type AwsWorkloadTarget, awsWorkloadTargetOf } from './workload-target.ts';

/** Properties of each provider that need neither the SDK nor a call. */
const capabilities: Readonly<Record<AwsWorkloads, { readonly rules: WorkloadRules; readonly meters: Quotas }>> = {
  'aws-lambda': { rules: lambdaRules, meters: lambdaQuotas },
  'aws-ecs': { rules: ecsRules, meters: ecsQuotas },
};

/** Opens the target of a mirror to workloads. Throws {@link TargetError} (`refused`) if the definition is not valid. */
export function openAwsWorkloads(
  provider: AwsWorkloads,
  definition: Pick<TargetDefinition, 'options'>,
  context: ProviderContext,
  settings: AwsSettings,
): CloudProvider {
  const target = awsWorkloadTargetOf(provider, definition);
  const { rules, meters } = capabilities[provider];
  const quota = `${provider}/${target.account}/${target.region}`;
  const platform = `${quota}/${target.optionValues['cluster'] ?? ''}`;
  const limits: TargetLimits = { callMsMax, ...meters['read']!, meters, quota, platform, deliveriesMax: 8, perMember: false };
  return new LazyStore(
    limits,
    (environment, variables) => renderWorkloads(target.workloads, rules, context.hash, environment, variables),
    () => loadStore(provider, target, context, settings),
  );
}

/** Loads the SDK with the first call of a mirror, because that needs time and memory. */
async function loadStore(
  provider: AwsWorkloads,
  target: AwsWorkloadTarget,
  context: ProviderContext,
  settings: AwsSettings,
): Promise<StoreCalls> {
  const { workloads, optionValues } = target;
  const { AwsSession } = await import('./session.ts');
  const session = new AwsSession(target, context.owner.mirror, settings);
  const close = () => session.close();
  if (provider === 'aws-lambda') {
    const [{ LambdaClient }, { LambdaPlatform }] = await Promise.all([
      import('@aws-sdk/client-lambda'),
      import('./lambda-platform.ts'),
    ]);
    const platform = new LambdaPlatform(session.client(LambdaClient), optionValues['alias']!, close);
    return new WorkloadStore(workloads, context, platform);
  }
  const [{ ECSClient }, { EcsPlatform }] = await Promise.all([import('@aws-sdk/client-ecs'), import('./ecs-platform.ts')]);
  const place = { cluster: optionValues['cluster']!, container: optionValues['container']! };
  return new WorkloadStore(workloads, context, new EcsPlatform(session.client(ECSClient), place, close));
}
