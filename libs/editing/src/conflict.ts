import { isSecretAfter, type PendingChange, type SeenEnvironment, startOf } from './pending-change.ts';

/** Whether another write has changed the variable, or deleted its environment, since the start of the edit. */
export function isConflict(change: PendingChange, present: SeenEnvironment): boolean {
  // Revisions of two regions cannot be compared.
  if (change.home !== present.home) return true;
  if (present.modifyRevision === 0n && !change.createsEnvironment) return true;
  return change.base?.modifyRevision !== present.variables.get(change.name)?.modifyRevision;
}

/** False for a secret that was deleted while the user changed only its properties. No value is left to save. */
export function canRebase({ name, base, edit }: PendingChange, present: SeenEnvironment): boolean {
  return edit === null || present.variables.has(name) || (edit.value ?? base?.value) !== undefined;
}

/** The change after the user has seen the conflict and chosen the own side. A secret mark of either side stays. */
export function rebased(change: PendingChange, present: SeenEnvironment): PendingChange {
  const start = startOf(present, change.name);
  const { base, edit } = change;
  if (edit === null) return { ...start, edit };
  const isNewlyMarked = start.base?.secret === true && base?.secret !== true;
  const secret = isNewlyMarked || isSecretAfter(change);
  if (start.base !== undefined || base === undefined) return { ...start, edit: { ...edit, secret } };
  const value = base.value === undefined ? {} : { value: base.value };
  return { ...start, edit: { ...value, type: base.type, comment: base.comment, ...edit, secret } };
}
