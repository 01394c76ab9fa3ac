import { type AdoptedContent, type AdoptedState, isUndelivered } from './adopted-content.ts';
import { contentOf, type SkippedObject } from './stored-content.ts';
import type { TargetTraces } from './target-traces.ts';

/**
 * The objects that no lost revision has written, without the values that are older than those of a restored cluster. They would replace
 * the values that an import from another target has just brought back. `epoch` is that of the new stamps.
 */
export function withoutOutdated({ definition, objects }: TargetTraces, state: AdoptedState, epoch: number): AdoptedContent {
  const skipped: SkippedObject[] = [];
  const exists = state.modifyRevision > 0;
  const kept = objects.flatMap(({ object, stamp, isIntact, isLost }) => {
    if (isLost) return [];
    if (stamp === null || object.variables === null) return object;
    const isEarlier = stamp.epoch < epoch;
    const isOutdated = (name: string): boolean => {
      const changedRevision = state.variables.get(name)?.changedRevision;
      if (changedRevision !== undefined)
        return isUndelivered(name, state, stamp.revision) || (isEarlier && changedRevision > stamp.revision);
      // Another program can have added a field to an object with several variables.
      if (isEarlier && (isIntact || !exists || definition.layout !== 'blob')) return true;
      return exists && state.recent.has(name);
    };
    const { current = [], old = [] } = Object.groupBy(object.variables, ({ name }) => (isOutdated(name) ? 'old' : 'current'));
    if (!exists && isEarlier)
      skipped.push({ key: object.key, reason: 'is older than the restored backup, which lacks its environment' });
    else if (old.length > 0 && !isIntact)
      skipped.push({ key: object.key, reason: `lacks the cluster's change of ${old.map(({ name }) => name).join(', ')}` });
    return current.length > 0 || (old.length === 0 && exists) ? { ...object, variables: current } : [];
  });
  return { content: contentOf(kept), skipped };
}
