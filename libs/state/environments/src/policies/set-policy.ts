import {
  bytesOfBinaryString,
  type CachedTable,
  correctionsLevel,
  type ReadTables,
  type StateTransaction,
} from '@env-cli/keyspace';
import { ByteWriter, encodeUtf8, equalBytes } from '@env-cli/support';

import type { StateCaches } from '../apply/state-caches.ts';
import type { Command, SetPolicyBody } from '../commands/command.ts';
import { LinkIndex } from '../links/link-index.ts';
import { linkLimits } from '../links/link-limits.ts';
import { linkLists } from '../links/link-rows.ts';
import type { CommandResult } from '../results/command-result.ts';
import { aboveLinkLimit, refusalAt, type Violation } from '../validation/violation.ts';
import { type PolicyHead, policyKeys, PolicySet } from './policy-set.ts';
import { type Policy, writePolicy } from './policy.ts';

/** The value of the row with the scope. From feature level 5 on, the principal that created the policy follows this byte. */
const withoutAuthor = Uint8Array.of(1);

/** Creates, replaces or deletes a policy. It takes no revision, because no environment changes. */
export function setPolicy(
  transaction: StateTransaction,
  caches: Pick<StateCaches, 'policies' | 'identity'>,
  { namespace, principal }: Pick<Command, 'namespace' | 'principal'>,
  { name, policy, scopeBefore }: SetPolicyBody,
): CommandResult {
  const { policies: table, progress } = transaction;
  const present = caches.policies.find(namespace, name, policy?.scope, scopeBefore);
  if (present !== null && present.scope !== scopeBefore && present.scope !== policy?.scope)
    return { kind: 'refused', refusal: { code: 'check-missing' } };
  const hasAuthors = (caches.identity?.featureLevel ?? 0) >= correctionsLevel;
  const own = hasAuthors ? Uint8Array.of(...withoutAuthor, ...encodeUtf8(principal)) : withoutAuthor;
  const author = present === null ? own : Uint8Array.from(table.get(policyKeys.scope(present))!);
  if (policy === null) {
    if (present === null) return { kind: 'unchanged', revision: progress.revision };
  } else {
    const bytes = writePolicy(new ByteWriter(), policy).take();
    if (present !== null && equalBytes(table.get(policyKeys.policy(present))!, bytes))
      return { kind: 'unchanged', revision: progress.revision };
    const excess = present === null ? excessOfNewPolicy(transaction.tables, caches.policies, hasAuthors ? author : null) : null;
    if (excess !== null) return { kind: 'refused', refusal: refusalAt('policy', excess) };
  }
  if (present !== null) removePolicy(table, present);
  if (policy !== null) storePolicy(table, namespace, policy, author);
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

function excessOfNewPolicy(tables: ReadTables, { heads }: PolicySet, author: Uint8Array | null): Violation | null {
  const excess = aboveLinkLimit('policiesMax', heads.length + 1);
  if (excess !== null || author === null || heads.length < linkLimits.policiesMax - linkLimits.reservedPolicies) return excess;
  const rows = tables.range('policies', { from: bytesOfBinaryString(policyKeys.scope(heads[0]!)), limit: heads.length });
  return aboveLinkLimit('policiesOfAuthorMax', rows.filter(({ value }) => equalBytes(value, author)).length + 1);
}

export function storePolicy(table: CachedTable, namespace: string, policy: Policy, author: Uint8Array = withoutAuthor): void {
  table.put(policyKeys.scope({ ...policy, namespace }), author);
  table.put(policyKeys.policy({ ...policy, namespace }), writePolicy(new ByteWriter(), policy).take());
}

export function removePolicy(table: CachedTable, head: PolicyHead): void {
  table.remove(policyKeys.scope(head));
  table.remove(policyKeys.policy(head));
}
