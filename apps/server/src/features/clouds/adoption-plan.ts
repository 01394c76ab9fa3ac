import { refusalOfHome } from '@env-cli/environments';
import { adoptionLabelOf, matchesLabels, readMirrors, selects } from '@env-cli/mirroring';
import type { CloudProvider } from '@env-cli/outbox';
import { FederationReader } from '@env-cli/regions';
import { CloudDifference, type CloudsAdoptRequest, type WriteRequest } from '@env-cli/wire';

import { Refused } from '../../calls/errors/refusal.ts';
import type { Snapshot } from '../../calls/reads/snapshot.ts';
import type { SortedObjects } from './adoptable-objects.ts';
import { comparable } from './comparable-content.ts';
import { clusterEnvironmentOf, type Difference, differencesOf, lostNamesOf, requireOwnValues } from './differences.ts';
import { importWriteOf } from './import-write.ts';
import type { ProposedMirror } from '../mirrors/definitions/proposed-mirror.ts';
import { contentOf } from './stored-content.ts';

/** Maximum number of variables that a conflict names. */
const namedVariablesMax = 5;

/** What the adoption of one environment changes. The other fields are those of the response. */
export interface AdoptionPlan {
  /** Null: the cluster needs no change. */
  readonly write: WriteRequest | null;
  readonly createdCount: bigint;
  readonly replacedVariables: string[];
  readonly conflicts: string[];
  readonly otherMirrors: string[];
}

/** Compares the objects of a store with the environment that they are to become. */
export function planAdoption(
  snapshot: Snapshot,
  { namespace, definition, current }: ProposedMirror,
  { environment, overwrite, allowEmpty, merge, reason }: CloudsAdoptRequest,
  store: SortedObjects & { readonly provider: CloudProvider },
): AdoptionPlan {
  const found = clusterEnvironmentOf(snapshot, namespace, environment);
  const before = found?.labels() ?? [];
  const isSelected = found !== null && matchesLabels(definition.labels, before);
  const isDelivered = isSelected && current !== null;
  // The cluster decides about objects that the mirror delivers. Otherwise their stamps are from a deleted mirror with the same name.
  const { objects, variables } = contentOf(isDelivered ? store.adoptable : [...store.adoptable, ...store.owned]);
  const nothing = { write: null, createdCount: 0n, replacedVariables: [], conflicts: [], otherMirrors: [] };
  if (objects.length === 0 && (isDelivered || !isSelected)) return nothing;
  const federation = new FederationReader().read(snapshot.tables);
  const elsewhere = federation && refusalOfHome(federation, namespace, environment);
  // The home imports the values. This region only needs the same mirror.
  if (elsewhere !== null && definition.regions === 'follow-home') return nothing;
  if (elsewhere !== null) throw new Refused(elsewhere);

  const differences = differencesOf(comparable(variables), found, snapshot);
  if (found !== null) requireOwnValues(differences, found);
  const changed = differences.filter(({ difference }) => difference === CloudDifference.CHANGED);
  const extra = differences.filter(({ difference }) => difference === CloudDifference.ONLY_IN_CLUSTER);
  const taken = new Set([...objects, ...store.skipped].map(({ key }) => key));
  const keyOf = ({ name }: Difference) =>
    store.provider.render(environment, [{ name, value: Uint8Array.of(0x30), secret: false }])[0]!.key;
  const { blocked = [], added = [] } = Object.groupBy(extra, (each) => (taken.has(keyOf(each)) ? 'blocked' : 'added'));
  const created = isDelivered ? [] : added;
  const plain = new Set(variables.flatMap(({ name, secret }) => (secret ? [] : name)));
  const exposed = definition.adoption?.encrypt ? [] : differences.filter(({ name, secret }) => secret && plain.has(name));
  const label = { key: adoptionLabelOf(definition.name), value: 'true' };
  const labels = matchesLabels(definition.labels, before) ? [] : [label];
  const after = [...before, ...labels].toSorted((a, b) => (a.key < b.key ? -1 : 1));
  const lost = allowEmpty ? [] : lostNamesOf(variables, found, snapshot);
  // An existing mirror refuses another folder.
  const apart = current === null ? 'use --into' : 'leave the environment out with --exclude';
  const conflicts = [
    ...conflict(
      changed.filter(({ name }) => lost.includes(name)),
      'an empty value or a placeholder would replace',
      'Correct the store, or add --allow-empty',
    ),
    ...conflict(overwrite ? [] : changed, 'the cluster has other values for', 'To take those of the store, add --overwrite'),
    ...conflict(
      merge ? [] : created,
      'only the cluster has',
      `To write them to the store, add --merge. To keep them apart, ${apart}`,
    ),
    ...conflict(blocked, 'the mirror would have to change an existing object for', `Unset them in the cluster, or ${apart}`),
    ...conflict(exposed, 'the store does not encrypt the secrets', `Mark them as plain, or ${apart}`),
    ...(matchesLabels(definition.labels, after)
      ? []
      : ['the selector of the mirror does not match. Change the labels, or the selector']),
  ];
  const write = importWriteOf({
    namespace,
    environment,
    modifyRevision: found?.modifyRevision ?? 0,
    variables,
    differences,
    reason,
    marksSecrets: true,
    labels: Object.fromEntries(labels.map(({ key, value }) => [key, value])),
  });
  const isImported = write.operations.some(({ action }) => action.case !== 'label');
  const others = readMirrors(snapshot.tables, namespace).filter(
    (each) => isImported && each.id !== current?.id && selects(each, environment, after),
  );
  return {
    write: write.operations.length === 0 ? null : write,
    createdCount: BigInt(new Set(created.map(keyOf)).size),
    replacedVariables: changed.map(({ name }) => name),
    conflicts,
    otherMirrors: others.map((each) => each.definition.name),
  };
}

function conflict(variables: readonly Difference[], problem: string, solution: string): readonly string[] {
  if (variables.length === 0) return [];
  const names = variables.slice(0, namedVariablesMax).map(({ name }) => name);
  const more = variables.length > names.length ? ` and ${variables.length - names.length} more` : '';
  return [`${problem} ${names.join(', ')}${more}. ${solution}`];
}
