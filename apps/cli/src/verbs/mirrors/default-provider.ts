import { EnvCliError, type MirrorTarget } from '@env-cli/client';

import type { Invocation } from '../../invocation.ts';
import { withClient } from '../../invocation.ts';
import { printMessage } from '../../output/io.ts';
import { oneLine } from '../../output/text.ts';
import { namesProvider, type TargetFlags, targetOf } from '../../mirrors/target-options.ts';

/** The provider that `cloud.default_provider` of the member selects, or null. */
export async function defaultProvider(invocation: Invocation): Promise<string | null> {
  try {
    return (await withClient(invocation, (client) => client.cluster.defaults())).provider;
  } catch (error) {
    if (!(error instanceof EnvCliError)) throw error;
    // Earlier versions have no default. In them, a missing provider is a usage error also without a cluster, and it stays one.
    if (error.code !== 'UNIMPLEMENTED')
      await printMessage(invocation.io, oneLine(`env-cli: cannot read the default provider of the cluster: ${error.message}`));
    return null;
  }
}

/** The target that the flags describe. Asks the cluster only if they name no provider. */
export async function targetWithDefault(invocation: Invocation, flags: TargetFlags): Promise<MirrorTarget> {
  return targetOf(flags, namesProvider(flags) ? null : await defaultProvider(invocation));
}
