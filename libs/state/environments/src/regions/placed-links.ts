import { type NetChange, PropertySection, type StateTransaction, type VariableCursor } from '@env-cli/keyspace';
import { type Federation, isHome, isInEffect, isSameValue, placedById, registerValueOf } from '@env-cli/regions';
import { encodeUtf8, equalBytes } from '@env-cli/support';

import { isInherited } from '../links/definition.ts';
import { LinkIndex } from '../links/link-index.ts';
import {
  causesOf,
  hasLinkGrants,
  hasLinks,
  isMarkedFrozen,
  linkGrantsOf,
  parentsOf,
  withCauses,
  withFrozenMark,
  withLinkGrants,
  withParents,
} from '../links/link-properties.ts';
import { linkLists } from '../links/link-rows.ts';
import type { TakenLinks } from './region-bodies.ts';

/** Undefined for an environment without links, link grants and causes. */
export function linksOf(properties: PropertySection): TakenLinks | undefined {
  if (!hasLinks(properties) && !hasLinkGrants(properties) && properties.get('causes') === null) return undefined;
  return {
    parents: hasLinks(properties) ? parentsOf(properties) : null,
    grants: linkGrantsOf(properties),
    causes: causesOf(properties),
    ...(isMarkedFrozen(properties) && { frozen: true }),
  };
}

/** Reverses {@link linksOf}. */
export function withLinks(properties: PropertySection, links: TakenLinks | undefined): PropertySection {
  if (links === undefined && linksOf(properties) === undefined) return properties;
  const { parents = null, grants = [], causes = [], frozen = false } = links ?? {};
  const rest = withFrozenMark(withCauses(withLinkGrants(properties, grants), causes), frozen);
  return parents === null ? rest.with('parents', null) : withParents(rest, parents);
}

/** Whether a change does more than a resolution could do. */
export function changesDefinition({ kind, name, before, after, propertiesAfter }: NetChange): boolean {
  if (kind !== 'updated' || !equalBytes(before!.labelBytes, after.labels) || !equalBytes(before!.description, after.description))
    return true;
  if (!definedIn(before!.properties).equals(definedIn(propertiesAfter))) return true;
  return [...after.variables.changes()].some(
    (change) => !isSameValue(asWritten(change.before, name), asWritten(change.after, name)),
  );
}

function definedIn(properties: PropertySection): PropertySection {
  return PropertySection.none.with('parents', properties.get('parents')).with('linkGrants', properties.get('linkGrants'));
}

/** An own variable without its parts. */
function asWritten(cursor: VariableCursor | null, environment: string): VariableCursor | null {
  if (cursor === null || isInherited(cursor, environment)) return null;
  const { details } = cursor;
  if (!details?.template) return cursor;
  return registerValueOf({
    ...cursor.variable(),
    secret: false,
    details: { ...details, template: { ...details.template, parts: [] } },
  });
}

/** Lets the leader resolve the environments for which this region has begun or ceased to be the home. */
export function resolveAfterMoves(transaction: StateTransaction, before: Federation, after: Federation): void {
  const namespacesByList = new Map<string, string>();
  for (const { id, namespace, prefix } of before.placements) {
    const [from, to] = [roleIn(before, id), roleIn(after, id)];
    if (from === to) continue;
    // A border appears or disappears, and links can cross it in both directions.
    if (from === 'local' || to === 'local') namespacesByList.set(linkLists.linked(namespace), namespace);
    else namespacesByList.set((to === 'home' ? linkLists.linked : linkLists.frozen)(namespace, prefix), namespace);
  }
  for (const [list, namespace] of namespacesByList)
    new LinkIndex(transaction, namespace).schedule(list, `region ${after.name}`, encodeUtf8('a placement changed'));
}

function roleIn(federation: Federation, id: number): 'local' | 'home' | 'elsewhere' {
  const placed = placedById(federation, id);
  if (placed === null || !isInEffect(placed.holding)) return 'local';
  return isHome(federation, placed) ? 'home' : 'elsewhere';
}
