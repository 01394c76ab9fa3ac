import type { DeclarationRecord } from './declaration.ts';
import { fails, type Finding, holds, unknown } from './finding.ts';
import type { ReplicationStatus } from './replication.ts';

interface Condition extends Finding {
  readonly type: string;
  readonly observedGeneration: number;
  readonly lastTransitionTime: string;
}

export interface EnvironmentStatus {
  readonly observedGeneration?: number;
  readonly phase?: 'Pending' | 'Running' | 'Failed' | 'Unknown';
  readonly lastSyncTime?: string;
  readonly revision?: number;
  readonly hash?: string;
  readonly declared?: DeclarationRecord;
  readonly replicationStatus?: ReplicationStatus;
  readonly conditions?: readonly Condition[];
}

/** The result of one turn for an object. */
export interface Outcome {
  readonly delivered: Finding;
  readonly restarted?: Finding;
  readonly declared?: Finding;
  readonly drifted?: Finding;
  readonly backedUp?: Finding;
  readonly replicationStatus?: ReplicationStatus;
  /** Absent if nothing was delivered. */
  readonly content?: { readonly revision: number; readonly hash: string };
  /** Absent if the record stays, null if the declaration has ended. */
  readonly record?: DeclarationRecord | null;
}

/** Objects are applied in any order, so these failures often end by themselves. `Stalled` would fail a deployment at once. */
const waitingReasons = new Set(['EnvironmentMissing', 'SourceMissing', 'LinkPending']);

/** The next status. The same outcome gives an equal status at any time, so an object at rest needs no write. */
export function nextStatus(previous: EnvironmentStatus, outcome: Outcome, generation: number, now: string): EnvironmentStatus {
  const { delivered, restarted, declared, drifted, backedUp, replicationStatus, content, record = previous.declared } = outcome;
  const halted = restarted?.reason === 'RolloutHalted' ? restarted : undefined;
  const ready = [declared, delivered, halted].find((finding) => finding && finding.status !== 'True') ?? delivered;
  const phase = phaseOf(ready);
  const flag = (isSet: boolean): Finding => (isSet ? holds(ready.reason, ready.message) : fails(ready.reason, ''));
  const findings = {
    Ready: ready,
    Reconciling: flag(phase === 'Pending' || phase === 'Unknown'),
    Stalled: flag(phase === 'Failed'),
    Delivered: delivered,
    Restarted: restarted,
    BackedUp: backedUp,
    Declared: declared ?? (record && unknown(ready.reason, '')),
    Drifted: drifted ?? (record && unknown(ready.reason, '')),
  };
  const conditions = Object.entries(findings).flatMap(([type, finding]) => {
    if (!finding) return [];
    const before = previous.conditions?.find((condition) => condition.type === type && condition.status === finding.status);
    return { type, ...finding, observedGeneration: generation, lastTransitionTime: before?.lastTransitionTime ?? now };
  });
  const { declared: _replaced, replicationStatus: _outdated, ...kept } = previous;
  const isNew = content !== undefined && (content.revision !== previous.revision || content.hash !== previous.hash);
  return {
    ...kept,
    ...(isNew && { ...content, lastSyncTime: now }),
    ...(record && { declared: record }),
    ...(replicationStatus && { replicationStatus }),
    observedGeneration: generation,
    phase,
    conditions,
  };
}

/** The hash under which this generation of an object has delivered all keys of this revision, or null. */
export function deliveredHash(status: EnvironmentStatus, generation: number, revision: number): string | null {
  const wasDelivered = status.conditions?.some(({ type, reason }) => type === 'Delivered' && reason === 'Delivered') === true;
  return wasDelivered && status.observedGeneration === generation && status.revision === revision ? (status.hash ?? null) : null;
}

function phaseOf({ status, reason }: Finding): NonNullable<EnvironmentStatus['phase']> {
  if (status === 'False') return waitingReasons.has(reason) ? 'Pending' : 'Failed';
  return status === 'True' ? 'Running' : 'Unknown';
}
