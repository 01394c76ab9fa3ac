import { type Client, EnvCliError, type IdentityRemoval } from '@env-cli/client';

import { lacksPeople } from './people-level.ts';

/** What the member would remove. Null if it is of an earlier version, or refuses for a reason that the real change reports too. */
export function plannedRemoval({ people }: Client, subject: string): Promise<IdentityRemoval | null> {
  return people.remove(subject, { dryRun: true }).catch((error: unknown) => {
    if (lacksPeople(error) || (error instanceof EnvCliError && error.reason === 'INVALID_FIELD')) return null;
    throw error;
  });
}

export async function isPersonOfCluster({ people }: Client, subject: string): Promise<boolean> {
  try {
    for await (const { name } of people.list(subject)) return name === subject;
  } catch (error) {
    if (!lacksPeople(error)) throw error;
  }
  return false;
}
