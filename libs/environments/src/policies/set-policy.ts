import type { CachedTable, StateTransaction } from '@env-cli/keyspace';
import { ByteWriter, encodeUtf8, equalBytes } from '@env-cli/support';

import type { Command, SetPolicyBody } from '../commands/command.ts';
import { LinkIndex } from '../links/link-index.ts';
import { linkLists } from '../links/link-rows.ts';
import type { CommandResult } from '../results/command-result.ts';
import { aboveLinkLimit, refusalAt } from '../validation/violation.ts';
import { type PolicyHead, policyKeys, PolicySet } from './policy-set.ts';
import { type Policy, writePolicy } from './policy.ts';

/** Creates, replaces or deletes a policy. It takes no revision, because no environment changes. */
export function setPolicy(
  transaction: StateTransaction,
  caches: { policies: PolicySet },
  { namespace, principal }: Pick<Command, 'namespace' | 'principal'>,
  { name, policy, scopeBefore }: SetPolicyBody,
): CommandResult {
  const { policies: table, progress } = transaction;
  const present = caches.policies.find(namespace, name, policy?.scope, scopeBefore);
  if (present !== null && present.scope !== scopeBefore && present.scope !== policy?.scope)
    return { kind: 'refused', refusal: { code: 'check-missing' } };
  if (policy === null) {
    if (present === null) return { kind: 'unchanged', revision: progress.revision };
  } else {
    const bytes = writePolicy(new ByteWriter(), policy).take();
    if (present !== null && equalBytes(table.get(policyKeys.policy(present))!, bytes))
      return { kind: 'unchanged', revision: progress.revision };
    const excess = present === null ? aboveLinkLimit('policiesMax', caches.policies.heads.length + 1) : null;
    if (excess !== null) return { kind: 'refused', refusal: refusalAt('policy', excess) };
  }
  if (present !== null) removePolicy(table, present);
  if (policy !== null) storePolicy(table, namespace, policy);
  table.flush();
  caches.policies = new PolicySet(transaction.tables);
  // The earlier policy can have frozen environments.
  if (present !== null)
    new LinkIndex(transaction, namespace).schedule(
      linkLists.frozen(namespace, present.scope),
      principal,
      encodeUtf8(`policy ${name}`),
    );
  return { kind: 'applied', revision: progress.revision };
}

export function storePolicy(table: CachedTable, namespace: string, policy: Policy): void {
  table.put(policyKeys.scope({ ...policy, namespace }), Uint8Array.of(1));
  table.put(policyKeys.policy({ ...policy, namespace }), writePolicy(new ByteWriter(), policy).take());
}

export function removePolicy(table: CachedTable, head: PolicyHead): void {
  table.remove(policyKeys.scope(head));
  table.remove(policyKeys.policy(head));
}
