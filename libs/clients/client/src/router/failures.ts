import { EnvCliError, noDetails } from '../errors/error.ts';
import { isRevoked, isUnavailable } from '../live/failure-rule.ts';
import { notRejoined } from '../live/history-guard.ts';
import { historyProblemOf } from '../live/history.ts';
import type { Scope } from './region-link.ts';

/** `names`: the region cannot serve this call. `region`: it is not healthy. `final`: no other region may get the call. */
export type Failure = 'names' | 'region' | 'final';

const unfitReasons: ReadonlySet<string> = new Set(['CERTIFICATE_REFUSED', 'EARLIER_VERSION', 'REGION_NOT_READY']);

/** `hasServed`: the region has accepted the credential for these names before, so that its refusal is a revocation. */
export function failureOf(error: EnvCliError, hasServed: boolean): Failure {
  if (error.outcomeUnknown) return 'final';
  if (isRevoked(error) && hasServed) return 'final';
  if (error.reason === 'NOT_HOME' || error.reason === 'ACCESS_DENIED') return 'names';
  const isUnfit = isRevoked(error) || error.code === 'UNAUTHENTICATED' || unfitReasons.has(error.reason);
  return isUnfit || isUnavailable(error) ? 'region' : 'final';
}

/** The error of a call that no region has served. It is a refusal of the credential only if no region with the names can still accept it. */
export function errorOfAll(errors: ReadonlyMap<string, EnvCliError>): EnvCliError {
  const all = [...errors.values()];
  const concerned = all.filter(({ details }) => details.metadata['cause'] !== 'not-placed');
  if (all.length === 1 || concerned.every(isRevoked)) return concerned[0] ?? all[0]!;
  const revocation = concerned.find(isDeliberate);
  if (revocation !== undefined && concerned.every((error) => isRevoked(error) || historyProblemOf(error) === 'lost-access'))
    return revocation;
  const causes = [...errors].map(([region, { message }]) => `${region}: ${message.replace(/\.$/, '')}`);
  return new EnvCliError({
    reason: all.some(({ reason }) => reason === 'HOME_UNREACHED') ? 'HOME_UNREACHED' : 'UNREACHABLE',
    message: `no region can serve the call (${causes.join('; ')})`,
    details: { ...noDetails, metadata: all.map(historyMetadataOf).find(Boolean) ?? { cause: 'regions' } },
    cause: new AggregateError(all),
    next: 'Try again, or use one region alone, which can have an older state: `router.client(NAME)`, or its own --context.',
  });
}

/** Whether an administrator has caused a refusal. A member names its cluster if it has perhaps never known the credential. */
function isDeliberate(error: EnvCliError): boolean {
  return isRevoked(error) && error.reason !== 'ACCESS_DENIED' && error.details.metadata['cluster_id'] === undefined;
}

/** Present if a restore or a new cluster has caused an outage. Programs log each such cause once. */
export function historyMetadataOf({ reason, details: { metadata } }: EnvCliError): Readonly<Record<string, string>> | undefined {
  if (reason === 'REGION_NOT_READY') return notRejoined('').details.metadata;
  return metadata['history'] === undefined ? undefined : metadata;
}

/** The outage of one region, which {@link historyMetadataOf} explains. */
export function inRegion(region: string, error: EnvCliError): EnvCliError {
  const details = { ...noDetails, metadata: historyMetadataOf(error) ?? {} };
  return new EnvCliError({
    reason: 'UNREACHABLE',
    message: `${region}: ${error.message}`,
    details,
    next: error.next,
    cause: error,
  });
}

export function notPlaced({ name, isPrefix }: Scope): EnvCliError {
  return new EnvCliError({
    reason: 'NOT_HOME',
    message: `no placement of this region contains ${name}${isPrefix ? '*' : ''}`,
    details: { ...noDetails, metadata: { cause: 'not-placed' } },
    next: 'Put the region that has these names first, or create a placement.',
  });
}
