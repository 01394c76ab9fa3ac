import type { StateTransaction } from '@env-cli/keyspace';
import {
  allPlaced,
  type Federation,
  isHome,
  isInEffect,
  isSameMark,
  isSlot,
  ownerOfScope,
  type Placed,
  placedById,
  type Scope,
  settle,
  slotsOf,
  withHeldPolicies,
  withNewPolicies,
} from '@env-cli/regions';
import { ByteWriter, encodeUtf8 } from '@env-cli/support';

import type { SetPolicyBody, SetProtectionsBody } from '../commands/command.ts';
import { LinkIndex } from '../links/link-index.ts';
import { isInScope } from '../links/link-properties.ts';
import { linkLists } from '../links/link-rows.ts';
import { isSchemaHead, type PolicyHead, policyKeys, PolicySet } from '../policies/policy-set.ts';
import { type Policy, writePolicy } from '../policies/policy.ts';
import { removePolicy, storePolicy } from '../policies/set-policy.ts';
import type { Refusal } from '../results/command-refusal.ts';
import { aboveLinkLimit, refusalAt } from '../validation/violation.ts';
import type { TakePoliciesBody } from './region-bodies.ts';

/** The policies of placements (docs/decisions/0116-links-in-regions.md). */
export class PlacedPolicies {
  readonly #transaction: StateTransaction;
  readonly #caches: { policies: PolicySet };

  constructor(transaction: StateTransaction, caches: { policies: PolicySet }) {
    this.#transaction = transaction;
    this.#caches = caches;
  }

  /** Why this region cannot apply `set-policy`. `present` is the policy that it would replace. */
  refusalOf(federation: Federation, namespace: string, { policy }: SetPolicyBody, present: PolicyHead | null): Refusal | null {
    const scope = (policy ?? present)?.scope;
    if (scope === undefined) return null;
    const owner = ownerOfScope(federation, namespace, scope);
    const problem = policy && problemOfScope(federation, namespace, scope);
    if (problem !== null) return { code: 'invalid', field: 'policy.scope', problem };
    if (owner !== null && !isHome(federation, owner))
      return { code: 'not-home', environment: scope, home: owner.placement.tenure.homeName };
    if (present !== null && ownerOfScope(federation, namespace, present.scope)?.placement !== owner?.placement)
      return {
        code: 'invalid',
        field: 'policy.name',
        problem: 'belongs to a policy that is not in the same placement. Choose another name, or delete that policy first',
      };
    return owner && policy && this.#refusalOfSize(owner, [policy], 'policy', (head) => head !== present);
  }

  /** Why this region cannot apply `set-protections`. */
  refusalOfProtections(federation: Federation, namespace: string, { put, remove }: SetProtectionsBody): Refusal | null {
    for (const [at, scope] of [...put.map((each) => each.scope), ...remove].entries()) {
      const problem = at < put.length ? problemOfScope(federation, namespace, scope) : null;
      if (problem !== null) return { code: 'invalid', field: `protections[${at}].scope`, problem };
      const owner = ownerOfScope(federation, namespace, scope);
      if (owner === null) continue;
      if (!isHome(federation, owner)) return { code: 'not-home', environment: scope, home: owner.placement.tenure.homeName };
      const added = put.filter((each) => each.scope.startsWith(owner.placement.prefix));
      const stays = (head: PolicyHead): boolean => isSchemaHead(head) || !added.some((each) => each.scope === head.scope);
      const refusal = added.length === 0 ? null : this.#refusalOfSize(owner, added, 'protections', stays);
      if (refusal !== null) return refusal;
    }
    return null;
  }

  #refusalOfSize(
    { placement }: Placed,
    added: readonly Policy[],
    field: string,
    stays: (head: PolicyHead) => boolean,
  ): Refusal | null {
    const bytes = this.#caches.policies
      .within(placement)
      .filter(stays)
      .reduce(
        (sum, head) => sum + this.#transaction.policies.get(policyKeys.policy(head))!.length,
        added.reduce(writePolicy, new ByteWriter()).length,
      );
    const excess = aboveLinkLimit('placedPolicyBytesMax', bytes);
    return excess && refusalAt(field, excess);
  }

  /** Call it after a policy with this scope has changed. */
  announce(federation: Federation, namespace: string, scope: string): Federation {
    const owner = ownerOfScope(federation, namespace, scope);
    return owner?.holding.kind === 'home'
      ? withNewPolicies({ ...federation, version: federation.version + 1 }, owner)
      : federation;
  }

  /** Applies `take-policies`. Returns null, and changes nothing, unless the home has announced exactly these policies. */
  take(federation: Federation, { placement: id, mark, policies }: TakePoliciesBody): Federation | null {
    const placed = placedById(federation, id);
    if (placed?.holding.kind !== 'copy' || isSlot(placed.placement) || federation.restoredRevision !== null) return null;
    const { namespace, prefix, tenure } = placed.placement;
    if (!isSameMark(tenure.policies ?? null, mark) || !policies.every(({ scope }) => scope.startsWith(prefix))) return null;
    this.#replace(placed.placement, policies);
    // The earlier policies can have frozen environments in the slots of this region.
    new LinkIndex(this.#transaction, namespace).schedule(
      linkLists.frozen(namespace, prefix),
      `region ${tenure.homeName}`,
      encodeUtf8('a policy changed'),
    );
    const { revision, peopleTimeMs: timeMs } = this.#transaction.progress;
    return settle(withHeldPolicies(federation, placed, mark), { revision, timeMs });
  }

  /** Completes a new version of the federation: a new home announces the policies that it has, and a former copy deletes them. */
  follow(before: Federation, after: Federation): Federation {
    let federation = after;
    for (const placed of allPlaced(after)) {
      const { placement, holding } = placed;
      const isNewHome = holding.kind === 'home' && before.holdings.get(placement.id)?.kind !== 'home' && !isSlot(placement);
      if (isNewHome && placement.tenure.policies === undefined) {
        if (placement.heldPolicies !== undefined || this.#caches.policies.within(placement).length > 0)
          federation = withNewPolicies(federation, placed);
      } else if (placement.heldPolicies !== undefined && isGivenUp(after, placed)) {
        this.#replace(placement, []);
        federation = withHeldPolicies(federation, placed, null);
      }
    }
    return federation;
  }

  #replace(scope: Scope, policies: readonly Policy[]): void {
    const { policies: table, tables } = this.#transaction;
    for (const head of this.#caches.policies.within(scope)) removePolicy(table, head);
    for (const policy of policies) storePolicy(table, scope.namespace, policy);
    table.flush();
    this.#caches.policies = new PolicySet(tables);
  }
}

/** A region keeps the policies of a spread placement until its last slot has moved. */
function isGivenUp(federation: Federation, { placement, holding: { kind } }: Placed): boolean {
  return (
    (kind === 'dropping' || kind === 'remote') && !slotsOf(federation, placement).some(({ holding }) => holding.kind === 'home')
  );
}

/** Why no region accepts a policy with this scope, or null. A reservation counts, because its search for such policies can be over. */
export function problemOfScope(federation: Federation, namespace: string, scope: string): string | null {
  for (const { placement, holding } of allPlaced(federation)) {
    const { prefix, settings } = placement;
    if (placement.namespace !== namespace || !(isInEffect(holding) || holding.kind === 'reserved')) continue;
    if (scope !== prefix && isInScope(scope, prefix))
      return `is wider than the placement ${prefix}, so the policy could not move with its home. Define one policy for each placement, and others for local folders`;
    if (scope.startsWith(prefix) && settings.merge !== null)
      return `is in the shared placement ${prefix}, whose merges cannot refuse a value. Use a placement that is not shared`;
  }
  return null;
}
