import { EnvCliError, noDetails } from '../errors/error.ts';
import { isRevoked, isUnavailable } from '../live/failure-rule.ts';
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

/** The error of a call that no region has served. It is a refusal of the credential only if all regions with the names refused it. */
export function errorOfAll(errors: ReadonlyMap<string, EnvCliError>): EnvCliError {
  const all = [...errors.values()];
  const concerned = all.filter(({ details }) => details.metadata['cause'] !== 'not-placed');
  if (all.length === 1 || concerned.every(isRevoked)) return concerned[0] ?? all[0]!;
  const causes = [...errors].map(([region, { message }]) => `${region}: ${message.replace(/\.$/, '')}`);
  return new EnvCliError({
    reason: all.some(({ reason }) => reason === 'HOME_UNREACHED') ? 'HOME_UNREACHED' : 'UNREACHABLE',
    message: `no region can serve the call (${causes.join('; ')})`,
    details: { ...noDetails, metadata: { cause: 'regions' } },
    cause: new AggregateError(all),
    next: 'Try again, or use one region alone, which can have an older state: `router.client(NAME)`, or its own --context.',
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
