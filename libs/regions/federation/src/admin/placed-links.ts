import { isInScope, isSchemaHead, linkLists, PolicySet, readLinkList, readSources } from '@env-cli/environments';
import { type PlacementSettings, type Scope, slotIndexOf } from '@env-cli/regions';
import { shellWord } from '@env-cli/support';

import { pageLimits } from '../pages.ts';
import { RegionError } from '../region-error.ts';
import type { Operation } from './operation.ts';

/** Refuses a new placement that separates a dependent from a source. Apply freezes a dependent that gets such a link meanwhile. */
export async function requireUncutLinks(
  { local, signal }: Operation,
  { namespace, prefix }: Scope,
  { spread }: PlacementSettings,
): Promise<void> {
  const slotOf = (name: string): number | null =>
    name.startsWith(prefix) ? slotIndexOf(prefix, name, spread?.table.length ?? 1) : null;
  for (let after = ''; ; await local.pause(0, signal)) {
    const page = await local.read('any', (_, tables) =>
      readLinkList(tables, linkLists.linked(namespace), after, pageLimits.rowsMax).map((name) => ({
        name,
        source: readSources(tables, namespace, name).find((source) => slotOf(source) !== slotOf(name)),
      })),
    );
    for (const { name, source } of page) {
      if (source === undefined) continue;
      const [border, next] =
        slotOf(name) === null || slotOf(source) === null
          ? [`the border of ${prefix}`, 'Choose a prefix that contains both']
          : [`two slots of ${prefix}`, 'Create a placement that is not spread'];
      throw RegionError.withNextStep(
        'invalid',
        `${name} depends on ${source}, and a link cannot cross ${border}. ${next}, or run \`env-cli link detach ${shellWord(name)} -n ${shellWord(namespace)}\``,
      );
    }
    if (page.length < pageLimits.rowsMax) return;
    after = page.at(-1)!.name;
  }
}

const policyProblems = {
  own: 'is wider than the placement, and could not move with its home. Replace it with others for narrower scopes',
  shared: 'cannot hold in a shared placement, because a merge cannot refuse a value. Delete it, or do not share the placement',
  adopted: 'belongs to this region, and the placement has those of its home. Delete it, or change its scope',
} as const;

/** Refuses the schemas of this region that cannot stay with a placement. Only an own one takes over those within its prefix. */
export async function requireFittingPolicies(
  { local }: Operation,
  scope: Scope,
  placement: keyof typeof policyProblems,
): Promise<void> {
  const heads = await local.read('any', (_, tables) => new PolicySet(tables).overlapping(scope));
  const found = heads.find((head) => placement !== 'own' || !isInScope(scope.prefix, head.scope));
  if (found === undefined) return;
  const policy = isSchemaHead(found) ? `the schema ${found.name}` : `the protection of ${found.scope || 'the namespace'}`;
  throw RegionError.withNextStep('invalid', `${policy} applies to ${scope.prefix}, but ${policyProblems[placement]}`);
}
