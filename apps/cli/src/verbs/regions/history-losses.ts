import type { Client } from '@env-cli/client';

import type { Invocation } from '../../invocation.ts';
import { oneLine } from '../../output/text.ts';
import { readForWarning } from '../../output/warnings.ts';

/** The regions that compact their whole history if a placement must stay in these jurisdictions. */
export async function recalledRegions(
  invocation: Invocation,
  { regions }: Client,
  prefix: string,
  stay: readonly string[],
): Promise<readonly string[]> {
  const recalled = await readForWarning(invocation, 'whether a region loses its history', async (options) => {
    const { placement, copies } = (await regions.status({ ...options, prefix })).placements[0]!;
    const excluded = (await regions.list(options)).regions
      .filter(({ jurisdictions }) => isInside(jurisdictions, placement.stay) && !isInside(jurisdictions, stay))
      .map(({ name }) => name);
    // The members refuse settings that exclude the home.
    if (excluded.includes(placement.home)) return [];
    const hadCopy = (name: string): boolean => copies.some(({ region, held }) => region === name && held?.isErased === false);
    return excluded.filter((name) => placement.copies.includes(name) || hadCopy(name));
  });
  return recalled ?? [];
}

function isInside(jurisdictions: readonly string[], stay: readonly string[]): boolean {
  return stay.length === 0 || stay.some((name) => jurisdictions.includes(name));
}

/** Says what a compaction does to the copies of this region's placements. `keptMs` is null if the compaction names a revision. */
export async function compactionWarnings(invocation: Invocation, { regions }: Client, keptMs: number | null): Promise<string[]> {
  const status = await readForWarning(invocation, 'whether other regions still need this history', (options) =>
    regions.status(options),
  );
  if (status === null) return [];
  const own = status.placements
    .map(({ placement }) => placement)
    .filter(({ home, merge, spread }) => merge === null && (home === status.region || spread?.hashedHome));
  const silent = status.regions
    .filter(({ name, reached }) => !reached && own.some(({ home, copies }) => home === name || copies.includes(name)))
    .map(({ name }) => name);
  const delayed = own
    .filter(({ followAfterMs }) => Object.values(followAfterMs).some((delayMs) => delayMs > (keptMs ?? 0)))
    .map(({ prefix }) => prefix);
  const warnings: string[] = [];
  if (silent.length > 0)
    warnings.push(
      `there is no response from ${silent.join(', ')}. After a forced move, the list of conflicts can lack deletions that were compacted here. ` +
        'If you can, compact only while all regions respond.',
    );
  if (delayed.length > 0)
    warnings.push(
      `the delayed copies of ${delayed.join(', ')} get compacted changes at once. To keep the delay, use --older-than with a longer time than the delay.`,
    );
  return warnings.map((warning) => oneLine(`Warning: ${warning}`));
}
