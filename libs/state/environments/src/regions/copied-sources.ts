import { type EnvironmentReader, partsOf } from '@env-cli/keyspace';

import { linkLimits } from '../links/link-limits.ts';
import { hasLinks, parentsOf } from '../links/link-properties.ts';

/**
 * The sources that a copied row names, or null without links. It omits a distant ancestor of which the row has no variable. A
 * resolution would find that one, but a fill can bring a dependent before its sources.
 */
export function sourcesOfCopy(environment: EnvironmentReader | null): ReadonlySet<string> | null {
  if (environment === null || !hasLinks(environment.properties)) return null;
  const names = new Set(parentsOf(environment.properties));
  for (const cursor = environment.variables(); cursor.next();) {
    names.add(cursor.origin);
    for (const { details } of cursor.isTemplate ? partsOf(cursor.variable()) : []) {
      names.add(details!.origin);
      for (const reference of details!.template?.references ?? []) names.add(reference.environment);
    }
  }
  return new Set([...names].filter((name) => name !== '' && name !== environment.name).slice(0, linkLimits.sourcesMax));
}
