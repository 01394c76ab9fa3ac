import { identify } from './bootstrap.ts';
import { type Decision, planning, stalled, working } from './decision.ts';
import { floorRefusal } from './floor.ts';
import { applyObjects } from './objects.ts';
import type { Planned } from './observation.ts';
import { byId, staying } from './plan.ts';
import { outdatedPods } from './roll.ts';

const consent = 'set upgrade.allowOutage (in the chart, store.upgrade.allowOutage)';

/**
 * Updates a cluster that cannot roll: it waits for consent, takes a backup, and restarts all members together. It comes before the
 * new templates, because pods that restart by themselves would use them, and could raise the feature level without a backup.
 */
export function updateWithOutage(seen: Planned): Decision | null {
  const { plan, intent, outageBackup } = seen;
  if (plan.restartsAll) return applyObjects(seen) ?? restartAll(seen);
  const refusal = refusalOf(seen);
  if (refusal === null) return null;
  if (!intent.allowsOutage) return stalled('OutageNeeded', `The update cannot roll: ${refusal}.`);
  if (intent.paused) return working('RollPaused', 'The update waits, because upgrade.paused is set.');
  const unidentified = identify(seen);
  if (unidentified) return unidentified;
  if (outageBackup === 'failed')
    return stalled(
      'OutageBackupFailed',
      'The backup before the update failed. Correct the cause, and delete its Job to try again.',
    );
  const message = 'Taking a backup before all members restart.';
  if (outageBackup !== 'complete')
    return working('BackingUp', message, outageBackup === 'missing' ? { kind: 'start-backup' } : null);
  return planning('Rolling', 'Restarting all members.', { ...plan, rolling: true, restartsAll: true });
}

function refusalOf(seen: Planned): string | null {
  const { plan, intent, sets, pods, responses } = seen;
  const hasOldTemplate = sets.some(({ id, revision }) => byId(staying(plan), id) && revision !== intent.revision);
  const isUpdate = hasOldTemplate || outdatedPods(seen).length > 0;
  // A ready pod proves that the wanted revision works in this cluster, as after the revert of an update.
  const isProved = pods.some(({ revision, ready }) => ready && revision === intent.revision);
  // A member without a state reports the level 0.
  const known = responses.filter(({ level }) => level > 0);
  if (!isUpdate || isProved || known.length === 0) return null;
  return floorRefusal(
    { level: Math.max(...known.map(({ level }) => level)), supported: known.map(({ levelMax }) => levelMax) },
    consent,
  );
}

/** Deletes the pods, because the disruption budget would refuse their eviction. */
function restartAll(seen: Planned): Decision {
  const message = 'Restarting all members.';
  const [pod] = outdatedPods(seen);
  if (!pod) return planning('Rolling', message, { ...seen.plan, restartsAll: false });
  return working('Rolling', message, byId(seen.sets, pod.id)?.observed ? { kind: 'delete-pod', id: pod.id } : null);
}
