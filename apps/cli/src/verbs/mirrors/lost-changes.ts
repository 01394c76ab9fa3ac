import { type CallOptions, type Client, EnvCliError, type Mirror } from '@env-cli/client';
import { type LostChanges, lostChangesIn } from '@env-cli/doctor';

/** Maximum number of environments of a mirror. The next run names further ones. */
const environmentsMax = 200;

/** The environments for which a mirror keeps changes that a restore has lost. */
export async function lostChangesOf(
  client: Client,
  { name, namespace, failedCount }: Mirror,
  call: CallOptions,
): Promise<LostChanges[]> {
  const found: LostChanges[] = [];
  if (failedCount === 0) return found;
  const options = { ...call, namespace };
  for await (const delivery of client.mirrors.status(name, { ...options, states: ['unsynced', 'blocked-by-policy'] })) {
    const changes = lostChangesIn(delivery);
    if (changes === null) continue;
    const isDeleted = changes.removed.length > 0 && (await hasOnly(client, changes, options));
    if (found.push({ ...changes, isDeleted }) === environmentsMax) break;
  }
  return found;
}

async function hasOnly(client: Client, { environment, removed }: LostChanges, options: CallOptions): Promise<boolean> {
  try {
    const { variables } = (await client.environments.get(environment, { ...options, view: 'masked' })).environment;
    return variables.every(({ name }) => removed.includes(name));
  } catch (error) {
    if (error instanceof EnvCliError && error.reason === 'ENVIRONMENT_NOT_FOUND') return false;
    throw error;
  }
}
