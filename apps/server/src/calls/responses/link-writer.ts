import { type DependentCounts, hasLinkGrants, hasLinks, isMarkedFrozen, linkGrantsOf, parentsOf } from '@env-cli/environments';
import type { PropertySection } from '@env-cli/keyspace';
import type { ProtoWriter } from '@env-cli/wire';

const linksField = { parents: 1, grants: 2, frozen: 3 } as const;
const grantField = { scope: 1, variables: 2 } as const;

/** Writes an `envcli.v1.Links`, unless the environment has none. */
export function writeLinks(writer: ProtoWriter, field: number, properties: PropertySection): void {
  if (!hasLinks(properties) && !hasLinkGrants(properties)) return;
  const start = writer.begin(field);
  for (const parent of parentsOf(properties)) writer.string(linksField.parents, parent);
  for (const { scope, variables } of linkGrantsOf(properties)) {
    const grant = writer.begin(linksField.grants);
    writer.string(grantField.scope, scope);
    for (const name of variables) writer.string(grantField.variables, name);
    writer.end(grant);
  }
  writer.bool(linksField.frozen, isMarkedFrozen(properties));
  writer.end(start);
}

export interface ShownDependents {
  readonly changed: number;
  readonly frozen: number;
  readonly pending: boolean;
}

export function shownDependents({ changed, frozen, isPending }: DependentCounts): ShownDependents {
  return { changed, frozen: frozen.length, pending: isPending };
}
