import type { Client, EnvCliError, Environment } from '@env-cli/client';

import type { EnvironmentManifest } from '../../manifest-format/manifest.ts';
import { formatTime } from '../../output/text.ts';
import type { Doubt } from './plan.ts';
import { ownVariables } from './variable-step.ts';

/** A temporary value ends within 30 days. One more day allows for a wrong clock. */
const temporaryMsMax = 31 * 86_400_000;

export interface DeclaredTemporaries {
  /** The variables that a write can make permanent. */
  readonly names: ReadonlySet<string>;
  /** The variables that can lose their declared value, although no write would change them. */
  readonly doubts: readonly Doubt[];
}

/** The declared variables that are temporary. It asks the cluster only if one of them has an expiry. */
export async function temporariesOf(
  { requests }: Client,
  { name, variables }: EnvironmentManifest,
  current: Environment | null,
  now: Date,
): Promise<DeclaredTemporaries> {
  const declared = new Map(
    variables?.filter(({ update }) => update !== null && !('generate' in update)).map((each) => [each.name, each]),
  );
  const expiring = ownVariables(current).filter(
    (each) => declared.has(each.name) && (each.expireTime?.getTime() ?? Infinity) <= now.getTime() + temporaryMsMax,
  );
  const [temporary, doubts] = [new Set<string>(), [] as Doubt[]];
  let isAtCopy = false;
  try {
    if (expiring.length > 0) for await (const { variable } of requests.temporaryValues({ scope: name })) temporary.add(variable);
  } catch (error) {
    isAtCopy = (error as EnvCliError).reason === 'NOT_HOME';
    if (!isAtCopy) throw error;
  }
  for (const { name: key, expireTime } of expiring) {
    const { expireMs } = declared.get(key)!;
    const end = formatTime(expireTime!);
    const doubt = { kind: 'Environment', name, key, action: 'temporary' } as const;
    if (isAtCopy && expireMs === undefined)
      doubts.push({ item: { ...doubt, note: `can return at ${end}, which only the home region knows` }, isCertain: false });
    if (temporary.has(key) && expireMs === expireTime!.getTime())
      doubts.push({ item: { ...doubt, note: `returns at ${end}, which the file declares as its expiry` }, isCertain: true });
  }
  return { names: temporary, doubts };
}
