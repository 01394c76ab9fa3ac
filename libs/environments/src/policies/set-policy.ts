import type { StateTransaction } from '@env-cli/keyspace';
import { ByteWriter, encodeUtf8, equalBytes } from '@env-cli/support';

import type { Command, SetPolicyBody } from '../commands/command.ts';
import { LinkIndex } from '../links/link-index.ts';
import { linkLists } from '../links/link-rows.ts';
import type { CommandResult } from '../results/command-result.ts';
import { aboveLinkLimit, refusalAt } from '../validation/violation.ts';
import { policyKeys, PolicySet } from './policy-set.ts';
import { writePolicy } from './policy.ts';

/** Creates, replaces or deletes a policy. It takes no revision, because no environment changes. */
export function setPolicy(
  transaction: StateTransaction,
  caches: { policies: PolicySet },
  { namespace, principal }: Pick<Command, 'namespace' | 'principal'>,
  { name, policy, scopeBefore }: SetPolicyBody,
): CommandResult {
  const { policies: table, progress } = transaction;
  const present = caches.policies.find(namespace, name);
  if (present !== null && present.scope !== scopeBefore && present.scope !== policy?.scope)
    return { kind: 'refused', refusal: { code: 'check-missing' } };
  const [scopeKey, policyKey] = [policyKeys.scope(namespace, name), policyKeys.policy(namespace, name)];
  if (policy === null) {
    if (present === null) return { kind: 'unchanged', revision: progress.revision };
    table.remove(scopeKey);
    table.remove(policyKey);
  } else {
    const bytes = writePolicy(new ByteWriter(), policy).take();
    if (present !== null && equalBytes(table.get(policyKey)!, bytes)) return { kind: 'unchanged', revision: progress.revision };
    const excess = aboveLinkLimit('policiesMax', caches.policies.heads.length + Number(present === null));
    if (excess !== null) return { kind: 'refused', refusal: refusalAt('policy', excess) };
    table.put(scopeKey, new ByteWriter().text(policy.scope).take());
    table.put(policyKey, bytes);
  }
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
