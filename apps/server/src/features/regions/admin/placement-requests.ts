import { durationMs } from '@bufbuild/protobuf/wkt';
import type { PlacementRequest } from '@env-cli/federation';
import type { Scope } from '@env-cli/regions';
import type { RegionsSetPlacementRequest } from '@env-cli/wire';

import { invalid } from '../../../calls/errors/refusal.ts';
import { namePrefix, namespaceOf } from '../../../calls/requests/requested-names.ts';

export function scopeOf(request: Scope): Scope {
  if (!request.prefix.endsWith('/')) throw invalid('prefix', 'must end with /, such as payments/');
  return { namespace: namespaceOf(request), prefix: namePrefix(request.prefix, 'prefix') };
}

export function placementRequestOf(request: RegionsSetPlacementRequest): PlacementRequest {
  const { copies, copiesToAll, stay, outside, followAfter, force } = request;
  const { copyCount, slotCount, hashedHome, home, failover } = request;
  if (hashedHome && home !== '') throw invalid('home', 'must be empty with hashed_home');
  if (copiesToAll && copies !== undefined) throw invalid('copies', 'must be absent with copies_to_all');
  if (outside !== '' && outside !== 'refuse' && outside !== 'forward' && outside !== 'hide')
    throw invalid('outside', 'must be refuse, forward or hide');
  if (failover !== '' && failover !== 'automatic' && failover !== 'manual')
    throw invalid('failover', 'must be automatic or manual');
  return {
    ...scopeOf(request),
    ...(copiesToAll && { copies: 'all' }),
    ...(copies && { copies: copies.names }),
    ...(copyCount !== undefined && { copyCount }),
    ...(slotCount !== undefined && { slotCount }),
    ...((hashedHome || home !== '') && { isHomeHashed: hashedHome }),
    ...(stay && { stay: stay.names }),
    ...(outside !== '' && { outside }),
    ...(failover !== '' && { failover }),
    delays: Object.entries(followAfter).map(([region, delay]) => ({ region, ms: durationMs(delay) })),
    ...mergeOf(request),
    force,
  };
}

function mergeOf({ shared, merge }: RegionsSetPlacementRequest): Pick<PlacementRequest, 'merge'> {
  if (merge !== '' && merge !== 'variable' && merge !== 'environment') throw invalid('merge', 'must be variable or environment');
  if (merge !== '' && !shared) throw invalid('merge', 'needs a shared placement');
  return shared ? { merge: merge || 'any' } : {};
}

/** Gives a new placement the default number of copies. With one home it stays whole, so that it counts as only two placements. */
export function withDefaultCopies(request: PlacementRequest, copyCount: number | null): PlacementRequest {
  if (copyCount === null || request.merge !== undefined || request.copies !== undefined || request.copyCount !== undefined)
    return request;
  return { copyCount, ...(request.isHomeHashed !== true && { slotCount: 1 }), ...request };
}
