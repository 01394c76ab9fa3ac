import { everyNamespace } from '@env-cli/access';
import { type ReadTables, toRevision } from '@env-cli/keyspace';
import { type MirrorDefinition, type MirrorRow, readMirrors, sharePlace, type Stamp, targetsOverlap } from '@env-cli/mirroring';
import { forEachConcurrently, InvalidTarget } from '@env-cli/provider-common';
import type { ProviderSettings } from '@env-cli/provider-registry';
import { FederationReader } from '@env-cli/regions';
import type { CloudPlace } from '@env-cli/wire';

import { invalid } from '../../calls/errors/refusal.ts';
import type { Snapshot } from '../../calls/reads/snapshot.ts';
import { namespaceOf } from '../../calls/requests/requested-names.ts';
import type { CallerRights } from '../../calls/rights/caller-rights.ts';
import { type Demand, forAll, forOne } from '../../calls/rights/demand.ts';
import { isStoredName, storedNameRule } from '../mirrors/definitions/adoption.ts';
import { closedMirrorsBeside, requireForPlace, requirePlace, revealsAll } from '../mirrors/rights/mirror-rights.ts';
import { withheldStampsOf } from '../mirrors/rights/stamp-authority.ts';
import { mirrorOf } from '../mirrors/status/status.ts';
import { targetAdapters } from '../mirrors/targets/target-adapters.ts';
import type { StoredContent } from './stored-content.ts';
import { isMirrorStamp } from './stored-environments.ts';

/** A request that names a place in a store. */
interface PlaceRequest {
  readonly namespace: string;
  readonly place?: CloudPlace | undefined;
}

/** The definition of a mirror to the place of a request, if the caller may use it. The cluster does not have to have such a mirror. */
export function definitionOfPlace(snapshot: Snapshot, request: PlaceRequest, settings: ProviderSettings): MirrorDefinition {
  return allowedPlaceOf(snapshot, request, settings, 'change').definition;
}

/** A place that a caller may use. */
export interface AllowedPlace {
  readonly definition: MirrorDefinition;
  /** The place also has objects of a mirror that is closed to the caller. Only the names that fit the definition may be shown. */
  readonly isShared: boolean;
}

/** As {@link definitionOfPlace}, but a read through a mirror needs no right for the mirrors that only share its place. */
export function allowedPlaceOf(
  snapshot: Snapshot,
  request: PlaceRequest,
  settings: ProviderSettings,
  use: 'read' | 'change',
): AllowedPlace {
  const definition = requestedDefinition(snapshot, request, settings);
  const closed = use === 'read' && request.place?.place.case === 'mirror' ? closedMirrorsBeside(snapshot, definition) : [];
  requirePlace(snapshot, namespaceOf(request), definition, closed);
  return { definition, isShared: closed.length > 0 };
}

/** The id of the federation, if the place is the target of a mirror that follows a home. Otherwise null. */
export function federationIdOfPlace({ tables }: Snapshot, place: MirrorDefinition): string | null {
  const mirrors = readMirrors(tables, null).filter(({ definition }) => definition.targetKey === place.targetKey);
  const mirror = mirrors.find(({ definition }) => !sharePlace(definition, place)) ?? mirrors[0];
  return mirror?.definition.regions === 'follow-home' ? (new FederationReader().read(tables)?.id ?? null) : null;
}

/** A place that a caller reads, and the cluster that it uses for this. */
export interface PlaceReader {
  readonly namespace: string;
  readonly definition: MirrorDefinition;
  readonly clusterId: string;
  readonly rights: CallerRights;
  readonly read: <T>(work: (snapshot: Snapshot) => T) => Promise<T>;
}

/**
 * Throws {@link Refused} if a mirror wrote one of the objects for an environment whose secrets the caller cannot reveal. A mirror that
 * was deleted can leave such objects. Only an administrator can read those of another cluster or of an unknown mirror.
 */
export async function requireOwners(reader: PlaceReader, { objects }: Pick<StoredContent, 'objects'>): Promise<void> {
  const { definition, rights } = reader;
  if (seesAllObjects(rights)) return;
  const stamps: Stamp[] = [];
  await forEachConcurrently(objects, async (object) => {
    stamps.push(...(await object.stamps()).slice(firstStampOf(definition)).filter(isMirrorStamp));
  });
  if (stamps.length === 0) return;
  await reader.read(({ tables }) => {
    for (const demand of demandsOfStamps(tables, reader, 'reveal')(stamps)) requireForPlace(rights, definition, demand);
  });
}

/** For each object, by its stamps: whether the caller may know its name. */
export async function listableObjectsOf(reader: PlaceReader, objects: readonly (readonly Stamp[])[]): Promise<boolean[]> {
  const { definition, rights } = reader;
  return await reader.read(({ tables }) => {
    const demandsOf = demandsOfStamps(tables, reader, 'list');
    return objects.map((stamps) =>
      rights.allowsAll(() => demandsOf(stamps.slice(firstStampOf(definition)).filter(isMirrorStamp))),
    );
  });
}

export function seesAllObjects(rights: CallerRights): boolean {
  return !rights.isLimited || rights.granted.allowsCluster('administer');
}

/** A workload has the variables of all its stamps. In a store, earlier stamps describe replaced values. */
function firstStampOf(definition: MirrorDefinition): number {
  return targetAdapters.hasWorkloads(definition) ? 0 : -1;
}

/** Returns a function that finds the rights for the environments that stamps of mirrors name. */
function demandsOfStamps(
  tables: ReadTables,
  { namespace, definition, clusterId, rights }: PlaceReader,
  verb: 'list' | 'reveal',
): (stamps: readonly Stamp[]) => Demand[] {
  const mirrors = readMirrors(tables, null).filter((each) => targetsOverlap(each.definition.targetKey, definition.targetKey));
  const holder = mirrors.find((each) => each.definition.targetKey.length <= definition.targetKey.length);
  const stored = mirrors.find((each) => stampNameOf(each) === stampNameOf({ namespace, definition }));
  const mirror = stored ?? { id: 0, namespace, definition, createRevision: toRevision(Number.MAX_SAFE_INTEGER) };
  const others = new Set(mirrors.filter((each) => each !== stored && revealsAll(rights, each)).map(stampNameOf));
  return (stamps) => {
    const known = stamps
      // Some stores name only a hash of the mirror, which is then taken for the one that has this place.
      .map((stamp) => (stamp.mirror === '' && holder ? { ...stamp, clusterId, mirror: stampNameOf(holder) } : stamp))
      .filter((stamp) => stamp.clusterId === clusterId && stamp.mirror !== '');
    const doubtful = definition.adoption?.omittedPrefix ? known.filter((stamp) => !others.has(stamp.mirror)) : [];
    const hasUnknown = known.length < stamps.length || withheldStampsOf(tables, { mirror, rights }, doubtful).length > 0;
    return [
      ...(hasUnknown ? [forAll(verb, everyNamespace, '')] : []),
      ...known.map((stamp) => forOne(verb, stamp.mirror.split('/')[0]!, stamp.environment)),
    ];
  };
}

function stampNameOf({ namespace, definition }: Pick<MirrorRow, 'namespace' | 'definition'>): string {
  return `${namespace}/${definition.name}`;
}

function requestedDefinition(snapshot: Snapshot, request: PlaceRequest, settings: ProviderSettings): MirrorDefinition {
  const place = request.place?.place;
  if (place?.case === 'mirror') return mirrorOf(snapshot, { namespace: request.namespace, name: place.value }).definition;
  const provider = place?.value?.provider;
  if (provider?.case === undefined) throw invalid('place', 'must contain a target or the name of a mirror');
  try {
    return {
      name: 'manual',
      prefix: '',
      labels: [],
      ...targetAdapters.definitionOf(targetAdapters.requestedOf(provider), settings),
      onLeave: 'leave',
      onDrift: 'report',
      deleteShareMaxPercent: 0,
      paused: false,
    };
  } catch (error) {
    throw error instanceof InvalidTarget ? invalid(`place.target.${error.field}`, error.message, error.inForm) : error;
  }
}

/** Validates the name of an environment in a store. */
export function storedName(name: string, field: string): string {
  if (isStoredName(name)) return name;
  throw invalid(field, storedNameRule);
}

/** All mirrors of the cluster, as stamps name them. */
export function stampNamesOf({ tables }: Snapshot): ReadonlySet<string> {
  return new Set(readMirrors(tables, null).map(stampNameOf));
}
