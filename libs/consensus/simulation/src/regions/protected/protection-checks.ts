import { isDeepStrictEqual } from 'node:util';

import { PolicySet, type Protection } from '@env-cli/environments';
import { allPlaced, isSlot } from '@env-cli/regions';

import type { Cluster } from '../cluster.ts';
import { eventsOf } from '../commands.ts';
import { demand } from '../invariants.ts';
import { unsafeLists } from './people.ts';
import { covers, type Observed, staysHome, strengthOf } from './region-model.ts';

/** Keeps the protections of the models, and checks each change of the stored ones. */
export class ProtectionChecks {
  /** The protections at the start of each planned move, by placement and new epoch. */
  readonly #handed = new Map<string, readonly Protection[]>();

  check(observed: Observed): void {
    const { cluster, body, result, model } = observed;
    if (result.kind === 'refused') return;
    if (body.kind === 'set-protections') {
      for (const protection of body.put) checkNew(observed, protection);
      const scopes = [...body.remove, ...body.put.map(({ scope }) => scope)];
      model.protections = sorted([...model.protections.filter(({ scope }) => !scopes.includes(scope)), ...body.put]);
    }
    if (!['set-protections', 'set-policy', 'take-policies', 'take-changes', 'change-regions', 'restore'].includes(body.kind))
      return;
    const stored = storedIn(cluster);
    // A copy gets the protections of its home. At rest, the combined world compares the two.
    const isOwn = ({ scope }: Protection): boolean => staysHome(observed, scope) && body.kind !== 'take-policies';
    demand(
      isDeepStrictEqual(stored.filter(isOwn), model.protections.filter(isOwn)),
      'only an administrator changes a protection',
      `${body.kind} in ${cluster.name}`,
    );
    model.protections = stored;
    this.#checkMoves(observed);
  }

  #checkMoves({ cluster, body, before, model, count }: Observed): void {
    for (const { placement, holding } of cluster.federation === null ? [] : allPlaced(cluster.federation)) {
      const { id, prefix, tenure } = placement;
      const [key, own] = [`${id} ${tenure.epoch}`, model.protections.filter(({ scope }) => scope.startsWith(prefix))];
      if (isSlot(placement) || body.kind === 'restore') continue;
      if (eventsOf(body).some((event) => event.kind === 'hand-home' && event.id === id)) this.#handed.set(key, own);
      if (holding.kind !== 'home' || before?.holdings.get(id)?.kind === 'home' || !this.#handed.has(key)) continue;
      if (own.length > 0) count('moved protection');
      demand(
        isDeepStrictEqual(own, this.#handed.get(key)),
        'a planned move keeps the protections',
        `${prefix} in ${cluster.name}`,
      );
    }
  }
}

function checkNew({ cluster, model }: Observed, protection: Protection): void {
  const { scope } = protection;
  const what = `${scope} in ${cluster.name}`;
  const isUnsafe = unsafeLists.some((lists) => isDeepStrictEqual({ ...protection, ...lists }, protection));
  demand(!isUnsafe, 'a protection lists no name that a maintainer or a second login can get', what);
  if (strengthOf(model, scope) > 0 || model.protections.some((each) => isDeepStrictEqual(each, protection))) return;
  const hasTemporary = model.temporaryValues.some(({ environment }) => covers(scope, environment));
  demand(!hasTemporary, 'a new protection covers no temporary value', what);
}

function storedIn({ first: { tables } }: Cluster): Protection[] {
  const policies = new PolicySet(tables);
  return sorted(policies.heads.map((head) => policies.policy(tables, head)).filter((policy) => policy.kind === 'protection'));
}

function sorted(protections: readonly Protection[]): Protection[] {
  return protections.toSorted((a, b) => (a.scope < b.scope ? -1 : 1));
}
