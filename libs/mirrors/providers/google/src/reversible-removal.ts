/** Google cannot undo a deletion. A mirror disables the versions of an object instead, and records them in the object for the way back. */
import type { ObservedKey, StampOwner } from '@env-cli/mirroring';
import { isProbeEnvironment, TargetDenial, TargetError, userOwner } from '@env-cli/outbox';
import type { StepOf } from '@env-cli/provider-common';

export interface VersionState<Id> {
  readonly id: Id;
  readonly isEnabled: boolean;
  /** Whether the record of a removal names the version. */
  readonly isRecorded: boolean;
}

/** One secret or parameter. */
export interface Removable<Id> {
  /** Oldest first, so that readers of the newest version notice a change last. */
  readonly versions: readonly VersionState<Id>[];
  setEnabled(id: Id, isEnabled: boolean): Promise<void>;
  /** Replaces the record. A `removed` object has its stamp under another name, so that no mirror lists, counts or deletes it. */
  record(ids: readonly Id[], state: 'owned' | 'removed'): Promise<void>;
}

/** Whether a step deletes its object for ever. A disabled object must stay, because an undo would otherwise write its value again. */
export function isFinal({ found, isCreated }: StepOf<'delete'>, owner: StampOwner): boolean {
  if (owner.mirror === userOwner || isProbe(found)) return true;
  return !found.isDisabled && (isCreated === true || found.stamps.at(-1)?.origin === 'created');
}

/** The object stays owned until the last call, so that a later attempt finds it and continues. */
export async function removeReversibly<Id>(object: Removable<Id>): Promise<void> {
  const enabled = object.versions.filter(({ isEnabled }) => isEnabled).map(({ id }) => id);
  const disabled = disabledByMirror(object);
  const all = [...disabled, ...enabled];
  if (enabled.length > 0) await object.record(all, 'owned');
  try {
    for (const id of enabled) {
      await object.setEnabled(id, false);
      disabled.push(id);
    }
  } catch (error) {
    // A person may now disable the other versions, and an undo must not enable those.
    if (error instanceof TargetDenial) await object.record(disabled, 'owned');
    throw error;
  }
  await object.record(all, 'removed');
}

/** Enables the versions that a removal has disabled, and no others. */
export async function undoRemoval<Id>(object: Removable<Id>): Promise<void> {
  const disabled = disabledByMirror(object);
  if (disabled.length > 0) await object.record(disabled, 'owned');
  for (const id of disabled) await object.setEnabled(id, true);
  await object.record([], 'owned');
}

/** Lets the test of a mirror notice the missing permissions for a removal and its undo. It passes, because only adopted objects need them. */
export async function rehearseRemoval<Id>(found: ObservedKey, open: () => Promise<Removable<Id>>): Promise<void> {
  if (!isProbe(found)) return;
  try {
    const object = await open();
    const version = object.versions.find(({ isEnabled }) => isEnabled);
    if (version !== undefined) for (const isEnabled of [false, true]) await object.setEnabled(version.id, isEnabled);
  } catch (error) {
    if (!(error instanceof TargetError)) throw error;
  }
}

function isProbe({ stamps }: ObservedKey): boolean {
  const stamp = stamps.at(-1);
  return stamp?.origin === 'created' && isProbeEnvironment(stamp.environment);
}

function disabledByMirror<Id>({ versions }: Removable<Id>): Id[] {
  return versions.filter(({ isEnabled, isRecorded }) => isRecorded && !isEnabled).map(({ id }) => id);
}
