import { canJoin, type Federation, overlapping, ownRegion, type Scope, standingOf } from '@env-cli/regions';

import type { LocalRegion } from '../local-region.ts';
import type { RequestOf, ResponseOf } from '../messages.ts';
import { hasOwnNames } from '../pages.ts';
import type { Received } from '../ports.ts';
import { RegionError } from '../region-error.ts';
import { acceptReservation } from '../reservations.ts';
import { admitRegion } from './admission.ts';

/** Returns no names of environments, because the caller has no rights in this region. */
export async function serveCheck(
  local: LocalRegion,
  { peer, body }: Received<RequestOf<'check'>>,
  signal: AbortSignal,
): Promise<ResponseOf<'check'>> {
  const state = await local.federation('strong');
  const federation = isPartOf(state, body.federation) ? admitRegion(state, body, peer) : null;
  if (federation === null) requireFree(state);
  const taken: ResponseOf<'check'>['taken'][number][] = [];
  for (const scope of body.scopes) {
    const by = await takenBy(local, federation, scope);
    if (by !== null) taken.push({ ...scope, by });
    else if (federation !== null && body.reservation !== undefined) {
      const reservation = { id: body.reservation, ...scope, homeName: peer.name };
      if (!(await acceptReservation(local, reservation, signal))) taken.push({ ...scope, by: 'environments' });
    }
  }
  return { taken };
}

async function takenBy(
  local: LocalRegion,
  federation: Federation | null,
  scope: Scope,
): Promise<'placement' | 'environments' | null> {
  if (federation !== null && overlapping(federation, scope) !== null) return 'placement';
  return (await hasOwnNames(local, scope)) ? 'environments' : null;
}

/** The operator of this region has agreed by configuring a certificate of the same CA. Joining shares and deletes no environment. */
export async function serveJoin(local: LocalRegion, { peer, body }: Received<RequestOf<'join'>>): Promise<ResponseOf<'join'>> {
  let state = await local.federation('strong');
  if (isPartOf(state, body.federation)) {
    admitRegion(state, body, peer);
    // This region can have been removed while it was cut off.
    await local.learn(body.directory, peer);
    state = await local.federation('any');
    if (isPartOf(state, body.federation)) return { region: ownRegion(state!) };
  }
  requireFree(state);
  const region = local.newRecord(body.directory.regions);
  await local.change({ kind: 'join', federation: body.federation, region, directory: body.directory });
  local.ports.report({ kind: 'joined', region: peer.name });
  return { region };
}

function isPartOf(federation: Federation | null, id: string): boolean {
  return federation?.id === id && standingOf(federation) !== 'removed';
}

function requireFree(federation: Federation | null): void {
  if (federation === null || canJoin(federation)) return;
  const problem =
    standingOf(federation) === 'removed'
      ? 'still deletes the copies from before its removal. Try again later'
      : 'belongs to another federation, or has placements of its own. Run `env-cli region add` in that region instead';
  throw RegionError.withNextStep('not-ready', `the region ${federation.name} ${problem}`);
}
