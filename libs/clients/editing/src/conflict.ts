import {
  contentOf,
  hasContent,
  isOwn,
  isSecretAfter,
  keptMark,
  merged,
  type PendingChange,
  type SeenEnvironment,
  startOf,
} from './pending-change.ts';

/** Whether another write has changed the variable, or deleted its environment, since the start of the edit. */
export function isConflict(change: PendingChange, present: SeenEnvironment): boolean {
  // Revisions of two regions cannot be compared.
  if (change.home !== present.home) return true;
  if (present.modifyRevision === 0n && !change.createsEnvironment) return true;
  return change.base?.modifyRevision !== present.variables.get(change.name)?.modifyRevision;
}

/** False for a secret that was deleted while the user changed only its properties. No value is left to save. */
export function canRebase({ name, base, edit }: PendingChange, present: SeenEnvironment): boolean {
  return edit === null || isOwn(present.variables.get(name)) || hasContent(edit) || hasContent(base && contentOf(base));
}

/** The change after the user has seen the conflict and chosen the own side. A secret mark of either side stays. */
export function rebased(change: PendingChange, present: SeenEnvironment): PendingChange {
  const start = startOf(present, change.name);
  const { base, edit } = change;
  if (edit === null) return { ...start, edit };
  const isNewlyMarked = keptMark({ ...start, edit }) === true && keptMark(change) !== true;
  const secret = isNewlyMarked || isSecretAfter(change);
  if (isOwn(start.base) || base === undefined) return { ...start, edit: { ...edit, secret } };
  return { ...start, edit: merged({ ...contentOf(base), type: base.type, comment: base.comment }, { ...edit, secret }) };
}
