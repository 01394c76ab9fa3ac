import type { AttemptEvent, Drift } from '@env-cli/outbox';

import type { AuditedEvent } from '../../calls/audit/audit.ts';

/**
 * The records of a delivery that sent secrets to the target of a mirror: one for the environment, and one for each origin. A failed
 * delivery can have sent some of them.
 */
export function secretDeliveriesOf({
  mirror,
  environment,
  revision,
  outcome,
  status,
  steps,
  hasSecrets,
  secretOrigins = [],
}: AttemptEvent): AuditedEvent[] {
  const isFailed = outcome !== 'delivered' && status.state !== 'PENDING';
  if (!hasSecrets || outcome === 'withdrawn' || (steps === 0 && !isFailed)) return [];
  const event: AuditedEvent = {
    verb: 'deliver',
    namespace: mirror.namespace,
    environments: [environment],
    object: `mirror ${mirror.definition.name}`,
    revision,
    ...(outcome === 'delivered' ? { outcome: 'allowed' } : { outcome: 'failed', reason: status.state }),
  };
  const object = `mirror ${mirror.definition.name} through ${environment}`;
  return [event, ...secretOrigins.map((origin) => ({ ...event, environments: [origin], object, revision: 0 }))];
}

/** One record for each variable, because the audit log merges events with several variables and can then drop their names. */
export function driftRecordsOf({ mirror, environment, revision }: AttemptEvent, { variables, repaired }: Drift): AuditedEvent[] {
  const event: AuditedEvent = {
    verb: repaired ? 'repair' : 'drift',
    namespace: mirror.namespace,
    environments: [environment],
    object: `mirror ${mirror.definition.name}`,
    revision,
    outcome: 'allowed',
  };
  return variables.length === 0 ? [event] : variables.map((name) => ({ ...event, variables: [name] }));
}
