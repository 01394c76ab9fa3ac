import { type ReadTables, trackedRequestsLevel } from '@env-cli/keyspace';
import { type Federation, hasMovedSince } from '@env-cli/regions';
import { ByteWriter, equalBytes, sha256 } from '@env-cli/support';

import type { StateCaches } from '../apply/state-caches.ts';
import type { Condition } from '../commands/operation.ts';
import { approvalsFor, canApprove, type Person, type Protection, writeProtection } from '../protections/protection.ts';
import { refusalOfHome } from '../regions/region-rules.ts';
import type { Refusal } from '../results/command-refusal.ts';
import { firstFailedCondition } from '../writes/conditions.ts';
import type { ChangeRequest, Obstacle } from './change-request.ts';
import type { PinnedRequest } from './pinned-requests.ts';
import { requestLimits } from './request-limits.ts';

/** A state, and the time on the clock of the leader. */
export interface RequestState extends Pick<StateCaches, 'policies' | 'federation' | 'identity'> {
  readonly tables: ReadTables;
  readonly nowMs: number;
}

export function tracksRequests({ identity }: Pick<RequestState, 'identity'>): boolean {
  return (identity?.featureLevel ?? 0) >= trackedRequestsLevel;
}

/** The protections of the environments that a request changes. */
export function protectionsOfRequest(
  { tables, policies }: Pick<RequestState, 'tables' | 'policies'>,
  { namespace, targets }: Pick<ChangeRequest, 'namespace' | 'targets'>,
): Protection[] {
  const changed = targets.filter(({ actions }) => actions.length > 0);
  return [...new Set(changed.flatMap(({ environment }) => policies.protectionsOf(tables, namespace, environment)))];
}

export function hashOfProtections(protections: readonly Protection[]): Uint8Array {
  return sha256(protections.reduce(writeProtection, new ByteWriter()).take());
}

/** The protections that lack approvals, each with their number. */
export function lackingApprovals(
  protections: readonly Protection[],
  { author, approvals }: Pick<ChangeRequest, 'author' | 'approvals'>,
): { readonly protection: Protection; readonly count: number }[] {
  return protections
    .map((protection) => ({
      protection,
      count: approvalsFor(protection, author) - approvals.filter((each) => canApprove(protection, author, each)).length,
    }))
    .filter(({ count }) => count > 0);
}

export function expireMsOf({ runMs, submittedMs }: Pick<ChangeRequest, 'runMs' | 'submittedMs'>): number {
  return runMs > 0 ? runMs + requestLimits.lateMsMax : submittedMs + requestLimits.waitMsMax;
}

/** An environment of the request that has had another home since the submission. That home can have accepted any change. */
export function movedTargetOf(federation: Federation | null, request: PinnedRequest): string | undefined {
  const { namespace, targets, federationVersion } = request;
  return targets
    .map(({ environment }) => environment)
    .find(
      (name) =>
        federation !== null &&
        (hasMovedSince(federation, federationVersion, namespace, name) || refusalOfHome(federation, namespace, name) !== null),
    );
}

/** Why an open request is outdated, or null. */
export function obstacleOf(state: RequestState, request: ChangeRequest): Obstacle | null {
  const ofRules = obstacleOfRules(state, request);
  if (ofRules?.code === 'moved') return ofRules;
  if (request.outdated !== undefined) return request.outdated.obstacle;
  if (state.nowMs >= expireMsOf(request)) return obstacle(request.runMs > 0 ? 'late' : 'expired');
  if (ofRules !== null) return ofRules;
  const pin = firstFailedCondition(state.tables, request.namespace, request.pins, state.identity!.hashKey);
  return pin === undefined ? null : obstacleOfPin(request, pin);
}

/** Whether a request has another home or other protections than at its submission. */
export function obstacleOfRules(state: Omit<RequestState, 'nowMs'>, request: PinnedRequest): Obstacle | null {
  const moved = obstacleOfHome(state.federation, request);
  if (moved !== null) return moved;
  const isSame = equalBytes(hashOfProtections(protectionsOfRequest(state, request)), request.protectionsHash);
  return isSame ? null : obstacle('protections-changed');
}

export function obstacleOfHome(federation: Federation | null, request: PinnedRequest): Obstacle | null {
  const moved = movedTargetOf(federation, request);
  return moved === undefined ? null : obstacle('moved', moved);
}

export function obstacleOfPin({ targets }: PinnedRequest, pin: Condition): Obstacle {
  const code = targets.some(({ environment }) => environment === pin.environment) ? 'condition-failed' : 'inherited-changed';
  return obstacle(code, pin.environment, 'variable' in pin ? pin.variable : '');
}

export function obstacle(code: string, environment = '', variable = ''): Obstacle {
  return { code, environment, variable };
}

export function obstacleIn(refusal: Refusal): Obstacle {
  return obstacle(
    refusal.code,
    'environment' in refusal ? refusal.environment : '',
    'variable' in refusal ? refusal.variable : '',
  );
}

/** Why a person cannot approve a request, apart from the access rules. */
export function refusalOfApproval(state: RequestState, request: ChangeRequest, approver: Person): Refusal | null {
  const { number, author, closure } = request;
  if (closure !== null) return { code: 'request-closed', number, state: closure.kind };
  const found = obstacleOf(state, request);
  if (found !== null) return refusalOfOutdated(number, found);
  const protections = protectionsOfRequest(state, request);
  return protections.some((each) => canApprove(each, author, approver))
    ? null
    : { code: 'not-approver', number, isAuthor: approver.principal === author.principal, isProtected: protections.length > 0 };
}

export function refusalOfOutdated(number: number, found: Obstacle): Refusal {
  // An approver can read the targets, but possibly not their parents.
  const { code, environment, variable } = found.code === 'inherited-changed' ? obstacle(found.code) : found;
  return { code: 'request-outdated', number, obstacle: code, environment, variable };
}
