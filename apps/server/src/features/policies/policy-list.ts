import { isInScope, isSchemaHead, type SchemaPolicy, PolicySet } from '@env-cli/environments';
import { type PoliciesListRequest, PoliciesListResponseSchema } from '@env-cli/wire';

import { decodePageToken, encodePageToken, type PageScope } from '../../calls/cursors/page-token.ts';
import type { TokenIssuer } from '../../calls/cursors/token-format.ts';
import { invalid } from '../../calls/errors/refusal.ts';
import { PageWork } from '../../calls/reads/page-work.ts';
import type { Snapshot } from '../../calls/reads/snapshot.ts';
import { environmentName, namespaceOf } from '../../calls/requests/requested-names.ts';
import type { Encoded } from '../../calls/requests/service-definition.ts';
import { responseOf } from '../../calls/responses/response.ts';
import { forScope } from '../../calls/rights/demand.ts';
import { seesScope } from '../../calls/rights/policy-demands.ts';
import { policyMessageOf, stepsOfPolicy } from './policy-messages.ts';

/** This many policies of the largest size fit into a response. */
const pagePoliciesMax = 40;

/** Creates the response to `Policies.List`. */
export function respondToList({ tables, rights, header }: Snapshot, request: PoliciesListRequest, issuer: TokenIssuer): Encoded {
  const [namespace, { name, environment, pageToken, options }] = [namespaceOf(request), request];
  if ((options?.revision ?? 0n) !== 0n) throw invalid('options.revision', 'must be 0: policies have no history');
  if (environment !== '') environmentName(environment, 'environment');
  const scope: PageScope = { method: 'Policies.List', request: [namespace, name, environment] };
  const after = pageToken === '' ? '' : decodePageToken(issuer, scope, pageToken).after;
  const stored = new PolicySet(tables);
  const heads = stored.heads
    .filter(isSchemaHead)
    .filter((head) => head.namespace === namespace && positionOf(head) > after && (name === '' || head.name === name))
    .filter((head) => (environment === '' || isInScope(head.scope, environment)) && seesScope(rights, namespace, head.scope));
  const work = new PageWork();
  const page: SchemaPolicy[] = [];
  for (const head of heads.slice(0, pagePoliciesMax)) {
    const policy = stored.schema(tables, head);
    // A policy for several teams can name environments of each.
    const seesAll = rights.allowsAll(() => [forScope('read', namespace, policy.scope)]);
    page.push({ ...policy, partial: policy.partial.filter((each) => seesAll || seesScope(rights, namespace, each)) });
    work.steps += stepsOfPolicy(policy);
    if (work.isUsedUp) break;
  }
  return responseOf(PoliciesListResponseSchema, header, {
    policies: page.map(policyMessageOf),
    nextPageToken:
      page.length < heads.length ? encodePageToken(issuer, scope, { revision: 0, after: positionOf(page.at(-1)!) }) : '',
  });
}

/** Two regions can have chosen the same name. */
function positionOf({ name, scope }: Pick<SchemaPolicy, 'name' | 'scope'>): string {
  return `${name} ${scope}`;
}
