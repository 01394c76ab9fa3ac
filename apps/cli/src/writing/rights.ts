import { type Client, EnvCliError, type Verb } from '@env-cli/client';

/** Makes an optional call of a plan, or returns null. It asks first, because members would record a denial for each plan of a reader. */
export async function ifPermitted<T>(
  { access }: Client,
  verb: Verb,
  environment: string,
  call: () => Promise<T>,
): Promise<T | null> {
  const { allowed, mode } = await access.canI(verb, { environment });
  if (!allowed && mode === 'on') return null;
  return await call().catch((error: unknown) => {
    if (error instanceof EnvCliError && error.reason === 'ACCESS_DENIED') return null;
    throw error;
  });
}
