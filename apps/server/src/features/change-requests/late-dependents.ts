import { listNote } from '@env-cli/editing';
import { isInScope, isSchemaHead, linkLimits, linkLists, type PolicySet, readDue, readLinkList } from '@env-cli/environments';
import type { ChangeReader } from '@env-cli/keyspace';

import { internalProposal } from '../../calls/requests/internal-proposal.ts';
import type { CallerRights } from '../../calls/rights/caller-rights.ts';
import { previewOf } from '../../calls/writes/checked-proposals.ts';
import type { TriedWrite } from '../environments/previews/preview-sight.ts';

/** Protected dependents that a review finds, and its previews for them. Each dependent that fails needs another one. */
const namesMax = 10_000;
const previewsMax = 8;

/**
 * The changes of the protected dependents that the leader would resolve in later revisions. Otherwise, enough unprotected dependents with
 * earlier names would keep them out of the review.
 */
export function lateDependentsOf(
  write: TriedWrite,
  policies: PolicySet,
  rights: CallerRights,
): { readonly changes: readonly ChangeReader[]; readonly notes: readonly string[] } {
  const { namespace, tables } = write;
  const names = protectedNamesOf(write, policies).filter((name) => rights.allows('read', { namespace, name }));
  const frozen: string[] = [];
  let [tried, changes]: [string[], readonly ChangeReader[] | null] = [names.slice(0, linkLimits.dependentsMax), null];
  for (let previews = 0; previews < previewsMax && changes === null && tried.length > 0; previews++) {
    // A write resolves each environment that it names.
    const operations = tried.map((environment) => ({ kind: 'set', environment, createIfAbsent: false, variables: [] }) as const);
    const body = { kind: 'write', conditions: [], operations, options: { isAtomic: false, freezes: true, checks: [] } } as const;
    const proposal = internalProposal(body, { principal: write.changes[0]!.head.modifiedBy, namespace });
    const preview = previewOf(tables, proposal, { isAtCopy: false, skipsCheck: () => true });
    const { result } = preview;
    if (result.kind !== 'refused') changes = preview.changes.filter(({ name }) => tried.includes(name));
    else if (!('isDependent' in result.refusal) || !tried.includes(result.refusal.environment))
      tried = tried.slice(0, tried.length >> 1);
    else {
      frozen.push(result.refusal.environment);
      tried = tried.filter((name) => !frozen.includes(name));
    }
  }
  const checked = new Set([...frozen, ...(changes === null ? [] : tried)]);
  return {
    changes: changes ?? [],
    notes: [
      ...listNote('These protected dependents would be frozen in a later revision', frozen),
      ...listNote(
        'These protected dependents can change too, but do not fit into the review',
        names.filter((name) => !checked.has(name)),
      ),
    ],
  };
}

function protectedNamesOf({ namespace, tables, body, changes }: TriedWrite, policies: PolicySet): string[] {
  const named = new Set(body.operations.map(({ environment }) => environment));
  const done = new Set([...named, ...changes.map(({ name }) => name)]);
  const scopes = policies.heads.filter((head) => head.namespace === namespace && !isSchemaHead(head)).map(({ scope }) => scope);
  const names = new Set<string>();
  for (const source of changes.length === 0 ? [] : named) {
    const list = linkLists.dependents(namespace, source);
    const due = readDue(tables, list);
    if (due === null) continue;
    for (const scope of scopes)
      for (const name of names.size < namesMax ? readLinkList(tables, list + scope, '', namesMax) : [])
        if (name > due.after && isInScope(scope, name) && !done.has(name)) names.add(name);
  }
  return [...names].toSorted();
}
