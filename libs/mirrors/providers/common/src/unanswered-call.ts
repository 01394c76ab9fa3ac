import type { HttpError, HttpFailure } from '@env-cli/http';
import type { FailureClass } from '@env-cli/mirroring';
import { TargetError } from '@env-cli/outbox';

const classByFailure = {
  'name-lookup': 'connection-lost',
  connection: 'connection-lost',
  proxy: 'connection-lost',
  'too-large': 'connection-lost',
  // Certificates are replaced while a member runs, so a later attempt can succeed.
  'untrusted-server': 'unavailable',
  'client-certificate': 'unavailable',
  tls: 'unavailable',
  timeout: 'timed-out',
  aborted: 'timed-out',
} as const satisfies Record<HttpFailure, FailureClass>;

/** The error of a mirror for an HTTP call without a response. `doing` names the call. */
export function unansweredCall({ failure, message }: HttpError, doing: string): TargetError {
  return new TargetError(classByFailure[failure], `${doing}: ${message}`);
}
