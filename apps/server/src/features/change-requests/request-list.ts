import type { MessageInitShape } from '@bufbuild/protobuf';
import { timestampFromMs } from '@bufbuild/protobuf/wkt';
import {
  type ChangeRequest,
  isInScope,
  readNumber,
  refusalOfHome,
  requestKeys,
  requestsAfter,
  type RequestState,
  revertsIn,
} from '@env-cli/environments';
import { isSlot, placedAt } from '@env-cli/regions';
import { type ChangeRequestsListRequest, ChangeRequestsListResponseSchema, type TemporaryValueSchema } from '@env-cli/wire';

import { decodePageToken, encodePageToken, type PageScope } from '../../calls/cursors/page-token.ts';
import type { TokenIssuer } from '../../calls/cursors/token-format.ts';
import { Refused } from '../../calls/errors/refusal.ts';
import { problemOfReturn } from '../../calls/errors/request-problems.ts';
import type { Snapshot } from '../../calls/reads/snapshot.ts';
import { natural } from '../../calls/requests/integers.ts';
import { namespaceOf, scopeNames } from '../../calls/requests/requested-names.ts';
import type { Encoded } from '../../calls/requests/service-definition.ts';
import { responseOf } from '../../calls/responses/response.ts';
import { isFolder } from '../../calls/rights/demand.ts';
import { requestMessageOf } from './request-messages.ts';
import { seesRequest } from './request-rights.ts';
import { forecastReturns } from '../environments/previews/return-forecast.ts';

/** The work of one page. A row costs one step for each environment or value, and a listed request reads its environments. */
const pageStepsMax = 1_000;
const stepsPerListedTarget = 4;

interface Page {
  readonly fields: Pick<MessageInitShape<typeof ChangeRequestsListResponseSchema>, 'requests' | 'temporaryValues'>;
  /** Null on the last page. */
  readonly after: string | null;
}

/** Creates the response to `ChangeRequests.List`. */
export function respondToList(
  snapshot: Snapshot,
  state: RequestState,
  request: ChangeRequestsListRequest,
  issuer: TokenIssuer,
): Encoded {
  const { tables, header } = snapshot;
  const { closed, afterVersion, temporaryValues, pageToken } = request;
  const [namespace, names] = [namespaceOf(request), scopeNames(request.scope, 'scope')];
  requireHome(state, namespace, names);
  const scope: PageScope = {
    method: 'ChangeRequests.List',
    request: [namespace, names, `${closed} ${afterVersion} ${temporaryValues}`],
  };
  const start = pageToken === '' ? '' : decodePageToken(issuer, scope, pageToken).after;
  const { fields, after } = temporaryValues
    ? pageOfValues(snapshot, request, start)
    : pageOfRequests(snapshot, state, request, start);
  return responseOf(ChangeRequestsListResponseSchema, header, {
    ...fields,
    nextPageToken: after === null ? '' : encodePageToken(issuer, scope, { revision: 0, after }),
    version: BigInt(readNumber(tables, requestKeys.version)),
    forgottenVersion: BigInt(readNumber(tables, requestKeys.forgottenVersion)),
  });
}

/** An empty list at a copy would look as if nothing were waiting. A folder of a spread placement has several homes. */
function requireHome({ federation }: RequestState, namespace: string, scope: string): void {
  const placed = federation && placedAt(federation, namespace, scope);
  const refusal =
    placed === null || (isFolder(scope) && isSlot(placed.placement)) ? null : refusalOfHome(federation!, namespace, scope);
  if (refusal !== null) throw new Refused(refusal);
}

function pageOfRequests(
  { tables, rights }: Snapshot,
  state: RequestState,
  request: ChangeRequestsListRequest,
  start: string,
): Page {
  const [namespace, afterVersion] = [namespaceOf(request), natural(request.afterVersion, 'after_version')];
  const requests: ReturnType<typeof requestMessageOf>[] = [];
  if (afterVersion >= readNumber(tables, requestKeys.version)) return { fields: {}, after: null };
  const open = requestsAfter(tables, 'open', Number(start));
  let steps = 0;
  for (const each of request.closed ? merged(open, requestsAfter(tables, 'closed', Number(start))) : open) {
    const isSelected = each.targets.some(({ environment }) => isInScope(request.scope, environment));
    const isListed = isSelected && each.namespace === namespace && each.version > afterVersion && seesRequest(rights, each);
    if (isListed) requests.push(requestMessageOf(state, rights, each));
    steps += each.targets.length * (isListed ? stepsPerListedTarget : 1) + Math.floor(each.pins.length / 16);
    if (steps >= pageStepsMax) return { fields: { requests }, after: String(each.number) };
  }
  return { fields: { requests }, after: null };
}

function* merged(one: Iterator<ChangeRequest, undefined>, other: Iterator<ChangeRequest, undefined>): Generator<ChangeRequest> {
  let [a, b] = [one.next().value, other.next().value];
  while (a !== undefined || b !== undefined) {
    const isFirst = b === undefined || (a !== undefined && a.number < b.number);
    yield isFirst ? a! : b!;
    if (isFirst) a = one.next().value;
    else b = other.next().value;
  }
}

function pageOfValues(snapshot: Snapshot, request: ChangeRequestsListRequest, start: string): Page {
  const { tables, rights } = snapshot;
  const namespace = namespaceOf(request);
  const temporaryValues: MessageInitShape<typeof TemporaryValueSchema>[] = [];
  let steps = 0;
  // The page token contains a name, so the page reads only names that the caller may read.
  for (const { environment, reverts } of revertsIn(tables, { namespace, scope: request.scope }, start)) {
    if (!rights.allows('read', { namespace, name: environment })) continue;
    const forecast = request.scope === environment ? forecastOf(snapshot, namespace, environment) : null;
    for (const { variable, endMs, principal, previous, obstacle } of reverts) {
      const found = forecast?.has(variable) ? forecast.get(variable) : obstacle;
      const problem = found ? problemOfReturn(found) : '';
      const state = { removes: previous === null, problem, refused: obstacle !== undefined && problem !== '' };
      temporaryValues.push({ environment, variable, endTime: timestampFromMs(endMs), principal, ...state });
    }
    steps += reverts.length;
    if (steps >= pageStepsMax) return { fields: { temporaryValues }, after: environment };
  }
  return { fields: { temporaryValues }, after: null };
}

/** Null if this member cannot open a value. The list must not fail because of that. */
function forecastOf(snapshot: Snapshot, namespace: string, environment: string): ReturnType<typeof forecastReturns> | null {
  try {
    return forecastReturns(snapshot, { namespace, environment });
  } catch (error) {
    if (error instanceof Refused) return null;
    throw error;
  }
}
