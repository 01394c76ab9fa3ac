import { hasLinks } from '@env-cli/environments';
import type { EnvironmentReader, VariableContent } from '@env-cli/keyspace';

import type { Reveals } from './reveals.ts';

/** Reports the origins of a secret and of its secret parts. If it became a secret only later, each part can be the reason. */
export function addOrigins(
  to: Pick<Reveals, 'addOrigin'>,
  { secret, details }: Pick<VariableContent, 'secret' | 'details'>,
): void {
  if (!details?.origin) return;
  to.addOrigin(details.origin);
  if (details.template !== null) for (const part of details.template.parts) if (part.secret || !secret) addOrigins(to, part);
}

/** The other environments whose secrets an environment contains. */
export function secretOriginsIn(environment: EnvironmentReader): string[] {
  if (!hasLinks(environment.properties)) return [];
  const origins = new Set<string>();
  const collector = { addOrigin: (origin: string) => origins.add(origin) };
  for (const cursor = environment.variables(); cursor.next();) if (cursor.secret) addOrigins(collector, cursor);
  origins.delete(environment.name);
  return [...origins];
}
