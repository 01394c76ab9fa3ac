import { readClusterIdentity } from '@env-cli/keyspace';
import { type CustodyChange, custodyOf } from '@env-cli/mirroring';
import type { MirrorsRetryRequest } from '@env-cli/wire';

import { invalid } from '../../../calls/errors/refusal.ts';
import type { Snapshot } from '../../../calls/reads/snapshot.ts';
import { environmentName } from '../../../calls/requests/requested-names.ts';
import { epochOfRestore } from '../../../member/bootstrap/first-entry.ts';
import { requireBindable } from './binding.ts';
import { mirrorOf } from '../status/status.ts';

/** Converts a request with `take_back`, `forget_abandoned` or `bind`. */
export function custodyChangeOf(snapshot: Snapshot, request: MirrorsRetryRequest): CustodyChange {
  if (request.bind) {
    if (request.takeBack || request.forgetAbandoned) throw invalid('bind', 'cannot be used with take_back or forget_abandoned');
    const environment = environmentName(request.environment, 'environment');
    requireBindable(snapshot.tables, mirrorOf(snapshot, request), environment);
    return { kind: 'bind', environment, isChosen: true };
  }
  if (request.environment !== '') throw invalid('environment', 'must be empty with take_back or forget_abandoned');
  if (!request.takeBack) return { kind: 'forget' };
  if (request.forgetAbandoned) throw invalid('forget_abandoned', 'cannot be used with take_back');
  const mirror = mirrorOf(snapshot, request);
  if (mirror.definition.regions === 'follow-home')
    throw invalid('take_back', 'is not possible for a mirror that follows the home: move the home with `env-cli placement move`');
  const { fencedEpoch, takenEpoch } = custodyOf(mirror);
  // The time outranks restores that the mirror has not noticed yet, and lets a later restore win.
  const known = Math.max(fencedEpoch, takenEpoch, readClusterIdentity(snapshot.tables)!.epoch);
  return { kind: 'take-back', epoch: epochOfRestore(known, Date.now(), 0) };
}
