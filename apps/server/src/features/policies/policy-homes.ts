import { type SchemaPolicy, PolicySet, problemOfScope } from '@env-cli/environments';
import { orError, RegionError, requestOf } from '@env-cli/federation';
import type { ReadTables } from '@env-cli/keyspace';
import {
  boundShape,
  type Federation,
  isHome,
  lacksPolicies,
  ownerOfScope,
  type Placed,
  placedById,
  type Region,
} from '@env-cli/regions';

import type { CallContext } from '../../calls/admission/call-context.ts';
import { invalid, Refused } from '../../calls/errors/refusal.ts';
import type { ForwardedCall } from '../../calls/leader-calls.ts';
import { type KnownFederation, waitEndOf } from '../../calls/reads/known-federation.ts';
import { homeOf, homeUnreached, requireForwardable, requireRejoined } from '../../calls/regions/placed-names.ts';
import { type Hop, isLeaderless, type RegionCalls } from '../../calls/regions/region-calls.ts';
import type { Encoded } from '../../calls/requests/service-definition.ts';
import { quickSurvey } from '../regions/status/federation-view.ts';

export interface PolicyChange {
  readonly namespace: string;
  readonly name: string;
  /** Null deletes the policy. */
  readonly policy: SchemaPolicy | null;
  /** Absent unless another region has forwarded the call. */
  readonly hop?: Hop | undefined;
}

/** A placement whose home is another region. */
interface RemoteOwner extends Placed {
  readonly federation: Federation;
  readonly scope: string;
}

/** The scope of the policy that a change replaces, and its placement if another region must execute it. Throws `Refused`. */
export function routeOfPolicy(
  tables: ReadTables,
  federation: Federation | null,
  { namespace, name, policy, hop }: PolicyChange,
): { readonly scopeBefore: string | null; readonly remote: RemoteOwner | null } {
  const ownerOf = (scope: string): Placed | null => federation && ownerOfScope(federation, namespace, scope);
  const isHere = (owner: Placed | null): boolean => owner === null || isHome(federation!, owner);
  const named = policy?.scope ?? (hop && requestOf(boundShape, hop.details));
  // Two regions can have chosen the same name.
  const scopes = new PolicySet(tables).heads
    .filter((head) => head.namespace === namespace && head.name === name)
    .map(({ scope }) => scope);
  const isPreferred = (scope: string): boolean =>
    named === undefined ? isHere(ownerOf(scope)) : ownerOf(scope)?.placement === ownerOf(named)?.placement;
  const found = scopes.find((scope) => scope === named) ?? scopes.find(isPreferred) ?? scopes[0] ?? null;
  // The sender of a deletion has checked the rights only for the scope that it names.
  const scopeBefore = policy === null ? (named ?? found) : found;
  const scope = named ?? found;
  if (federation === null || scope === null) return { scopeBefore, remote: null };
  const problem = policy && problemOfScope(federation, namespace, scope);
  if (problem !== null) throw invalid('policy.scope', problem);
  const owner = ownerOf(scope);
  if (hop !== undefined) {
    if (owner === null || !isHere(owner)) throw new Refused({ code: 'regions-changed' });
    requireForwardable(federation, [owner], hop.peer);
  }
  return { scopeBefore, remote: isHere(owner) ? null : { ...owner!, federation, scope } };
}

/** Executes a change at the home, and then waits for a while until the copy in this region has it. */
export async function forwardPolicy(
  { known, calls }: { readonly known: KnownFederation; readonly calls: RegionCalls },
  context: CallContext,
  call: ForwardedCall,
  owner: RemoteOwner,
): Promise<Encoded> {
  const { federation, placement, scope } = owner;
  const untilMs = waitEndOf(context);
  requireRejoined(federation);
  requireForwardable(federation, [owner], known.local.ports.describe());
  if (placement.tenure.start === null) throw homeUnreached(placement, 'its move has not ended', true);
  const home = homeOf(federation, placement, true);
  const response = await calls
    .forward(home, { ...call, details: scope }, context, placement.settings.stay)
    .catch((error: unknown) => {
      if (isLeaderless(error)) throw homeUnreached(placement, 'its member has no leader', true);
      if (!(error instanceof RegionError)) throw error;
      if (error.isUnsent) throw homeUnreached(placement, error.message, true);
      throw new Refused({
        code: 'outcome-unknown',
        problem: `${error.message}. The home may have changed the policy. Run the command again`,
      });
    });
  await orError(awaitPolicies(known, owner, home, untilMs));
  return response;
}

async function awaitPolicies(
  known: KnownFederation,
  { federation, placement }: RemoteOwner,
  home: Region,
  untilMs: number,
): Promise<void> {
  const { local } = known;
  await quickSurvey(local, federation, [home]);
  while (performance.now() < untilMs) {
    const { appliedCount } = local;
    const placed = placedById((await local.federation('any'))!, placement.id);
    if (placed?.holding.kind !== 'copy' || !lacksPolicies(placed.placement)) return;
    await known.advanced(appliedCount, untilMs);
  }
}
