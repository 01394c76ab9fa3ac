import { type Decision, planning, stalled, working } from './decision.ts';
import { nextId, type Planned } from './observation.ts';
import { plannedMember } from './plan.ts';

/** Restores one new member, from which the cluster grows. The plan keeps the old members until then, so a restore can be cancelled. */
export function restore(seen: Planned): Decision | null {
  const { plan, restoreJob } = seen;
  const source = seen.intent.restoreSource;
  if (source === null) return plan.restore && planning('Restoring', 'restoreFrom was removed.', { ...plan, restore: null });
  if (plan.restore?.source === source && plan.restore.done) return null;
  if (seen.sets.length > 0) {
    return stalled(
      'RestoreWaits',
      'To replace the data by that of restoreFrom, delete the StatefulSets of this Store. To keep the data, remove restoreFrom.',
    );
  }
  if (seen.pods.length > 0) return working('Restoring', 'Waiting until the pods of the old members are gone.');
  if (plan.restore?.source !== source) {
    const id = nextId(seen);
    return planning('Restoring', `Restoring member ${id}.`, { ...plan, lastId: id, restore: { source, id, done: false } });
  }
  const { id } = plan.restore;
  const message = `Restoring member ${id}.`;
  if (restoreJob === 'failed')
    return stalled('RestoreFailed', 'The restore failed. Correct restoreFrom, or delete the Job to try again.');
  if (restoreJob !== 'complete')
    return working('Restoring', message, restoreJob === 'missing' ? { kind: 'start-restore', id } : null);
  const members = [plannedMember(id, 'voter')];
  return planning('Restoring', message, {
    ...plan,
    bootstrap: false,
    clusterId: '',
    members,
    restore: { source, id, done: true },
  });
}
