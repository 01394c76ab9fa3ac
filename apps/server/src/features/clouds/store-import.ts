import { refusalOfHome } from '@env-cli/environments';
import { readProgress } from '@env-cli/keyspace';
import {
  coversName,
  hasAdoptedStore,
  isReplaced,
  matchesLabels,
  type MirrorDefinition,
  type MirrorRow,
  readDelivery,
  readMirror,
  readMirrors,
  type Stamp,
} from '@env-cli/mirroring';
import type { PlainVariable, ReadCalls } from '@env-cli/outbox';
import { FederationReader } from '@env-cli/regions';
import { CloudDifference, type CloudsImportRequest, type WriteRequest } from '@env-cli/wire';

import { Refused } from '../../calls/errors/refusal.ts';
import type { OpenState } from '../../calls/reads/snapshot.ts';
import { plaintextOf } from '../../calls/secrets/secrets.ts';
import { lostHistoryOf, rescueReason, restoreFactsOf } from '../mirrors/delivery/restores.ts';
import { adoptedContentOf, adoptedStateOf } from './adopted-content.ts';
import { comparable } from './comparable-content.ts';
import { clusterEnvironmentOf, type Difference, differencesOf, lostNamesOf, requireOwnValues } from './differences.ts';
import { importWriteOf } from './import-write.ts';
import { withoutOutdated } from './outdated-objects.ts';
import { spellerOf, variableNamesOf, withOwnNames } from './own-names.ts';
import { type RescuedContent, rescuedContentOf } from './rescued-content.ts';
import type { OpenStore } from './store-session.ts';
import {
  assertImportable,
  contentOf,
  type SkippedObject,
  type StoredContent,
  unfitReasonOf,
  withoutReferences,
  withoutUnfit,
} from './stored-content.ts';
import { isMirrorStamp } from './stored-environments.ts';
import { deletedAmong, type TargetTraces, tracesOf } from './target-traces.ts';
import { selectedDifferences, withoutUnselected } from './unselected-variables.ts';

/** An environment of a store while it is open. */
export interface OpenEnvironment extends Pick<OpenStore, 'provider' | 'context'> {
  readonly calls: ReadCalls;
  readonly content: StoredContent;
  /** The id in the stamps that the mirrors of this cluster write there. */
  readonly clusterId: string;
}

/** The cluster and the stores, as far as the caller of an import may use them. */
export interface ImportPorts {
  /** A strong read. */
  read<T>(work: (state: OpenState) => T): Promise<T>;
  /** Reads the environment at the place of the request. */
  open<T>(work: (environment: OpenEnvironment) => Promise<T>): Promise<T>;
  /** Reads it at the target of another mirror, as that mirror. Null if the caller may not, or if the target fails. */
  openOther<T>(mirror: MirrorRow, work: (environment: OpenEnvironment) => Promise<T>): Promise<T | null>;
}

export interface ImportRequest extends Pick<
  CloudsImportRequest,
  'namespace' | 'environment' | 'apply' | 'overwrite' | 'allowEmpty' | 'reason' | 'onlyLost'
> {
  readonly definition: MirrorDefinition;
  /** The name of the environment in the store. */
  readonly stored: string;
  readonly skipped: Parameters<typeof withoutUnfit>[1];
}

export interface PlannedImport {
  readonly variables: Difference[];
  readonly created: boolean;
  readonly skippedKeys: string[];
  readonly unfitObjects: SkippedObject[];
  readonly notes: string[];
  /** Null if there is nothing to write, and without `apply`. */
  readonly write: WriteRequest | null;
}

type Before = ReturnType<typeof stateBefore>;

const nothingRescued: RescuedContent = { changed: [], equal: [], skipped: [], notes: [], lostRevision: null };

/** Compares an environment of a store with the cluster, and returns the write that imports it. Throws {@link Refused}. */
export async function planImport(ports: ImportPorts, request: ImportRequest): Promise<PlannedImport> {
  const { namespace, environment, definition } = request;
  // A delivery during the read of the store must not make an old value look like a change of another program.
  const before = await ports.read((state) => stateBefore(state, request));
  const { ordinary, traces } = await ports.open((opened) => sortedObjectsOf(opened, request, before));
  const rescued = traces === null ? nothingRescued : await rescuedFrom(ports, request, before, traces);
  const unreadable = (traces?.objects ?? []).flatMap(({ object, isLost }) => {
    const reason = isLost && object.reference === undefined ? unfitReasonOf(object) : null;
    return reason === null ? [] : { key: object.key, reason };
  });
  const { content: fit, unfitObjects } = withoutUnfit(ordinary.content, request.skipped);
  const { content, skippedKeys } = withoutReferences(fit);
  assertImportable(content, request.stored);
  const taken = [...rescued.changed, ...rescued.equal];

  const { variables, omitted, differences, emptied, foundRevision } = await ports.read((state) => {
    // A copy can be outdated, so only the home can show what an import would replace.
    const federation = new FederationReader().read(state.tables);
    const elsewhere = federation && refusalOfHome(federation, namespace, environment);
    if (elsewhere !== null && !request.onlyLost) throw new Refused(elsewhere);
    const found = clusterEnvironmentOf(state, namespace, environment);
    const others = content.variables.filter(({ name }) => !taken.some((each) => each.name === name));
    const selected = withoutUnselected(definition, others, found);
    const compared = selectedDifferences(definition, differencesOf(comparable(selected.variables), found, state));
    if (found !== null) requireOwnValues(compared, found);
    return {
      ...selected,
      differences: withRescued(compared, rescued, before),
      emptied: request.allowEmpty ? [] : lostNamesOf(selected.variables, found, state),
      foundRevision: found?.modifyRevision ?? 0,
    };
  });
  const modifyRevision = before.delivery?.modifyRevision ?? foundRevision;
  const result = {
    variables: differences,
    created: modifyRevision === 0,
    skippedKeys: [...skippedKeys],
    unfitObjects: [...ordinary.skipped, ...unfitObjects, ...unreadable, ...omitted, ...rescued.skipped],
    notes: [...rescued.notes],
    write: null,
  };
  if (!request.apply) return result;
  const changed = differences.filter(({ difference }) => difference === CloudDifference.CHANGED).map(({ name }) => name);
  if (changed.length > 0 && !request.overwrite) throw new Refused({ code: 'import-overwrites', environment, variables: changed });
  if (emptied.length > 0) throw new Refused({ code: 'import-overwrites', environment, variables: emptied, areMissing: true });
  // A lost revision has given the environment the labels by which the mirror has selected it.
  const labels = taken.length === 0 ? {} : before.missingLabels;
  const isEqual = changed.length === 0 && !differences.some(({ difference }) => difference === CloudDifference.ONLY_IN_STORE);
  if (isEqual && Object.keys(labels).length === 0 && (modifyRevision > 0 || fit.objects.length === 0)) return result;
  const write = importWriteOf({
    namespace,
    environment,
    modifyRevision,
    variables,
    differences,
    rescued: rescued.changed,
    labels,
    reason: rescued.lostRevision === null ? request.reason : rescueReason(rescued.lostRevision, request.reason),
    // A mirror of plain variables would delete the object of a new secret.
    marksSecrets: hasAdoptedStore(definition) && definition.variables !== 'plain',
    hasOnlyPlain: definition.variables === 'plain',
  });
  return { ...result, write };
}

function stateBefore(state: OpenState, { namespace, environment, stored, definition }: ImportRequest) {
  const { tables, secrets } = state;
  const federation = new FederationReader().read(tables);
  const named = stored === environment ? readMirror(tables, namespace, definition.name) : null;
  const existing = named?.definition.targetKey === definition.targetKey ? named : null;
  const hasDelivered = existing !== null && readDelivery(tables, existing.id, environment) !== null;
  const mirror = readProgress(tables).gaps.length > 0 ? existing : null;
  const history = mirror && lostHistoryOf(tables, federation, mirror, environment);
  const restore = mirror && restoreFactsOf(state, federation, mirror, environment);
  const found = clusterEnvironmentOf(state, namespace, environment);
  const present = new Map<string, PlainVariable & { readonly changedRevision: number }>();
  for (const cursor = restore && found?.variables(); cursor?.next();) {
    const { name, secret, changedRevision } = cursor;
    try {
      present.set(name, {
        name,
        secret,
        changedRevision,
        value: Uint8Array.from(plaintextOf(secrets, { namespace, environment }, cursor)),
      });
    } catch (error) {
      if (!(error instanceof Refused) || error.refusal.code !== 'secret-broken') throw error;
      present.set(name, { name, secret, changedRevision, value: new Uint8Array() });
    }
  }
  const missingLabels = definition.labels.flatMap((each) => {
    if (matchesLabels([each], found?.labels() ?? []) || (each.kind !== 'has' && each.kind !== 'in')) return [];
    return [[each.key, each.kind === 'in' ? each.values[0]! : 'true'] as const];
  });
  const others = (restore === null ? [] : readMirrors(tables, namespace)).flatMap((other) => {
    if (other.id === mirror!.id || !coversName(other.definition, environment)) return [];
    const lost = lostHistoryOf(tables, federation, other, environment);
    return lost === null ? [] : { mirror: other, history: lost };
  });
  return {
    names: [...variableNamesOf(state, namespace, environment), ...(restore?.replaced.keys() ?? [])],
    delivery:
      hasDelivered || history !== null || hasAdoptedStore(definition)
        ? adoptedStateOf(state, namespace, definition, environment)
        : null,
    missingLabels: Object.fromEntries(missingLabels),
    history,
    restore,
    present,
    others,
  };
}

/** Separates the objects of lost revisions from those that an import takes in any cluster. */
async function sortedObjectsOf(opened: OpenEnvironment, request: ImportRequest, { names, delivery, history, restore }: Before) {
  const { definition, environment } = request;
  const content = withOwnNames(opened.content, spellerOf(definition, opened.provider, request.stored, names));
  const place = { definition, environment, clusterId: opened.clusterId, history: restore };
  const traces = history === null ? null : await tracesOf(content.objects, opened, place);
  if (request.onlyLost) return { traces, ordinary: { content: contentOf([]), skipped: [] } };
  const current = traces === null ? { content, skipped: [] } : withoutOutdated(traces, delivery!, history!.epoch);
  if (delivery === null || (traces !== null && !delivery.isAdopted)) return { traces, ordinary: current };
  // The revisions of another cluster say nothing about the age of a value. Some stores keep only a hash of the owner.
  const isOwn = (stamp: Stamp): boolean =>
    delivery.isAdopted || stamp.mirror === '' || (isMirrorStamp(stamp) && stamp.clusterId === opened.clusterId);
  const adopted = await adoptedContentOf(current.content, delivery, 'import', isOwn);
  return { traces, ordinary: { content: adopted.content, skipped: [...current.skipped, ...adopted.skipped] } };
}

/** Reads the other targets only if this one has a value that the cluster can lack. */
async function rescuedFrom(
  ports: ImportPorts,
  request: ImportRequest,
  before: Before,
  own: TargetTraces,
): Promise<RescuedContent> {
  const { namespace, environment, definition } = request;
  const { restore, present, names } = before;
  if (restore === null || own.lost.every((found) => isReplaced(found.name, found, restore))) return nothingRescued;
  const added = own.lost.filter(({ name }) => !present.has(name));
  const others = await Promise.all(
    before.others.map(({ mirror, history }) =>
      ports.openOther(mirror, async (opened) => {
        const { objects } = withOwnNames(opened.content, spellerOf(mirror.definition, opened.provider, environment, names));
        const place = { definition: mirror.definition, environment, clusterId: opened.clusterId, history };
        return { ...(await tracesOf(objects, opened, place)), deleted: await deletedAmong(added, opened, place) };
      }),
    ),
  );
  return rescuedContentOf({ place: { mirror: `${namespace}/${definition.name}`, environment }, restore, present, own, others });
}

function withRescued(compared: readonly Difference[], { changed, equal }: RescuedContent, { present }: Before): Difference[] {
  const byName = new Map(compared.map((each) => [each.name, each]));
  for (const { name, secret } of equal) byName.set(name, { name, secret, difference: CloudDifference.EQUAL });
  for (const { name, secret } of changed)
    byName.set(name, { name, secret, difference: present.has(name) ? CloudDifference.CHANGED : CloudDifference.ONLY_IN_STORE });
  return [...byName.values()].toSorted((a, b) => (a.name < b.name ? -1 : 1));
}
