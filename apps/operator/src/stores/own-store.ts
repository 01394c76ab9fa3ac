import { EnvCliError } from '@env-cli/client';
import { decide, type Decision, stalled, working } from '@env-cli/operating';

import { hasStatus, KubeError } from '../kube/kube-error.ts';
import { keyOf } from '../kube/resource.ts';
import type { OperatorContext } from '../running/context.ts';
import { messageOf } from '../running/log.ts';
import { withAdvice } from './advice.ts';
import { Blocked } from './blocked.ts';
import { ClusterRecord } from './cluster-record.ts';
import { type Finding, type Findings, met, unmet } from './conditions.ts';
import { ensure } from './ensure.ts';
import { execute } from './execute.ts';
import { checkOptions } from './manifests/member-options.ts';
import { storeBudget, storeServices } from './manifests/services.ts';
import { viewCluster } from './observing/cluster-view.ts';
import { objectFacts, outageBackupOf, restoreJobOf } from './observing/object-facts.ts';
import { jobObstacle, jobProblem } from './observing/pod-facts.ts';
import { readObjects } from './observing/store-objects.ts';
import { budgets, services } from './resources.ts';
import { type Report, statusFields, zoneFinding } from './status.ts';
import { operatorTls, type Store } from './store-access.ts';
import type { Turn } from './turn.ts';
import type { Autoscaler } from './upkeep/autoscaler.ts';
import { keepBackups } from './upkeep/backups.ts';
import { ensureCertificates } from './upkeep/certificates.ts';
import { keepGrants } from './upkeep/grants.ts';
import { ensureMasterKey } from './upkeep/master-key.ts';
import { keepMirrors } from './upkeep/mirrors.ts';
import { locatePods } from './upkeep/pod-locations.ts';
import { keepQuota } from './upkeep/quota.ts';
import { keepRegionService } from './upkeep/region-service.ts';
import { deleteRestoreJobs } from './upkeep/restore-jobs.ts';
import { restoreNotes } from './upkeep/restore-notes.ts';
import { keepVolumes } from './upkeep/volumes.ts';

/** Observes a Store whose members run here, and executes at most one step. The report contains the step if it succeeded. */
export async function reconcileOwn({ kube, log }: OperatorContext, store: Store, autoscaler: Autoscaler): Promise<Report> {
  const record = await ClusterRecord.read(kube, store);
  const plan = record.plan();
  const [found, tls] = await Promise.all([readObjects(kube, store.metadata), operatorTls(kube, store)]);
  const objects = await locatePods(kube, found);
  const facts = objectFacts(store, plan, objects);
  const { cluster, responses, leader, problem } = await viewCluster(store.metadata, facts.pods, tls);
  try {
    const seen = { ...facts, cluster, responses };
    const turn = { kube, store, record, objects, seen, tls, leader: cluster?.clusterId === plan?.clusterId ? leader : null };
    const decision = withAdvice(turn, await advance(turn));
    if (turn.leader)
      await deleteRestoreJobs(turn).catch((error: unknown) =>
        log.warn({ store: keyOf(store.metadata) }, `cannot delete the Job of a restore: ${messageOf(error)}`),
      );
    const findings = {
      Available: turn.leader ? met('LeaderResponds') : unmet('NoLeader', problem),
      ZoneRedundant: zoneFinding(seen),
      ...(await upkeep(turn, decision, autoscaler)),
    };
    return { decision, findings, fields: statusFields(turn) };
  } finally {
    await leader?.close();
  }
}

async function advance(turn: Turn): Promise<Decision> {
  const { kube, store, seen, objects } = turn;
  const decision = decide(seen);
  const { reason, message, step } = decision;
  try {
    await prepare(turn);
    if (step) await execute(turn, step);
  } catch (error) {
    if (error instanceof Blocked) return stalled(error.reason, error.message);
    if (hasStatus(error, 409)) throw error;
    if (error instanceof KubeError && error.policy !== null)
      return stalled('ObjectRefused', `${error.message}. Meet this policy in the spec, or exclude the namespace from it.`);
    if (hasStatus(error, 400, 403, 422))
      return stalled('ObjectRefused', `${error.message}. Check the spec, the quotas and the rights of the operator.`);
    if (hasStatus(error, 429) && step?.kind === 'evict-pod')
      return working(reason, `The disruption budget delays the restart of member ${step.id}.`);
    if (step === null) throw error;
    return { ...decision, step: null, message: `${message} ${attemptProblem(error)}` };
  }
  const isRestore = reason === 'Restoring' || reason === 'RestoreFailed';
  const job = isRestore ? restoreJobOf(store, seen.plan, objects)! : outageBackupOf(store, objects)!;
  if (reason === 'RestoreFailed' || reason === 'OutageBackupFailed')
    return stalled(reason, `${message} ${await jobProblem(kube, job)}`);
  const awaitsJob = isRestore ? seen.restoreJob === 'running' : reason === 'BackingUp' && seen.outageBackup === 'running';
  return awaitsJob ? { ...decision, message: `${message} ${await jobObstacle(kube, job)}`.trim() } : decision;
}

/** Why a step failed. The operator starts new members itself, so it does not pass on the advice to start one. */
export function attemptProblem(error: unknown): string {
  if (!(error instanceof EnvCliError) || error.reason !== 'MEMBER_UNREACHED')
    return `The last attempt failed: ${messageOf(error)}`;
  return 'The leader does not reach the new member yet.';
}

/** Creates what pods need. No step follows a failure, because a restarted member might not return. */
async function prepare(turn: Turn): Promise<void> {
  const {
    kube,
    store,
    seen: { plan, pods },
  } = turn;
  // Certificates must be renewed also while the spec is invalid.
  if (plan) await ensureCertificates(turn);
  checkOptions(store);
  if (!plan) return;
  await Promise.all([
    ensureMasterKey(turn),
    keepRegionService(turn),
    ensure(kube, budgets, storeBudget(store.metadata, plan)),
    ...storeServices(store.metadata, store.spec, pods).map((service) => ensure(kube, services, service)),
  ]);
}

/** The work whose failure does not make a Store unready. */
async function upkeep(turn: Turn, { state }: Decision, autoscaler: Autoscaler): Promise<Findings> {
  const { leader } = turn;
  return {
    VolumesSized: await keepVolumes(turn).catch(failure),
    ...(turn.seen.plan?.restore?.done !== true && { Restored: null }),
    ...(leader && {
      Restored: await restoreNotes(turn, leader).catch(failure),
      QuotaSized: await keepQuota(turn, leader).catch(failure),
      RolesGranted: await keepGrants(leader).catch(failure),
      MirrorsDefined: await keepMirrors(turn, leader).catch(failure),
      BackedUp: await keepBackups(turn, state === 'ready').catch(failure),
    }),
    Autoscaling: await autoscaler.run(turn, state === 'ready').catch(failure),
  };
}

function failure(error: unknown): Finding {
  if (hasStatus(error, 409)) throw error;
  return unmet('Failed', messageOf(error));
}
