import type { ClaimFacts, Intent, JobState, Observation, Plan, PodRole, SetFacts } from '@env-cli/operating';
import { parseTime } from '@env-cli/support';

import { hashOf } from '../ensure.ts';
import { outageBackupName } from '../manifests/backup-job.ts';
import { revisionOf } from '../manifests/member-set.ts';
import { restoreJobName } from '../manifests/restore-job.ts';
import { annotations, labels } from '../names.ts';
import { type Claim, type Conditioned, holds, type StatefulSet } from '../resources.ts';
import type { Store } from '../store-access.ts';
import type { StoreSpec } from '../store-spec.ts';
import { durationMs } from '../units.ts';
import { podFacts } from './pod-facts.ts';
import type { StoreObjects } from './store-objects.ts';

/** The part of an observation that comes from Kubernetes. */
export function objectFacts(store: Store, plan: Plan | null, objects: StoreObjects): Omit<Observation, 'cluster' | 'responses'> {
  // The deletion of a retired claim can take long, and must not be requested again and again.
  const claims = [...objects.claims].filter(
    ([, { metadata }]) => !(metadata.deletionTimestamp && metadata.annotations?.[annotations.keepUntil]),
  );
  return {
    nowMs: Date.now(),
    intent: intentOf(store.spec),
    plan,
    sets: [...objects.sets].map(([id, set]) => setFacts(id, set)),
    pods: [...objects.pods].map(([id, pod]) => podFacts(id, pod, objects.nodes.get(id) ?? null)),
    claims: claims.map(([id, claim]) => claimFacts(id, claim)),
    restoreJob: stateOf(restoreJobOf(store, plan, objects)),
    outageBackup: stateOf(outageBackupOf(store, objects)),
  };
}

function stateOf(job: Conditioned | undefined): JobState {
  return !job ? 'missing' : holds(job, 'Complete') ? 'complete' : holds(job, 'Failed') ? 'failed' : 'running';
}

export function outageBackupOf(store: Store, { jobs }: StoreObjects): Conditioned | undefined {
  return jobs.find(({ metadata }) => metadata.name === outageBackupName(store).name);
}

export function restoreJobOf(store: Store, plan: Plan | null, { claims, jobs }: StoreObjects): Conditioned | undefined {
  const claim = claims.get(plan?.restore?.id ?? 0);
  return claim && jobs.find(({ metadata }) => metadata.name === restoreJobName(store.metadata, claim).name);
}

function intentOf(spec: StoreSpec): Intent {
  const { enabled, min_replicas, max_replicas } = spec.autoscaling;
  const { replicas } = spec.readers;
  return {
    voters: spec.members,
    readers: enabled ? Math.max(min_replicas, Math.min(max_replicas, replicas)) : replicas,
    revision: revisionOf(spec),
    paused: spec.upgrade.paused,
    allowsOutage: spec.upgrade.allowOutage === true,
    replaceLostAfterMs: spec.replaceLostAfter === 'never' ? null : durationMs(spec.replaceLostAfter),
    restoreSource: spec.restoreFrom ? hashOf(spec.restoreFrom) : null,
  };
}

function setFacts(id: number, { metadata, spec: { template }, status }: StatefulSet): SetFacts {
  return {
    id,
    role: template.metadata.labels?.[labels.role] as PodRole,
    revision: template.metadata.annotations?.[annotations.revision] ?? '',
    observed: status?.observedGeneration === metadata.generation,
    replaceRequested: ['yes', 'true'].includes(metadata.annotations?.[annotations.replace] ?? ''),
  };
}

export function claimFacts(id: number, { metadata, status }: Claim): ClaimFacts {
  const keepUntil = metadata.annotations?.[annotations.keepUntil];
  const end = keepUntil === undefined ? null : parseTime(keepUntil, { localOffsetMs: () => 0 });
  return {
    id,
    kind: metadata.labels?.[labels.kind] === 'reader' ? 'reader' : 'voter',
    lost: status?.phase === 'Lost',
    // Any other form keeps the volume, because stored annotations can have it.
    keepUntilMs: end && ('ms' in end && /^\d{4}-\d\d-\d\d/.test(keepUntil!) ? end.ms : Infinity),
  };
}
