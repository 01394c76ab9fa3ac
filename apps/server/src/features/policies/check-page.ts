import { isInScope, list, type SchemaPolicy, PolicySet } from '@env-cli/environments';
import { type PoliciesCheckRequest, PoliciesCheckResponseSchema } from '@env-cli/wire';

import { decodePageToken, encodePageToken, type PageScope } from '../../calls/cursors/page-token.ts';
import type { TokenIssuer } from '../../calls/cursors/token-format.ts';
import { invalid, Refused } from '../../calls/errors/refusal.ts';
import { pageScan, PageWork } from '../../calls/reads/page-work.ts';
import type { Snapshot } from '../../calls/reads/snapshot.ts';
import { namePrefix, namespaceOf, scopeNames } from '../../calls/requests/requested-names.ts';
import type { Encoded } from '../../calls/requests/service-definition.ts';
import { responseOf } from '../../calls/responses/response.ts';
import { isFolder } from '../../calls/rights/demand.ts';
import { requireFreePolicyName } from '../../calls/rights/policy-demands.ts';
import { EnvironmentCheck } from './environment-check.ts';
import { hiddenDependentFindings } from './link-findings.ts';

/**
 * Creates the response to `Policies.Check`. One environment can have seconds of work, so a page can end within it. A position consists
 * of the last finished environment, and then the environment, policy and variable of the last step.
 */
export function respondToCheck(
  snapshot: Snapshot,
  request: PoliciesCheckRequest,
  candidate: SchemaPolicy | null,
  issuer: TokenIssuer,
  remotePrefixes: string[],
): Encoded {
  const { tables, rights, header } = snapshot;
  const [namespace, names] = [namespaceOf(request), scopeNames(request.scope, 'scope')];
  if ((request.options?.revision ?? 0n) !== 0n) throw invalid('options.revision', 'must be 0: policies have no history');
  const policies = new PolicySet(tables);
  if (candidate !== null)
    requireFreePolicyName(rights, namespace, policies.find(namespace, candidate.name, candidate.scope)?.scope ?? null);
  const scope: PageScope = { method: 'Policies.Check', request: [namespace, names, candidate?.name ?? ''] };
  const [after = '', begun = '', policy = '', variable = ''] =
    request.pageToken === '' ? [] : decodePageToken(issuer, scope, request.pageToken).after.split(' ');
  const page = list(tables, {
    ...pageScan,
    namespace,
    ranges: isFolder(names) ? rights.rangesOf('read', { namespace, name: names }) : [{ names, isPrefix: false }],
    accepts: (name) => isInScope(candidate?.scope ?? '', name),
    after: namePrefix(after, 'page_token') || null,
  });
  if (page.kind === 'refused') throw new Refused(page.refusal);

  const work = new PageWork();
  const check = new EnvironmentCheck(snapshot, { namespace, policies, candidate, work, nowMs: Date.now() });
  const respond = (checked: number, next: string | null): Encoded =>
    responseOf(PoliciesCheckResponseSchema, header, {
      findings: check.findings,
      doubts: check.doubts,
      remotePrefixes,
      checked,
      nextPageToken: next === null ? '' : encodePageToken(issuer, scope, { revision: 0, after: next }),
    });
  for (const [at, environment] of page.environments.entries()) {
    const finished = page.environments[at - 1]?.name ?? after;
    if (work.isUsedUp) return respond(at, finished);
    for (const step of check.steps(environment, environment.name === begun ? { policy, variable } : null))
      if (work.isUsedUp) return respond(at, [finished, environment.name, step.policy, step.variable].join(' '));
  }
  if (page.next === null && candidate === null) check.findings.push(...hiddenDependentFindings(snapshot, namespace, names));
  return respond(page.environments.length, page.next);
}
