import { EnvCliError, type MirrorTarget } from '@env-cli/client';

import { requireFilled } from '../../arguments/filled-argument.ts';
import type { Invocation } from '../../invocation.ts';
import { withClient } from '../../invocation.ts';
import { printMessage } from '../../output/io.ts';
import { oneLine } from '../../output/text.ts';
import { namesProvider, type TargetFlags } from '../../mirrors/target-options.ts';
import { targetOf } from '../../mirrors/target.ts';
import { kindNamed, readKinds } from './mirror-kinds.ts';

/** The provider that `cloud.default_provider` of the member selects, or null. */
export async function defaultProvider(invocation: Invocation): Promise<string | null> {
  try {
    return (await withClient(invocation, (client) => client.cluster.defaults())).provider;
  } catch (error) {
    if (!(error instanceof EnvCliError)) throw error;
    // A missing provider is a usage error also without a cluster.
    await printMessage(invocation.io, oneLine(`env-cli: cannot read the default provider of the cluster: ${error.message}`));
    return null;
  }
}

/** The target that the flags describe. Asks the cluster only if they name no provider, or a kind without its own flags. */
export async function targetWithDefault(invocation: Invocation, flags: TargetFlags): Promise<MirrorTarget> {
  requireFilled('--to', flags.to, "To list the kinds, run 'env-cli mirror kinds'");
  const target = targetOf(flags, namesProvider(flags) ? null : await defaultProvider(invocation));
  if (target.provider === 'generic') kindNamed(target.kind, (await readKinds(invocation)).kinds);
  return target;
}
