import { assert, ByteWriter } from '@env-cli/support';

import { readChange } from './change-log.ts';
import type { ChangeReader } from './change-row.ts';
import { encodeHead, EnvironmentReader, writeContent } from './environment-content.ts';
import type { EnvironmentRow } from './environment-row.ts';
import type { ChangePosition } from './row-keys.ts';
import type { Revision } from './revision.ts';
import type { ReadTables } from './tables.ts';
import { VariableEdits } from './variable-edits.ts';

const writer = new ByteWriter(4096);

/**
 * Finds the newest change of a name at or before `revision`, which must not be below the floor. Takes O(log n) reads. Returns
 * `compacted` if the change is at or below the floor, where changes may be deleted; null if there never was one.
 */
export function changeAt(
  tables: ReadTables,
  row: EnvironmentRow,
  revision: Revision,
  floor: Revision,
): ChangeReader | 'compacted' | null {
  let position = row.newestChange;
  while (position.revision > floor) {
    const change = readChange(tables, position);
    assert(change !== null, 'every change above the floor exists');
    if (change.revision <= revision) return change;
    // If `skip` is at or after the revision, no change between the two can be the result.
    position = change.skip.revision >= revision ? change.skip : change.previous;
  }
  return position.revision === 0 ? null : 'compacted';
}

/**
 * Returns the environment at `revision`, which must not be below the floor; null if it did not exist.
 *
 * Starts at the newest state, or at the lowest keyframe above the revision, and undoes later changes. Takes O(log n) reads to
 * find the keyframe, and undoes at most 64 changes (`extendChain`).
 */
export function environmentAt(
  tables: ReadTables,
  namespace: string,
  name: string,
  row: EnvironmentRow | null,
  revision: Revision,
  floor: Revision,
): EnvironmentReader | null {
  assert(revision >= floor, 'a state below the floor is never read');
  if (row === null) return null;
  if (row.live !== null && row.live.modifyRevision <= revision) return row.live;
  const { tombstone } = row;
  if (tombstone !== null && tombstone.deleteRevision <= revision) return null;
  const newest = readChange(tables, row.newestChange);
  assert(newest !== null, 'the newest change of an environment above the floor exists');
  const from = lowestKeyframeAbove(tables, newest, revision);
  const undone = new Undo(from === null ? row.live : contentOf(from));
  for (let change: ChangeReader | null = from ?? newest; change !== null && change.revision > revision;) {
    undone.undo(change);
    if (change.previous.revision <= revision) break;
    change = readChange(tables, change.previous);
    assert(change !== null, 'every change above the floor exists');
  }
  return undone.state(namespace, name);
}

/** The oldest keyframe above `revision`, or null. */
function lowestKeyframeAbove(tables: ReadTables, newest: ChangeReader, revision: Revision): ChangeReader | null {
  // Each change names the newest keyframe at or before it. The oldest change whose keyframe lies above the revision is therefore
  // that keyframe itself.
  let found: ChangeReader | null = null;
  let change = newest;
  while (change.keyframe.revision > revision) {
    found = change;
    const next: ChangeReader | null = keyframed(tables, change.skip, revision) ?? keyframed(tables, change.previous, revision);
    if (next === null) break;
    change = next;
  }
  return found;
}

function keyframed(tables: ReadTables, position: ChangePosition, revision: Revision): ChangeReader | null {
  if (position.revision <= revision) return null;
  const change = readChange(tables, position);
  assert(change !== null, 'every change above the floor exists');
  return change.keyframe.revision > revision ? change : null;
}

/** The state after a keyframe. Only updates contain it; the other kinds can be undone without it. */
function contentOf(keyframe: ChangeReader): EnvironmentReader | null {
  const { keyframeContent, namespace, name, propertiesAfter } = keyframe;
  return keyframeContent === null ? null : new EnvironmentReader(namespace, name, propertiesAfter, keyframeContent);
}

/** Undoes changes one at a time. */
class Undo {
  #variables: VariableEdits;
  /** The last undone change. Its `before` fields are the current state. */
  #last: ChangeReader | null = null;

  constructor(newest: EnvironmentReader | null) {
    this.#variables = new VariableEdits(newest);
  }

  undo(change: ChangeReader): void {
    // Other changes than updates contain the complete previous state.
    if (change.kind !== 'updated') this.#variables = new VariableEdits(null);
    for (const { name, before } of change.variableChanges()) this.#variables.set(name, before?.encoded ?? null);
    this.#last = change;
  }

  state(namespace: string, name: string): EnvironmentReader | null {
    const last = this.#last;
    if (last?.before == null) return null;
    writeContent(writer, {
      head: encodeHead(writer, last.before),
      description: last.descriptionBefore,
      labels: last.labelBytesBefore,
      variables: this.#variables.merge('replace'),
    });
    return new EnvironmentReader(namespace, name, last.propertiesBefore, writer.cut());
  }
}
