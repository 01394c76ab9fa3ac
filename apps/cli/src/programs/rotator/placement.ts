import { type Client, EnvCliError, type Placement } from '@env-cli/client';

import { type CliError, refusedError } from '../../errors/cli-error.ts';
import type { RotationFile } from './rotation-file.ts';

/** Refuses unless this cluster is the only home of both environments. Returns the other regions that can have a copy. */
export async function copyRegionsOf(client: Client, namespace: string, { environment, state }: RotationFile): Promise<string[]> {
  const { region, regions } = await client.regions.list();
  if (regions.length === 0) return [];
  const { placements } = await client.regions.placements();
  const [placement, statePlacement] = [environment, state].map((name) =>
    placements.find((each) => each.namespace === namespace && name.startsWith(each.prefix)),
  );
  if (placement?.merge)
    throw refusedError(
      `${environment} is shared between regions, so two rotators could publish at once. Use a placement with one home.`,
    );
  if (folderOf(placement, environment) !== folderOf(statePlacement, state)) {
    const place = placement === undefined ? 'outside of all placements' : `below ${folderOf(placement, environment)}`;
    throw refusedError(`one write must change ${environment} and ${state}. In the field state, name an environment ${place}.`);
  }
  if (placement === undefined) return [];
  if (placement.spread?.hashedHome === true) await requireHomeOfSlot(client, environment);
  else if (placement.home !== region) throw notHome(environment, placement.home);
  return [placement.home, ...placement.copies].filter((name) => name !== region);
}

/** The names with this start always have the same home and copies. */
function folderOf(placement: Placement | undefined, name: string): string {
  if (placement?.spread === undefined || placement.spread.slotCount === 1) return placement?.prefix ?? '';
  return `${placement.prefix}${name.slice(placement.prefix.length).split('/')[0]}/`;
}

/** A region forwards most calls for another slot. Only the home lists requests. */
async function requireHomeOfSlot(client: Client, environment: string): Promise<void> {
  try {
    await client.requests.list({ scope: environment })[Symbol.asyncIterator]().next();
  } catch (error) {
    throw error instanceof EnvCliError && error.reason === 'NOT_HOME'
      ? notHome(environment, error.details.metadata['home']!)
      : error;
  }
}

function notHome(environment: string, home: string): CliError {
  return refusedError(`the home of ${environment} is the region ${home}. Run the rotator with the context of that region.`);
}

/** Otherwise, a writer of the state could choose the next password of a protected environment. */
export async function requireSameProtection(client: Client, { environment, state }: RotationFile): Promise<void> {
  const rulesOf = async (name: string): Promise<string[]> => {
    const rules: string[] = [];
    for await (const each of client.protections.list({ environment: name })) rules.push(JSON.stringify({ ...each, scope: '' }));
    return rules;
  };
  const [needed, present] = await Promise.all([rulesOf(environment), rulesOf(state)]);
  if (needed.some((rules) => !present.includes(rules)))
    throw refusedError(`${state} needs the same protection as ${environment}. Name both in one 'env-cli protect'.`);
}
