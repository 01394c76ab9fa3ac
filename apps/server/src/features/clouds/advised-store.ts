import { deliveryFactsOf } from '@env-cli/environments';
import {
  custodyOf,
  formatLabelSelector,
  isFenced,
  isStandby,
  type MirrorDefinition,
  type MirrorRow,
  protectedAffectedBy,
  readMirrors,
  targetsOverlap,
} from '@env-cli/mirroring';
import { optionOf } from '@env-cli/provider-common';
import { adviceFor, type AdvisedStore, type CostInput } from '@env-cli/provider-registry';

import type { Snapshot } from '../../calls/reads/snapshot.ts';
import { missingRightOfOwner } from '../mirrors/rights/mirror-rights.ts';
import { protectedScopesOf } from '../mirrors/rights/protected-mirrors.ts';

/** What the replicated state says about a store. It stays valid after the read. */
export interface AdviceContext extends Omit<AdvisedStore, 'input' | 'isListed'> {
  /** Changes with the definition of each mirror. */
  readonly mirrorsVersion: number;
}

/** The advice for 20,000 objects takes a tenth of a second, and consoles poll it. Each count makes a new array of objects. */
const known = new WeakMap<CostInput['objects'], { readonly state: string; readonly advice: ReturnType<typeof adviceFor> }>();

export function adviceOf(context: AdviceContext, input: CostInput, isListed: boolean): ReturnType<typeof adviceFor> {
  const state = JSON.stringify([context, { ...input, objects: null }, isListed]);
  if (known.get(input.objects)?.state !== state)
    known.set(input.objects, { state, advice: adviceFor({ ...context, input, isListed }) });
  return known.get(input.objects)!.advice;
}

/** One request needs the context of all mirrors, so it reads their rows only once. */
const namespaceFacts = new WeakMap<Snapshot, ReturnType<typeof namespaceFactsOf>>();

function namespaceFactsOf({ tables }: Snapshot, namespace: string) {
  const all = readMirrors(tables, null);
  const definitions = all.flatMap((each) => (each.namespace === namespace ? each.definition : []));
  return {
    namespace,
    names: new Set(definitions.map(({ name }) => name)),
    referenced: new Set(definitions.map((each) => optionOf(each)('secrets_from'))),
    targetKeys: all.map(({ definition }) => definition.targetKey),
    scopes: protectedScopesOf(tables).flatMap((each) => (each.namespace === namespace ? each.scope : [])),
  };
}

/** `row` is null for a place without a mirror. */
export function adviceContextOf(
  snapshot: Snapshot,
  namespace: string,
  target: MirrorDefinition,
  row: MirrorRow | null,
): AdviceContext {
  const { tables } = snapshot;
  if (namespaceFacts.get(snapshot)?.namespace !== namespace) namespaceFacts.set(snapshot, namespaceFactsOf(snapshot, namespace));
  const { names, referenced, targetKeys, scopes } = namespaceFacts.get(snapshot)!;
  return {
    namespace,
    target,
    mirror: row && {
      ...target,
      selector: formatLabelSelector(target.labels),
      state: stateOf(snapshot, row),
      isReferenced: referenced.has(target.name),
      isProtected: protectedAffectedBy(tables, row, scopes, { kind: 'delete' }) !== null,
    },
    mirrorsVersion: snapshot.progress.mirrorsVersion,
    isNameFree: (name) => !names.has(name),
    isTargetFree: (key) => !targetKeys.some((other) => targetsOverlap(other, key)),
  };
}

function stateOf({ tables, rights }: Snapshot, row: MirrorRow): NonNullable<AdvisedStore['mirror']>['state'] {
  const facts = deliveryFactsOf(tables);
  const { definition, deleting, failedCount } = row;
  const isStopped = definition.paused || deleting || isStandby(row, facts.federation) || isFenced(facts, row);
  if (isStopped || missingRightOfOwner(tables, rights, row) !== '') return 'stopped';
  return failedCount + custodyOf(row).abandonedCount > 0 ? 'failing' : 'working';
}
