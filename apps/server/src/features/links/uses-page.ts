import { linkLists, list, readDue, readLinkList } from '@env-cli/environments';
import { type UsesRequest, UsesResponseSchema } from '@env-cli/wire';

import { decodePageToken, encodePageToken, type PageScope } from '../../calls/cursors/page-token.ts';
import type { TokenIssuer } from '../../calls/cursors/token-format.ts';
import { invalid, Refused } from '../../calls/errors/refusal.ts';
import { pageScan, PageWork } from '../../calls/reads/page-work.ts';
import type { Snapshot } from '../../calls/reads/snapshot.ts';
import { pageSize } from '../../calls/requests/integers.ts';
import { environmentName, namespaceOf, variableName } from '../../calls/requests/requested-names.ts';
import type { Encoded } from '../../calls/requests/service-definition.ts';
import { responseOf } from '../../calls/responses/response.ts';
import { seesDependents } from '../../calls/rights/shown-refusal.ts';
import { openPosition, sealPosition } from './sealed-position.ts';
import { UseFinder } from './use-finder.ts';

const usesSize = { default: 100, max: 1_000 } as const;

/** Creates the response to `Uses`. */
export function respondToUses(snapshot: Snapshot, request: UsesRequest, issuer: TokenIssuer): Encoded {
  const { tables, rights } = snapshot;
  const { variable, copies, contained, pageToken, options } = request;
  const [namespace, source] = [namespaceOf(request), environmentName(request.name, 'name')];
  if ((options?.revision ?? 0n) !== 0n) throw invalid('options.revision', 'must be 0: uses have no history');
  if (variable !== '') variableName(variable, 'variable');
  else if (copies) throw invalid('variable', 'is required to find copies');
  if (contained && !copies) throw invalid('contained', 'needs copies');
  const size = pageSize(request.pageSize, usesSize.default, usesSize.max);
  const scope: PageScope = {
    method: 'Environments.Uses',
    request: [namespace, source, variable, String(copies), ...(contained ? ['contained'] : [])],
  };
  let after = pageToken === '' ? '' : openPosition(tables, decodePageToken(issuer, scope, pageToken).after);

  const index = linkLists.dependents(namespace, source);
  const dependents = readLinkList(tables, index, after, size + 1);
  const searched = copies ? revealedAfter(snapshot, namespace, after) : { names: [], next: null };
  // Beyond the end of one list, the other one could pass names that the first has not returned yet.
  const [end = null] = [dependents[size] ?? null, searched.next].filter((name) => name !== null).toSorted();
  const names = [...new Set([...dependents, ...searched.names])].filter((name) => end === null || name <= end).toSorted();

  const work = new PageWork();
  const finder = new UseFinder(snapshot, { namespace, source, variable, copies, contained }, work);
  const linked = new Set(dependents);
  const uses = pageToken === '' ? finder.ofSource() : [];
  const seesAll = seesDependents(rights, { namespace, name: source });
  let [hidden, next] = [0, end];
  for (const name of names) {
    if (uses.length >= size || work.isUsedUp) {
      next = after;
      break;
    }
    const found = finder.of(name, linked.has(name));
    if (seesAll || rights.allows('list', { namespace, name })) uses.push(...found);
    else hidden += found.length;
    after = name;
  }
  return responseOf(UsesResponseSchema, snapshot.header, {
    uses,
    hidden,
    nextPageToken: next === null ? '' : encodePageToken(issuer, scope, { revision: 0, after: sealPosition(tables, next) }),
    pendingRevision: BigInt(readDue(tables, index)?.sinceRevision ?? 0),
  });
}

/** The next environments in which the caller may search for copies. */
function revealedAfter({ tables, rights }: Snapshot, namespace: string, after: string): { names: string[]; next: string | null } {
  const ranges = rights.rangesOf('reveal', { namespace, name: '' });
  const page = list(tables, { ...pageScan, namespace, ranges, after: after || null });
  if (page.kind === 'refused') throw new Refused(page.refusal);
  return { names: page.environments.map(({ name }) => name), next: page.next };
}
