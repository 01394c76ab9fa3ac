import { everyNamespace } from '@env-cli/access';
import { type MirrorDefinition, readMirrors, sharePlace } from '@env-cli/mirroring';
import { forEachConcurrently, InvalidTarget } from '@env-cli/provider-common';
import type { ProviderSettings } from '@env-cli/provider-registry';
import { FederationReader } from '@env-cli/regions';
import type { CloudPlace } from '@env-cli/wire';

import { invalid } from '../../calls/errors/refusal.ts';
import type { Snapshot } from '../../calls/reads/snapshot.ts';
import { namespaceOf } from '../../calls/requests/requested-names.ts';
import type { CallerRights } from '../../calls/rights/caller-rights.ts';
import { forAll, forOne } from '../../calls/rights/demand.ts';
import type { MirrorSelections } from '../../calls/rights/mirror-selections.ts';
import { isStoredName, storedNameRule } from '../mirrors/adoption.ts';
import { requireForPlace, requirePlace } from '../mirrors/mirror-rights.ts';
import { mirrorOf } from '../mirrors/status.ts';
import { targetAdapters } from '../mirrors/target-adapters.ts';
import type { StoredContent } from './stored-content.ts';
import { isMirrorStamp } from './stored-environments.ts';

/** A request that names a place in a store. */
interface PlaceRequest {
  readonly namespace: string;
  readonly place?: CloudPlace | undefined;
}

/** The definition of a mirror to the place of a request, if the caller may use it. The cluster does not have to have such a mirror. */
export function definitionOfPlace(snapshot: Snapshot, request: PlaceRequest, settings: ProviderSettings): MirrorDefinition {
  const definition = requestedDefinition(snapshot, request, settings);
  requirePlace(snapshot, namespaceOf(request), definition);
  return definition;
}

/** The id of the federation, if the place is the target of a mirror that follows a home. Otherwise null. */
export function federationIdOfPlace({ tables }: Snapshot, place: MirrorDefinition): string | null {
  const mirrors = readMirrors(tables, null).filter(({ definition }) => definition.targetKey === place.targetKey);
  const mirror = mirrors.find(({ definition }) => !sharePlace(definition, place)) ?? mirrors[0];
  return mirror?.definition.regions === 'follow-home' ? (new FederationReader().read(tables)?.id ?? null) : null;
}

/** A caller that reads a place, and the cluster that it uses for this. */
interface PlaceReader {
  readonly rights: CallerRights;
  readonly mirrors: MirrorSelections;
  readonly definition: MirrorDefinition;
  readonly clusterId: string;
}

/**
 * Throws {@link Refused} if a mirror wrote one of the objects for an environment whose secrets the caller cannot reveal. A mirror that
 * was deleted can leave such objects. Only an administrator can read those of another cluster or of an unknown mirror.
 */
export async function requireOwners(
  { rights, mirrors, definition, clusterId }: PlaceReader,
  { objects }: Pick<StoredContent, 'objects'>,
): Promise<void> {
  if (!rights.isLimited || rights.granted.allowsCluster('administer')) return;
  await forEachConcurrently(objects, async (object) => {
    const stamp = (await object.stamps()).at(-1);
    if (stamp === undefined || !isMirrorStamp(stamp)) return;
    // Some stores name only a hash of the mirror. {@link definitionOfPlace} has checked the mirror that owns this place.
    if (stamp.mirror === '' && mirrors.containsTarget(definition.targetKey)) return;
    const [namespace = ''] = stamp.mirror.split('/');
    const isKnown = stamp.clusterId === clusterId && namespace !== '';
    requireForPlace(
      rights,
      definition,
      isKnown ? forOne('reveal', namespace, stamp.environment) : forAll('reveal', everyNamespace, ''),
    );
  });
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
      ...targetAdapters.definitionOf(provider, settings),
      onLeave: 'leave',
      onDrift: 'report',
      deleteShareMaxPercent: 0,
      paused: false,
    };
  } catch (error) {
    throw error instanceof InvalidTarget ? invalid(`place.target.${error.field}`, error.message) : error;
  }
}

/** Validates the name of an environment in a store. */
export function storedName(name: string, field: string): string {
  if (isStoredName(name)) return name;
  throw invalid(field, storedNameRule);
}

/** All mirrors of the cluster, as stamps name them. */
export function stampNamesOf({ tables }: Snapshot): ReadonlySet<string> {
  return new Set(readMirrors(tables, null).map(({ namespace, definition }) => `${namespace}/${definition.name}`));
}
