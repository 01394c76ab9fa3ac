/** Any maintainer can choose the name of a mirror and the folder that it omits, so the names in a stamp give no right to its object. */
import type { Place } from '@env-cli/access';
import { readChangesAfter, readProgress, type ReadTables, toRevision } from '@env-cli/keyspace';
import { coversName, type MirrorRow, readDelivery, readOutboxRow, type Stamp, StoredNames } from '@env-cli/mirroring';

import type { CallerRights } from '../../../calls/rights/caller-rights.ts';

/** A mirror, and the rights with which it acts. */
export interface Claimant {
  readonly mirror: Pick<MirrorRow, 'id' | 'namespace' | 'definition' | 'createRevision'>;
  /** `all`: they are not limited. `none`: the mirror is being deleted, and has no owner any more. */
  readonly rights: CallerRights | 'all' | 'none';
}

/** Whether a mirror may compare and change the objects of an environment. Its author could reveal all that it selects or has selected. */
export function reachesEnvironment(tables: ReadTables, { mirror, rights }: Claimant, name: string): boolean {
  const { id, namespace, definition } = mirror;
  if (coversName(definition, name) || reveals(rights, namespace, name)) return true;
  return readOutboxRow(tables, id, name) !== null || readDelivery(tables, id, name) !== null;
}

/** Those stamps of this cluster whose objects the mirror must leave alone. Their names are those that its provider returns. */
export function withheldStampsOf(tables: ReadTables, claimant: Claimant, stamps: readonly Stamp[]): Stamp[] {
  const groups = Map.groupBy(stamps, ({ mirror, environment }) => `${mirror} ${environment}`);
  return [...groups.values()].filter((group) => !mayClaim(tables, claimant, group)).flat();
}

/** All stamps have the same mirror and environment. */
function mayClaim(tables: ReadTables, claimant: Claimant, stamps: readonly Stamp[]): boolean {
  const { mirror, rights } = claimant;
  const { adoption, name, regions } = mirror.definition;
  const { environment, mirror: writer } = stamps[0]!;
  const [namespace = ''] = writer.split('/');
  const stored = (adoption?.omittedPrefix && new StoredNames(adoption).inStore(environment)) || environment;
  if (namespace !== mirror.namespace) return reveals(rights, namespace, stored);
  if (!reachesEnvironment(tables, claimant, environment)) return false;
  // The stamps of a mirror that follows a home have the revisions of other regions.
  if (!adoption?.omittedPrefix || regions === 'follow-home' || reveals(rights, namespace, stored)) return true;
  // A stamp does not say which folder its mirror has omitted: `prod` can be `blog/prod` or `hr/prod`. Only its revision tells them apart.
  const isOwnName = writer === `${namespace}/${name}`;
  if (isOwnName && readDelivery(tables, mirror.id, environment)?.delivered != null) return true;
  const earlier = isOwnName ? stamps.filter(({ revision }) => revision <= mirror.createRevision) : stamps;
  return earlier.length === 0 || hasOwnRevision(tables, rights, { namespace, name: environment }, earlier);
}

function reveals(rights: Claimant['rights'], namespace: string, name: string): boolean {
  return typeof rights === 'string' ? rights === 'all' : rights.allows('reveal', { namespace, name });
}

/** Number of revisions that are looked up in the history. */
const lookupsMax = 16;

/**
 * No client can give an environment a change at a past revision. But one revision can change the environments of several teams, for example
 * through a common parent, and then proves nothing. A compacted revision cannot show that.
 */
function hasOwnRevision(tables: ReadTables, rights: Claimant['rights'], place: Place, stamps: readonly Stamp[]): boolean {
  const { floor, revision: newest } = readProgress(tables);
  return [...new Set(stamps.map(({ revision }) => revision))]
    .filter((revision) => revision > floor && revision <= newest)
    .toSorted((a, b) => b - a)
    .slice(0, lookupsMax)
    .some((revision) => {
      const { changes } = readChangesAfter(tables, toRevision(revision - 1), newest, { rowsMax: 1, bytesMax: 1 });
      const changed = changes.filter((change) => change.revision === revision && change.namespace === place.namespace);
      return (
        changed.some(({ name }) => name === place.name) &&
        changed.every(({ name }) => name === place.name || reveals(rights, place.namespace, name))
      );
    });
}
