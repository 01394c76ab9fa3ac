import { excessOf, hasLinkGrants, hasLinks } from '@env-cli/environments';
import { allNames, type Federation, type Scope, sharedLimits } from '@env-cli/regions';

import { pagesOf } from '../pages.ts';
import { RegionError } from '../region-error.ts';
import type { Survey } from '../survey.ts';
import type { Operation } from './operation.ts';

/** Refuses a new shared placement that exceeds a limit, or contains links. */
export async function requireShareable({ local, signal }: Operation, { placements }: Federation, scope: Scope): Promise<void> {
  const { placementsMax, sharedVariablesMax, sharedBytesMax } = sharedLimits;
  if (placements.filter(({ settings }) => settings.merge !== null && !settings.isRemoved).length >= placementsMax)
    throw RegionError.withNextStep(
      'invalid',
      `a federation has at most ${placementsMax} shared placements. Remove one, or use shorter prefixes`,
    );
  for await (const { environments } of pagesOf(local, scope, allNames)) {
    signal.throwIfAborted();
    const linked = environments.find(({ properties }) => hasLinks(properties) || hasLinkGrants(properties));
    if (linked !== undefined)
      throw RegionError.withNextStep(
        'invalid',
        `${linked.name} has links or link grants, which a merge could not keep valid. Remove them with \`env-cli link detach\` and \`env-cli link revoke\`, or do not share the placement`,
      );
    const large = environments.find((environment) => excessOf(environment) !== null);
    if (large === undefined) continue;
    const limit = `${sharedVariablesMax} variables and ${sharedBytesMax / 1024} KiB`;
    throw RegionError.withNextStep(
      'invalid',
      `${large.name} exceeds the ${limit} of a shared environment. Divide it, or choose another prefix`,
    );
  }
}

/** The shared placements that another region can fill this one with. */
export function sharedElsewhere({ reached }: Survey): number[] {
  const reports = reached.flatMap(({ state }) => state.reports);
  return [...new Set(reports.filter(({ state }) => state === 'shared').map(({ id }) => id))];
}
