import type { AccessRules, Identity } from '@env-cli/access';
import { type ChangeRequest, findRequest, isListed, type Person, type Protection } from '@env-cli/environments';

import { Refused } from '../../calls/errors/refusal.ts';
import type { Snapshot } from '../../calls/reads/snapshot.ts';
import { natural } from '../../calls/requests/integers.ts';
import type { CallerRights } from '../../calls/rights/caller-rights.ts';
import { type Demand, forCluster, forOne } from '../../calls/rights/demand.ts';

export function seesRequest(rights: CallerRights, { namespace, targets }: ChangeRequest): boolean {
  return targets.every(({ environment }) => rights.allows('read', { namespace, name: environment }));
}

/** Throws `Refused`. A hidden request looks like a missing one. */
export function visibleRequest({ tables, rights }: Snapshot, requested: bigint): ChangeRequest {
  const number = natural(requested, 'number');
  const request = findRequest(tables, number);
  if (request === null || !seesRequest(rights, request)) throw new Refused({ code: 'request-not-found', number });
  return request;
}

/** A listed approver must be able to see all new values. Under self-approval, any writer approves. */
export function demandsOfApprover(
  { namespace, targets }: ChangeRequest,
  protections: readonly Protection[],
  approver: Person,
): Demand[] {
  const isReviewer = protections.some(({ approvers }) => isListed(approvers, approver));
  return targets.flatMap(({ environment, actions, needsReveal }) => {
    const read = forOne('read', namespace, environment);
    if (!isReviewer) return actions.length === 0 ? [read] : [read, forOne('write', namespace, environment)];
    const reveal = { ...forOne('reveal', namespace, environment), neededFor: 'the approval of a secret, a link or a rollback' };
    return needsReveal ? [read, reveal] : [read];
  });
}

export function demandsOfAuthor({ namespace, rights }: ChangeRequest): Demand[] {
  return rights.map(({ verb, environment }) => forOne(verb, namespace, environment));
}

/** The author and the approvers need nothing further. A maintainer of all changed environments can close a schedule. */
export function demandsOfClosing(
  request: ChangeRequest,
  protections: readonly Protection[],
  caller: CallerRights,
  person: Person,
): readonly Demand[] {
  if (person.principal === request.author.principal || protections.some(({ approvers }) => isListed(approvers, person)))
    return [];
  const isWriter = (): boolean => caller.allowsAll(() => demandsOfApprover(request, protections, person));
  if (protections.some(({ isSelfApproved }) => isSelfApproved) && isWriter()) return [];
  const { namespace, targets, runMs } = request;
  const changed = targets.filter(({ actions }) => actions.length > 0);
  const demands =
    runMs > 0 ? changed.map(({ environment }) => forOne('grant', namespace, environment)) : forCluster('administer');
  return demands.map((demand) => ({ ...demand, neededFor: 'closing a request as neither its author nor an approver' }));
}

/** The groups that a request stores: those that a grant or a protection names. */
export function storedGroupsOf(identity: Identity, rules: AccessRules, protections: readonly Protection[]): string[] {
  const listed = new Set(protections.flatMap(({ approvers, authors }) => [...approvers, ...authors]));
  return [...new Set([...rules.namedGroupsOf(identity), ...identity.groups.filter((group) => listed.has(`group:${group}`))])];
}
