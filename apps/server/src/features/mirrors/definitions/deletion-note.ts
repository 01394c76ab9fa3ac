import { type MirrorRow, trackedNames } from '@env-cli/mirroring';
import { shellWord } from '@env-cli/support';

import type { Snapshot } from '../../../calls/reads/snapshot.ts';

/** Number of environments that the note names. */
const namedMax = 3;

/** What the deletion of a mirror will still do at its target, and how to prevent that. Empty if it makes no call there. */
export function deletionNoteOf({ tables, rights }: Pick<Snapshot, 'tables' | 'rights'>, mirror: MirrorRow): string {
  const { id, namespace, definition, deleting, phases } = mirror;
  if (!deleting || phases.includes('drop-delivered')) return '';
  const tracked = trackedNames(tables, id, { names: '', isPrefix: true }, namedMax + 1);
  const named = tracked.filter((name) => rights.allows('read', { namespace, name })).slice(0, namedMax);
  const environments =
    named.length === 0 ? 'its environments' : `${named.join(', ')}${tracked.length > named.length ? ' and others' : ''}`;
  const abandon = `'env-cli mirror delete ${shellWord(definition.name)} --abandon${namespace === 'default' ? '' : ` --namespace ${shellWord(namespace)}`}'`;
  const when = definition.paused ? 'When it is resumed' : 'As soon as the target allows it';
  const work =
    definition.onLeave === 'release'
      ? `removes its tags from the objects of ${environments}, and keeps their values`
      : `deletes the objects that it created for ${environments}`;
  return `The mirror ${definition.name} is being deleted. ${when}, it ${work}. To leave the objects as they are, use ${abandon}.`;
}
