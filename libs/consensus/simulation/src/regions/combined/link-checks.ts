import { linkLists, linksOf, PolicySet, readLinkList } from '@env-cli/environments';
import { findPlacement } from '@env-cli/federation';

import { Violation } from '../../checks.ts';
import type { Cluster } from '../cluster.ts';
import { namespace } from '../commands.ts';
import { liveIn, textsOf } from '../write-record.ts';
import { isHomeOf } from '../writers.ts';
import { dependents, linkedFolders } from './link-writers.ts';

export function frozenIn({ first }: Cluster): string[] {
  return readLinkList(first.tables, linkLists.frozen(namespace, ''), '', 1_000);
}

/** Only a base sets `POOL`, so each child must have the same value. */
export function lacksParentValue(cluster: Cluster, name: string): boolean {
  const poolOf = (environment: string): string => {
    const pool = liveIn(cluster, environment)?.variable('POOL');
    return pool ? textsOf(cluster, environment, pool).join() : '';
  };
  const live = liveIn(cluster, name);
  return live !== null && (linksOf(live.properties)?.parents ?? []).some((parent) => poolOf(parent) !== poolOf(name));
}

/** Call it at rest. */
export function checkResolved(cluster: Cluster): void {
  const frozen = frozenIn(cluster);
  for (const name of linkedFolders.flatMap((folder) => dependents.map((each) => folder + each)))
    if (isHomeOf(cluster, name) && !frozen.includes(name) && lacksParentValue(cluster, name))
      throw new Violation('a dependent has the values of its parent, or is frozen', `${name} in ${cluster.name}`);
}

/** Names a copy with other schemas than its home, or returns null. */
export function schemaUnrestOf(clusters: readonly Cluster[]): string | null {
  for (const folder of linkedFolders) {
    const schemas = new Map<number, string>();
    for (const { federation, first, name } of clusters) {
      const placed = federation && findPlacement(federation, { namespace, prefix: `${folder.split('/')[0]}/` });
      if (placed?.holding.kind !== 'home' && placed?.holding.kind !== 'copy') continue;
      const set = new PolicySet(first.tables);
      const own = JSON.stringify(set.within(placed.placement).map((head) => set.policy(first.tables, head)));
      if ((schemas.get(placed.placement.id) ?? own) !== own) return `${name} has other schemas for ${folder}`;
      schemas.set(placed.placement.id, own);
    }
  }
  return null;
}
