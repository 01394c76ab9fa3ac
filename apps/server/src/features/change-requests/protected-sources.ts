import { setImmediate } from 'node:timers/promises';

import { isInScope, linkLists, PolicySet, type Protection, readLinkList, readSources, strengthOf } from '@env-cli/environments';

import type { CallContext } from '../../calls/admission/call-context.ts';
import { Refused } from '../../calls/errors/refusal.ts';
import type { Reads } from '../../calls/reads/reads.ts';

/** Dependents in one read. */
const pageNamesMax = 500;

/**
 * Refuses new protections for a dependent whose source needs fewer approvals. Apply enforces this rule when it resolves, so the search only
 * saves the administrator from writes that are refused later.
 */
export async function requireProtectedSources(
  reads: Reads,
  context: CallContext,
  namespace: string,
  put: readonly Protection[],
): Promise<void> {
  for (const { scope } of put.filter(({ isSelfApproved }) => !isSelfApproved))
    for (let after: string | undefined = ''; after !== undefined; await setImmediate()) {
      const start: string = after;
      after = await reads.readLocal(context, { freshness: { kind: 'any' }, appliedIndex: 0 }, ({ tables }) => {
        const policies = new PolicySet(tables);
        const strength = (name: string): number =>
          strengthOf([
            ...policies.protectionsOf(tables, namespace, name).filter((each) => !put.some((other) => other.scope === each.scope)),
            ...put.filter((each) => isInScope(each.scope, name)),
          ]);
        const names = readLinkList(tables, linkLists.linked(namespace, scope), start, pageNamesMax);
        for (const environment of names.filter((name) => isInScope(scope, name))) {
          const source = readSources(tables, namespace, environment).find((name) => strength(name) < strength(environment));
          if (source !== undefined) throw new Refused({ code: 'protection-of-dependent', environment, source });
        }
        return names.length < pageNamesMax ? undefined : names.at(-1);
      });
    }
}
