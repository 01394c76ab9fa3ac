import type { Client, Environment, Updates } from '@env-cli/client';
import { placeholderProblem } from '@env-cli/formats';

import { type EnvironmentManifest, formatSource } from '../../manifest-format/manifest.ts';
import { summarizeNames } from '../../output/name-list.ts';
import { formatKeptSecrets, formatLosses, guardOf, placeholdersOf } from '../../writing/value-guard.ts';
import type { PlanFlags } from './plan.ts';

export interface GuardedManifest {
  /** Without the values of secrets that stay as they are. */
  readonly manifest: EnvironmentManifest;
  readonly warnings: readonly string[];
  /** Number of secrets that stay as they are. */
  readonly keptCount: number;
  /** The values that the manifest would lose. */
  readonly problem: string | null;
}

/** Examines the empty values and placeholders of a manifest. The condition of its step keeps the result true until the write. */
export async function guardManifest(
  client: Client,
  manifest: EnvironmentManifest,
  current: Environment | null,
  { allowEmpty }: PlanFlags,
): Promise<GuardedManifest> {
  const { name: environment, variables: declared } = manifest;
  if (allowEmpty === true || declared === null) return { manifest, warnings: [], keptCount: 0, problem: null };
  const updates: Updates = Object.fromEntries(
    declared.flatMap(({ name, update }) => (update === null || 'generate' in update ? [] : [[name, update]])),
  );
  const { losses } = await guardOf(client, environment, current, updates);
  if (losses.some(({ isCertain }) => isCertain))
    return {
      manifest,
      warnings: [],
      keptCount: 0,
      problem: `${formatSource(manifest.source)}: ${formatLosses(environment, losses)}`,
    };
  const [kept, placeholders] = [new Set(losses.map(({ name }) => name)), placeholdersOf(updates)];
  const warnings = declared.flatMap(({ name, source }) => {
    const problem = placeholderProblem(placeholders.get(name) ?? '');
    return problem === null ? [] : [`${formatSource(source)} (${name}): ${problem}`];
  });
  if (kept.size > 0) warnings.push(formatKeptSecrets(environment, [...kept]));
  const variables = declared.map((each) => (kept.has(each.name) ? { ...each, update: null } : each));
  return { manifest: { ...manifest, variables }, warnings, keptCount: kept.size, problem: null };
}

/** Why these manifests are refused, or null. */
export function lossOf(manifests: readonly GuardedManifest[]): string | null {
  const problems = manifests.flatMap(({ problem }) => problem ?? []);
  if (problems.length === 0) return null;
  return `${summarizeNames(problems)}. To keep a value, remove the field value of its variable. To replace it, add --allow-empty`;
}
