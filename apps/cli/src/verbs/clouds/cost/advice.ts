import type { MirrorProvider } from '@env-cli/provider-common';
import { jsonBytesMax, mirrorProviders, type PriceList } from '@env-cli/provider-registry';

import type { MirrorUsage } from './usage.ts';

/** A change that makes a mirror cheaper. */
export interface Advice {
  readonly mirror: string;
  readonly change: string;
  /** What the change costs the operator and the readers. */
  readonly effort: string;
  /** The lower bound of the saving in a month. */
  readonly savingUsd: number;
  /** High: all numbers were counted. Medium: the saving or a limit also depends on facts that the cluster does not know. */
  readonly confidence: 'high' | 'medium';
}

/** The stores that charge for each secret, so that one object per environment saves money. */
const chargedSecrets: readonly MirrorProvider[] = [mirrorProviders.awsSecretsManager, mirrorProviders.gcpSecretManager];
/** Number of standard parameters in an account and region. */
const standardParametersMax = 10_000;
/** Smaller savings are not worth a change. */
const savingUsdMin = 0.01;

const newMirror = 'create a second mirror with another prefix, move the readers, then delete this one';

/** Finds cheaper options of a mirror, the largest saving first. It never proposes one that could break a limit or lose a variable. */
export function adviceFor(usage: MirrorUsage, prices: PriceList): readonly Advice[] {
  // The sizes of objects that no environment explains are unknown.
  if (usage.environments.length === 0) return [];
  return [...blobAdvice(usage, prices), ...tierAdvice(usage, prices), ...versionAdvice(usage, prices)]
    .filter(({ savingUsd }) => savingUsd >= savingUsdMin)
    .toSorted((a, b) => b.savingUsd - a.savingUsd);
}

/** One object for each environment instead of one for each variable. */
function blobAdvice({ mirror, objects, environments }: MirrorUsage, { prices }: PriceList): readonly Advice[] {
  const { name, target } = mirror;
  const bytesMax = chargedSecrets.find((provider) => provider.name === target.provider)?.store?.valueBytesMax ?? null;
  const isBlob = target.layout === 'blob';
  if (bytesMax === null || isBlob || environments.some((environment) => jsonBytesMax(environment) > bytesMax)) return [];
  const isGoogle = target.provider === 'gcp-secret-manager';
  const price = prices[isGoogle ? 'gcp-secret-manager version' : 'aws-secrets-manager secret']?.usd ?? null;
  if (price === null) return [];
  const savingUsd = (objects - environments.length) * price;
  const change = 'use --layout blob, which stores an environment as one JSON object';
  return [{ mirror: name, change, effort: `${newMirror}; readers must parse JSON`, savingUsd, confidence: 'high' }];
}

/** Standard parameters instead of advanced ones. */
function tierAdvice(usage: MirrorUsage, { prices }: PriceList): readonly Advice[] {
  const { mirror, objects, largeObjects } = usage;
  const { name, target } = mirror;
  if (target.provider !== 'aws-ssm' || target.tier !== 'advanced' || largeObjects > 0) return [];
  const price = prices['aws-ssm advanced parameter']?.usd ?? null;
  if (price === null || objects > standardParametersMax) return [];
  const change = `use --tier auto: all values fit into standard parameters. An account can have ${standardParametersMax} of them`;
  return [{ mirror: name, change, effort: newMirror, savingUsd: objects * price, confidence: 'medium' }];
}

/** Fewer old versions. */
function versionAdvice({ mirror, objects }: MirrorUsage, { prices }: PriceList): readonly Advice[] {
  const { name, target } = mirror;
  const price = prices['gcp-secret-manager version']?.usd ?? null;
  // The default is 2, so that readers can go back to the version before.
  if (target.provider !== 'gcp-secret-manager' || price === null || (target.keepVersions ?? 2) <= 2) return [];
  const savingUsd = objects * (target.keepVersions! - 2) * (target.replicaLocations ?? '').split(',').length * price;
  const change = 'keep 2 versions of each secret instead of more';
  return [{ mirror: name, change, effort: 'readers cannot go back to older versions', savingUsd, confidence: 'medium' }];
}
