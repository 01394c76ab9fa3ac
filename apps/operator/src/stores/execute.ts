import { idsOf, loseRedundancyConfirmation, type PlannedMember, roleOf, type Step } from '@env-cli/operating';
import { unreachable } from '@env-cli/support';

import { Blocked } from './blocked.ts';
import { applyOver } from './ensure.ts';
import { extraBackupJob, outageBackupName } from './manifests/backup-job.ts';
import { memberClaim } from './manifests/claim.ts';
import { memberSet } from './manifests/member-set.ts';
import { restoreJob, restoreSourceClaim } from './manifests/restore-job.ts';
import { annotations, labels, memberAddress, partName } from './names.ts';
import { readNodeSpread } from './observing/store-objects.ts';
import { claims, jobs, pods, secrets, statefulSets } from './resources.ts';
import type { Turn } from './turn.ts';

/** The spec or a lost node requires each change of members, even one that ends the survival of a zone or region. */
const confirmed = { force: loseRedundancyConfirmation };

/** Executes a step. A step names only objects of its observation, and no deletion affects a newer object with the same name. */
export function execute(turn: Turn, step: Step): Promise<unknown> {
  const { kube, store, objects, leader } = turn;
  const peerAddressOf = (id: number): string => memberAddress(store.metadata, id, 'peer');
  switch (step.kind) {
    case 'store-plan':
      return turn.record.storePlan(step.plan);
    case 'apply-set':
      return applySet(turn, step.member);
    case 'delete-set':
      return kube.delete(statefulSets, objects.sets.get(step.id)!.metadata);
    case 'label-pod': {
      const { metadata } = objects.pods.get(step.member.id)!;
      return kube.patch(pods, metadata, {
        metadata: { resourceVersion: metadata.resourceVersion, labels: { [labels.role]: roleOf(step.member) } },
      });
    }
    case 'delete-pod':
      return kube.delete(pods, objects.pods.get(step.id)!.metadata);
    case 'evict-pod': {
      const { namespace, name, uid } = objects.pods.get(step.id)!.metadata;
      const metadata = { namespace, name };
      return kube.post(pods, metadata, 'eviction', {
        apiVersion: 'policy/v1',
        kind: 'Eviction',
        metadata,
        deleteOptions: { preconditions: { uid } },
      });
    }
    case 'add-members': {
      const add = step.members.map(({ id, kind }) => ({
        memberId: id,
        peerAddress: peerAddressOf(id),
        learner: kind === 'reader',
      }));
      return leader!.cluster.changeMembers({ add }, confirmed);
    }
    case 'replace-member': {
      const { id, replaces } = step.member;
      return leader!.cluster.replaceMember({ memberId: replaces, newMemberId: id, peerAddress: peerAddressOf(id) }, confirmed);
    }
    case 'remove-members':
      return leader!.cluster.changeMembers({ remove: idsOf(step.members) }, confirmed);
    case 'retire-claim':
      return retire(turn, step);
    case 'delete-claim':
      return kube.delete(claims, objects.claims.get(step.id)!.metadata);
    case 'start-backup':
      return startBackup(turn);
    case 'start-restore':
      return startRestore(turn, step.id);
    default:
      return unreachable(step);
  }
}

async function applySet({ kube, store, objects }: Turn, member: PlannedMember): Promise<void> {
  // The observation lacks a StatefulSet of this name that belongs to another program.
  const existing = await kube.get(statefulSets, partName(store.metadata, member.id));
  // A strict rule excludes all nodes without a zone. It could also exclude the zone of an existing volume.
  const isUnplaced = roleOf(member) === 'learner' && objects.claims.get(member.id)?.status?.phase !== 'Bound';
  const nodes = await readNodeSpread(kube, store.spec.nodeSelector);
  await applyOver(kube, statefulSets, existing, memberSet(store, member, existing, { nodes, isUnplaced }));
}

async function retire(
  { kube, store, objects }: Turn,
  { id, keepUntilMs }: Extract<Step, { kind: 'retire-claim' }>,
): Promise<void> {
  const certificate = await kube.get(secrets, partName(store.metadata, `member-${id}`));
  if (certificate?.metadata.labels?.[labels.store] === store.metadata.name) await kube.delete(secrets, certificate.metadata);
  const { metadata } = objects.claims.get(id)!;
  const keepUntil = Number.isFinite(keepUntilMs) ? new Date(keepUntilMs).toISOString() : 'forever';
  await kube.patch(claims, metadata, {
    metadata: { resourceVersion: metadata.resourceVersion, annotations: { [annotations.keepUntil]: keepUntil } },
  });
}

async function startBackup({ kube, store, record }: Turn): Promise<void> {
  if (!store.spec.backup.enabled)
    throw new Blocked('OutageBackupFailed', 'The update needs a backup before all members restart. Set backup.enabled.');
  await kube.create(jobs, extraBackupJob(store, record.get('clusterId'), outageBackupName(store)));
}

async function startRestore({ kube, store, objects }: Turn, id: number): Promise<void> {
  const name = restoreSourceClaim(store);
  if (!store.spec.restoreFrom?.url && !(await kube.get(claims, { namespace: store.metadata.namespace, name }))) {
    throw new Blocked('RestoreFailed', `The claim ${name} does not exist. Create it, or correct restoreFrom.`);
  }
  const claim = objects.claims.get(id) ?? (await kube.create(claims, memberClaim(store, id, 'voter')));
  await kube.create(jobs, restoreJob(store, id, claim));
}
