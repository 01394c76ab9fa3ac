import { type Client, EnvCliError, type IdentityRemoval } from '@env-cli/client';

/** What the member would remove. Null if it refuses for a reason that the real change reports too. */
export function plannedRemoval({ people }: Client, subject: string): Promise<IdentityRemoval | null> {
  return people.remove(subject, { dryRun: true }).catch((error: unknown) => {
    if (error instanceof EnvCliError && error.reason === 'INVALID_FIELD') return null;
    throw error;
  });
}

export async function isPersonOfCluster({ people }: Client, subject: string): Promise<boolean> {
  for await (const { name } of people.list(subject)) return name === subject;
  return false;
}
