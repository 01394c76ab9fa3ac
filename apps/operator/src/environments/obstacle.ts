import { EnvCliError } from '@env-cli/client';
import { fails, type Finding, isBelowNamespace, unknown } from '@env-cli/delivering';

/** An expected failure, which the status of an object shows. */
export class Obstacle extends Error {
  readonly finding: Finding;

  constructor(finding: Finding) {
    super(finding.message);
    this.finding = finding;
  }
}

export const clusterChanged: Finding = unknown(
  'ClusterChanged',
  'The cluster has another id than the Store recorded, so nothing is delivered. See the status of the Store.',
);

/** The text is fixed, because each new text costs a write for each object. */
export const unreachable: Finding = unknown(
  'ClusterUnreachable',
  'The cluster does not respond. See the status of the Store and the log of the operator.',
);

/** After these errors, a second attempt reads a newer state. */
const raceReasons = new Set(['CONDITION_FAILED', 'RIGHTS_CHANGED', 'CLIENT_CLOSED', 'EPOCH_CHANGED', 'CHECK_OUTDATED']);

/** Describes a failed read or write. Throws errors that only need another attempt. Errors of the cluster contain no secrets. */
export function findingOf(error: unknown, call: 'read' | 'write'): Finding {
  if (error instanceof Obstacle) return error.finding;
  if (!(error instanceof EnvCliError) || raceReasons.has(error.reason)) throw error;
  if (error.reason === 'TOKEN_FOREIGN') return clusterChanged;
  if (['UNAVAILABLE', 'DEADLINE_EXCEEDED', 'UNKNOWN', 'CANCELLED'].includes(error.code)) return unreachable;
  const reason = ['PERMISSION_DENIED', 'UNAUTHENTICATED'].includes(error.code) ? 'AccessDenied' : 'Refused';
  return (call === 'read' ? unknown : fails)(reason, `The cluster refused a ${call} (${error.reason}): ${error.message}`);
}

/** The declaration of another object can end these refusals. */
const pendingReasons = new Set(['LINK_NOT_GRANTED', 'REFERENCE_MISSING']);

/** Like {@link findingOf}. `namespace` is null if the write had the rights of the object, so that the cluster has hidden other names. */
export function declarationFindingOf(error: unknown, namespace: string | null): Finding {
  const finding = findingOf(error, 'write');
  if (!(error instanceof EnvCliError)) return finding;
  const { dependent, environment = '' } = error.details.metadata;
  if (namespace !== null && dependent === 'true' && !isBelowNamespace(environment, namespace))
    return fails(
      'Refused',
      `The cluster refused a write (${error.reason}), because it would break a dependent outside of ${namespace}/. Ask an administrator to run 'env-cli uses'.`,
    );
  return pendingReasons.has(error.reason) ? { ...finding, reason: 'LinkPending' } : finding;
}
