import { isConflict, isSecretAfter, type PendingChange, type SeenEnvironment, type SeenVariable } from '@env-cli/editing';
import { encodeUtf8 } from '@env-cli/support';

export const toneOfState = { Added: 'good', Changed: 'accent', Deleted: 'bad', Conflict: 'warn' } as const;
export type ChangeState = keyof typeof toneOfState;

/** A watch can report the own write before its response, so a change that is being saved has no conflict. */
export function stateOf(
  change: PendingChange,
  present: SeenEnvironment | undefined,
  sent: ReadonlySet<PendingChange>,
): ChangeState {
  if (present !== undefined && !sent.has(change) && isConflict(change, present)) return 'Conflict';
  if (change.edit === null) return 'Deleted';
  return change.base === undefined ? 'Added' : 'Changed';
}

/** The variable as a masked read would show it after the change. */
export function variableAfter(change: PendingChange): SeenVariable | undefined {
  const { base, edit } = change;
  if (edit === null) return undefined;
  const secret = isSecretAfter(change);
  const kept = { type: 0, comment: '', valueBytes: 0n, valueHash: '', modifyRevision: 0n, ...base };
  const replaced = edit.value === undefined ? {} : { valueBytes: BigInt(encodeUtf8(edit.value).length), valueHash: '' };
  return { ...kept, ...edit, ...replaced, secret, value: secret ? undefined : (edit.value ?? base?.value) };
}
