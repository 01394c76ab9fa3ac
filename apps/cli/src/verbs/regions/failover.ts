import { type Client, EnvCliError, type Placement, type PlacementStatus } from '@env-cli/client';

import { oneLine } from '../../output/text.ts';

type FailoverStatus = NonNullable<PlacementStatus['failover']>;

export type CheckedPlacement = Placement & { readonly failoverStatus?: FailoverStatus };

/** Adds the present state to each automatic failover. Without one, no other region is asked. */
export async function withFailoverStatus(
  regions: Client['regions'],
  placements: readonly Placement[],
): Promise<readonly CheckedPlacement[]> {
  if (placements.every(({ failover }) => failover === undefined)) return placements;
  const statuses = new Map<string, FailoverStatus | undefined>();
  let problem = 'the placement has changed meanwhile';
  try {
    for (const { placement, failover } of (await regions.status()).placements) statuses.set(keyOf(placement), failover);
  } catch (error) {
    if (!(error instanceof EnvCliError)) throw error;
    problem = error.message.replace(/\.$/, '');
  }
  return placements.map((placement) =>
    placement.failover === undefined
      ? placement
      : { ...placement, failoverStatus: statuses.get(keyOf(placement)) ?? { state: 'unknown', problem } },
  );
}

/** One sentence for each automatic failover that is not ready. */
export function failoverWarnings(placements: readonly CheckedPlacement[]): string[] {
  return placements.flatMap(({ prefix, failoverStatus }) => {
    if (failoverStatus === undefined || failoverStatus.state === 'ready') return [];
    const { state, problem } = failoverStatus;
    return oneLine(`The automatic failover of ${prefix} ${state === 'ended' ? 'has' : 'is'} ${state}, because ${problem}.`);
  });
}

function keyOf({ namespace, prefix }: Placement): string {
  return `${namespace} ${prefix}`;
}
